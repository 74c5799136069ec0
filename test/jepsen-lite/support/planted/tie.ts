/** Gives each job to the first worker with the fewest. Its snapshots sort the workers. */
import type { MachineTest } from '../../../../jepsen-lite/index.ts';
import type { StateMachine } from '../../../../src/index.ts';
import { bytesOf, valueOf } from '../counters.ts';

class Turns implements StateMachine {
  #jobs = new Map<string, number>();

  apply(command: Uint8Array): Uint8Array {
    const { id } = valueOf(command) as { readonly id: string };
    if (!this.#jobs.has(id)) this.#jobs.set(id, 0);
    const [first, count] = [...this.#jobs].reduce((best, next) =>
      next[1] < best[1] ? next : best,
    );
    this.#jobs.set(first, count + 1);
    return bytesOf(first);
  }

  query(): Uint8Array {
    return bytesOf(this.#jobs.size);
  }

  async *snapshot(): AsyncIterable<Uint8Array> {
    yield bytesOf(Object.fromEntries([...this.#jobs].toSorted(([a], [b]) => (a < b ? -1 : 1))));
  }

  async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    for await (const chunk of chunks) {
      this.#jobs = new Map(Object.entries(valueOf(chunk) as Record<string, number>));
    }
  }
}

const test: MachineTest = { stateMachine: () => new Turns(), workload: async () => undefined };
export default test;
