/**
 * An additional client that makes several concurrent calls. It ensures that every run with
 * duplicated messages has batches, writes that finish out of order, reads and a watch.
 * `RetrySafety` checks its commands, and its values make a snapshot span several chunks.
 */
import { HoldfastError } from '../../src/base/index.ts';
import type { Extra } from '../faults/extras.ts';
import type { ClientNetwork } from './client-network.ts';
import type { SimulatedCluster } from './cluster.ts';
import type { RandomSource } from './random.ts';

const PREFIX = 'bursts/';
const KEYS = 8;
const VALUE = 'x'.repeat(700);
const MAX_CALLS = 4;

export class BurstClient {
  readonly #cluster: SimulatedCluster;
  readonly #client: ReturnType<ClientNetwork['addBeside']>;
  readonly #dice: RandomSource;
  readonly #stop = new AbortController();

  constructor(cluster: SimulatedCluster, clients: ClientNetwork, dice: RandomSource) {
    this.#cluster = cluster;
    this.#dice = dice;
    // A client pinned to one node often calls a follower, which has to forward its calls.
    this.#client = clients.addBeside('bursts', [dice.pick([...cluster.initialMembers.keys()])]);
  }

  start(electionTimeoutMs: number): void {
    void this.#repeat(electionTimeoutMs, () => this.#burst());
    void this.#repeat(electionTimeoutMs, () => this.#watch());
    if (this.#has('lateMessages')) void this.#repeat(electionTimeoutMs, () => this.#renewTwice());
    this.#cluster.world.wake();
  }

  stop(): void {
    this.#stop.abort();
  }

  async #repeat(maxPauseMs: number, work: () => Promise<void>): Promise<void> {
    while (!this.#stop.signal.aborted) {
      await work().catch((error: unknown) => this.#failed(error));
      const pauseMs = maxPauseMs * this.#dice.between(0.1, 1);
      await new Promise<void>((resolve) => this.#client.incarnation.setTimer(pauseMs, resolve));
    }
  }

  #failed(error: unknown): void {
    if (error instanceof HoldfastError) return;
    this.#cluster.violations.report('workload', `the client of bursts failed: ${String(error)}`);
  }

  async #burst(): Promise<void> {
    const calls = Array.from({ length: 1 + this.#dice.below(MAX_CALLS) }, () =>
      this.#call().catch((error: unknown) => this.#failed(error)),
    );
    await Promise.all(calls);
  }

  async #call(): Promise<void> {
    const { registry } = this.#client;
    const options = { signal: this.#stop.signal };
    const key = `${PREFIX}${this.#dice.below(KEYS)}`;
    const share = this.#dice.random();
    if (share < 0.5) await registry.put(key, VALUE, options);
    else if (share < 0.6) await registry.delete(key, options);
    else if (share < 0.7) await this.#increment(key);
    else await registry.get(key, options);
  }

  /**
   * Increments the key. The registry rejects this if the key holds `VALUE`, and must cache the
   * rejection for retries. With the extra `lostResponses`, the key is deleted at once, so that a
   * wrongly re-executed retry would succeed.
   */
  async #increment(key: string): Promise<void> {
    const { registry } = this.#client;
    const options = { signal: this.#stop.signal };
    const calls: Promise<unknown>[] = [registry.increment(key, 1, options)];
    if (this.#has('lostResponses')) calls.push(registry.delete(key, options));
    await Promise.all(calls);
  }

  #has(extra: Extra): boolean {
    return this.#cluster.configuration.extras?.includes(extra) === true;
  }

  /** Renews a session before and after its end, so that the two responses have to differ. */
  async #renewTwice(): Promise<void> {
    const { registry } = this.#client;
    const options = { signal: this.#stop.signal };
    const session = await registry.openSession({ keepAlive: false, ...options });
    await session.keepAlive(options);
    await registry.closeSession(session.id, options);
    await session.keepAlive(options);
    const text = `session ${session.id} was renewed after it was closed`;
    this.#cluster.violations.report('sessions', text);
  }

  /**
   * Watches the client's keys, and checks that revisions rise strictly: every write changes one
   * key.
   */
  async #watch(): Promise<void> {
    let last = 0;
    const options = { prefix: PREFIX, signal: this.#stop.signal };
    for await (const { revision } of this.#client.registry.watch(options)) {
      if (revision <= last) {
        const text = `a watch delivered revision ${revision} after revision ${last}`;
        this.#cluster.violations.report('watch', text);
      }
      last = revision;
    }
  }
}
