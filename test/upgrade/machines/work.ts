/** Clients that use a cluster all the time, and the checks of their results. */
import { connect, HoldfastError, type HoldfastClient } from 'holdfast';
import { pause } from '../pace.ts';
import { counterOf, type Counted } from './counter.ts';

const WORKERS = 4;
const PACE_MS = 5;

interface Result extends Counted {
  readonly index: number;
}

export class Work {
  readonly client: HoldfastClient;
  readonly #results: Result[][] = Array.from({ length: WORKERS }, () => []);
  #puts = 0;
  /** Commands that were rejected before the machine was active. */
  early = 0;
  #faults: string[] = [];
  #isOver = false;
  readonly #running: Promise<unknown>;

  private constructor(client: HoldfastClient) {
    this.client = client;
    this.#running = Promise.all(this.#results.map((_, worker) => this.#run(worker)));
  }

  static async begin(endpoints: readonly string[]): Promise<Work> {
    return new Work(await connect({ endpoints, requestTimeout: '20s' }));
  }

  /** How many commands were carried out. */
  get counted(): number {
    return this.#results.reduce((sum, responses) => sum + responses.length, 0);
  }

  async #run(worker: number): Promise<void> {
    const machine = this.client.machine(counterOf(1));
    while (!this.#isOver) {
      try {
        await this.client.registry.put(`work/${worker}`, String(this.#puts));
        this.#puts += 1;
        const { result, index } = await machine.propose({ worker, by: 1 });
        this.#results[worker]!.push({ ...result, index });
      } catch (error) {
        this.#failed(error);
      }
      await pause(PACE_MS);
    }
  }

  #failed(error: unknown): void {
    const isEarly = error instanceof HoldfastError && error.code === 'no-such-machine';
    if (isEarly && this.counted === 0) this.early += 1;
    else this.#faults.push(String(error));
  }

  /** Ends the work; throws when a result is wrong or a command counted twice or not at all. */
  async check(): Promise<void> {
    this.#isOver = true;
    await this.#running;
    if (this.#faults.length > 0) throw new Error(`calls failed: ${this.#faults.join('; ')}`);
    for (const [worker, responses] of this.#results.entries()) {
      let sum = 0;
      for (const response of responses) {
        sum += response.added;
        if (response.sum !== sum) throw new Error(`worker ${worker}: ${response.sum}, not ${sum}`);
      }
      const stored = await this.client.machine(counterOf(1)).query(worker);
      if (stored !== sum) throw new Error(`worker ${worker} has ${stored}, not ${sum}`);
    }
    this.#checkRules();
  }

  /** From one log index on, all commands are carried out by the rules of version 2. */
  #checkRules(): void {
    const all = this.#results.flat().toSorted((a, b) => a.index - b.index);
    const first = all.findIndex(({ added }) => added === 10);
    if (first < 1) throw new Error('commands of both versions were expected');
    const late = all.slice(first).find(({ added }) => added !== 10);
    if (late !== undefined) throw new Error(`log index ${late.index} has the old rules again`);
  }
}
