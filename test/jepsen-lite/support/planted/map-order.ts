/** A queue whose snapshots are sorted, so that a restored node hands out jobs in another order. */
import type { MachineTest } from '../../../../jepsen-lite/index.ts';
import type { StateMachine } from '../../../../src/index.ts';
import { bytesOf, valueOf } from '../counters.ts';

class Queue implements StateMachine {
  #jobs = new Map<string, number>();

  apply(command: Uint8Array): Uint8Array {
    const { id, by } = valueOf(command) as { readonly id: string; readonly by: number };
    if (by < 6) {
      this.#jobs.delete(id);
      this.#jobs.set(id, by);
      return bytesOf('added');
    }
    const [first] = this.#jobs.keys();
    if (first !== undefined) this.#jobs.delete(first);
    return bytesOf(first ?? null);
  }

  query(): Uint8Array {
    return bytesOf(this.#jobs.size);
  }

  async *snapshot(): AsyncIterable<Uint8Array> {
    yield bytesOf([...this.#jobs].toSorted(([one], [other]) => (one < other ? -1 : 1)));
  }

  async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const parts: Uint8Array[] = [];
    for await (const chunk of chunks) parts.push(chunk);
    this.#jobs = new Map(valueOf(Buffer.concat(parts)) as [string, number][]);
  }
}

const responded = (result: Uint8Array) => ({ output: valueOf(result) });

const test: MachineTest = {
  stateMachine: () => new Queue(),
  async workload(client) {
    for (; !client.stopped(); await client.pause(10)) {
      const id = `j${Math.floor(6 * client.random())}`;
      const command = { id, by: 1 + Math.floor(9 * client.random()) };
      const call = (): Promise<Uint8Array> => client.propose(bytesOf(command));
      await client.invoke('work', { value: command }, call, responded);
    }
  },
};
export default test;
