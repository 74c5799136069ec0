/**
 * The last test of a run: a follower is restarted, and applies its log slowly. Then the leader is
 * killed. Another node has to take over at once, and serve clients.
 */
import { HoldfastError } from '../../src/base/index.ts';
import type { ClientNetwork } from './client-network.ts';
import type { SimulatedCluster } from './cluster.ts';
import { RandomSource, randomFor } from './random.ts';

/** The restarted node needs this many election timeouts to apply its log. */
const APPLYING_TIMEOUTS = 80;
/** Clients must be served within this many election timeouts, enough for several elections. */
const MAX_WAIT_TIMEOUTS = 25;
/** Each command takes less than this share of an election timeout, so the node stays responsive. */
const LONGEST_STEP = 1 / 6;
const WRITES = 600;
const KEY = 'jepsen-lite/restart';
/**
 * Every second write has this timeout. Writes share a log entry only if their timeouts are similar,
 * so the log becomes long. Long values would do the same, but fill the nodes' memory.
 */
const ALONE = { timeout: '3s' };

export class RestartTrial {
  readonly #cluster: SimulatedCluster;
  readonly #clients: ClientNetwork;
  readonly #dice: RandomSource;

  constructor(cluster: SimulatedCluster, clients: ClientNetwork) {
    this.#cluster = cluster;
    this.#clients = clients;
    this.#dice = new RandomSource(randomFor(cluster.seed, 'restart trial'));
  }

  get #timeoutMs(): number {
    return this.#cluster.configuration.settings.electionTimeoutMs ?? 1_000;
  }

  readonly #isOver = (): boolean => this.#cluster.violations.isOver;

  async run(): Promise<void> {
    const { configuration, sometimes, violations } = this.#cluster;
    if (configuration.extras?.includes('slowApplying') !== true || this.#isOver()) return;
    const { id: leader, openChannel } = this.#cluster.leader() ?? {};
    // Only the registry applies commands in steps, and serves registry clients.
    if (leader === undefined || openChannel === undefined) return;
    const others = this.#voters().filter((id) => id !== leader);
    if (others.length < 2) return;
    await this.#passes(APPLYING_TIMEOUTS, this.#write([leader, ...others], WRITES));
    const late = this.#dice.pick(others);
    // Wait until all followers have caught up. A follower that lacks most of the log could not
    // lead, and the next leader could commit nothing without it.
    const areReady = (): boolean => others.every((id) => this.#hasApplied(id, leader));
    await this.#passes(APPLYING_TIMEOUTS, areReady);
    if (!areReady() || !(await this.#restart(late))) return;
    this.#cluster.end(leader, false);
    const isServed = this.#write(others, 1);
    const { world } = this.#cluster;
    const fromMs = world.now;
    await this.#passes(MAX_WAIT_TIMEOUTS, isServed);
    sometimes.met('leaderLostWhileApplying');
    if (isServed() || this.#isOver()) return;
    const text =
      `${leader}, the leader, ended while ${late} applied its log, and no client was served for ` +
      `${Math.round(world.now - fromMs)} ms, though others could lead`;
    violations.report('liveness', text, [leader, late]);
  }

  /** The voters, if all of them are running; otherwise an empty list. */
  #voters(): readonly string[] {
    const { voters = [] } = this.#cluster.leader()?.briefStatus().membership ?? {};
    const isUp = (id: string): boolean => this.#cluster.hosts.get(id)?.node?.isStarted === true;
    return voters.every(isUp) ? voters : [];
  }

  /** Whether a follower has applied all that is in the leader's log. */
  #hasApplied(id: string, leader: string): boolean {
    const { hosts } = this.#cluster;
    const { lastIndex = Infinity } = hosts.get(leader)?.node?.briefStatus() ?? {};
    return (hosts.get(id)?.node?.raft.appliedIndex ?? 0) >= lastIndex;
  }

  /**
   * Restarts the node, and makes it apply slowly. Returns whether it is now still applying a long
   * log.
   */
  async #restart(id: string): Promise<boolean> {
    const { node } = this.#cluster.at(id);
    const { snapshotIndex, lastIndex } = node!.briefStatus();
    const stepMs = (APPLYING_TIMEOUTS * this.#timeoutMs) / (lastIndex - snapshotIndex);
    if (stepMs > LONGEST_STEP * this.#timeoutMs) return false;
    this.#cluster.end(id, false);
    this.#cluster.start(id);
    const again = this.#cluster.at(id).node!;
    again.incarnation.applySlowly(stepMs, APPLYING_TIMEOUTS * this.#timeoutMs);
    await this.#passes(MAX_WAIT_TIMEOUTS, () => again.raft.appliedIndex > snapshotIndex + 1);
    // Wait until the other nodes have learned that the restarted node is behind.
    await this.#passes(3, this.#isOver);
    return again.raft.appliedIndex < lastIndex && !this.#isOver();
  }

  async #passes(timeouts: number, until: () => boolean): Promise<void> {
    const { world } = this.#cluster;
    const deadline = world.now + timeouts * this.#timeoutMs;
    await world.runUntil(deadline, () => until() || this.#isOver());
  }

  /**
   * Starts `count` concurrent writes, with retries. The returned function reports whether all are
   * done.
   */
  #write(nodes: readonly string[], count: number): () => boolean {
    const { registry } = this.#clients.add(nodes);
    let left = count;
    const write = async (i: number): Promise<void> => {
      for (let done = false; !done && !this.#isOver();) {
        done = await registry.put(`${KEY}/${i}`, '', i % 2 === 0 ? {} : ALONE).then(
          () => true,
          // A node that rejects a write for lack of memory is still serving clients.
          (error: unknown) => error instanceof HoldfastError && error.code === 'state-full',
        );
      }
      left -= 1;
    };
    this.#cluster.world.wake();
    for (let i = 0; i < count; i++) void write(i);
    return () => left === 0;
  }
}
