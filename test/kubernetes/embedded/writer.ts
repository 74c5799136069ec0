/** A client outside the Pods that writes steadily, and records which writes were acknowledged. */
import { setTimeout as sleep } from 'node:timers/promises';
import { connect, type DiscoverOptions, type HoldfastClient } from '../../../src/client/index.ts';
import { until } from '../waits.ts';

const WRITE_EVERY_MS = 200;
/** Long enough for a busy machine, and shorter than any recovery. */
const TIMEOUT = '20s';

export interface Write {
  readonly key: string;
  readonly revision: number;
  /** When it was acknowledged, by `performance.now`. */
  readonly atMs: number;
}

export class Writer {
  readonly acknowledged: Write[] = [];
  /** The writes that have failed since the first one succeeded. */
  failures = 0;
  #client: HoldfastClient;
  readonly #loop: Promise<void>;
  #isOver = false;

  private constructor(client: HoldfastClient, log: (line: string) => void) {
    this.#client = client;
    this.#loop = this.#write(log);
  }

  static async start(options: DiscoverOptions, log: (line: string) => void): Promise<Writer> {
    const writer = new Writer(await until('a connection', () => connect(options)), log);
    await writer.progress();
    return writer;
  }

  /** The longest time between two acknowledgements. */
  get longestGapMs(): number {
    const all = this.acknowledged;
    return Math.max(0, ...all.slice(1).map(({ atMs }, i) => atMs - all[i]!.atMs));
  }

  /** Resolves after some more writes. */
  async progress(): Promise<void> {
    const goal = this.acknowledged.length + 5;
    await until('further writes', () => this.acknowledged.length >= goal);
  }

  /** Goes on with a new client. The old one finishes its write first. */
  async reconnect(options: DiscoverOptions): Promise<void> {
    await using _ = this.#client;
    this.#client = await connect({ ...options, requestTimeout: TIMEOUT });
    await this.progress();
  }

  /** Resolves to the acknowledged writes that the cluster lacks. */
  async lost(): Promise<Write[]> {
    const expected = [...this.acknowledged];
    const stored = await until('a read of all keys', async () => {
      const keys = new Set<string>();
      for await (const { key } of this.#client.registry.records({ prefix: 'key/' })) keys.add(key);
      return keys;
    });
    return expected.filter(({ key }) => !stored.has(key));
  }

  async stop(): Promise<void> {
    this.#isOver = true;
    await this.#client.close();
    await this.#loop;
  }

  async #write(log: (line: string) => void): Promise<void> {
    for (let count = 0; !this.#isOver; count++) {
      const key = `key/${count}`;
      try {
        const { modRevision: revision } = await this.#client.registry.put(key, 'v', {
          timeout: TIMEOUT,
        });
        this.acknowledged.push({ key, revision, atMs: performance.now() });
      } catch (error) {
        if (this.acknowledged.length > 0) this.failures++;
        log(String(error));
      }
      await sleep(WRITE_EVERY_MS);
    }
  }
}
