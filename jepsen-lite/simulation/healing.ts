/**
 * The end of a run. First a core (a quorum of the nodes) is healed while all other failures stay,
 * and must make progress. Then everything is healed, and all nodes must reach the same state.
 */
import { memberOf, type Membership, type NodeId } from '../../src/raft/index.ts';
import type { ClientNetwork } from './client-network.ts';
import type { SimulatedCluster } from './cluster.ts';
import type { SimulatedHost } from './host.ts';
import { NodeCalls } from './node-calls.ts';
import type { Operator } from './operator.ts';
import { UNFINISHED_REMEDY, type OwnPauses } from './own-pauses.ts';
import { RandomSource, randomFor } from './random.ts';
import { levelDifference } from './release-operator.ts';
import { loweredLimit } from './state-budget.ts';
import { LONGEST_PAUSE_MS } from './holder-pauses.ts';

/** A healed quorum must accept a write and serve a read within this many election timeouts. */
const PROGRESS_TIMEOUTS = 120;
/** All nodes must be equal within this many election timeouts after everything is healed. */
const CONVERGENCE_TIMEOUTS = 300;
/**
 * The share of runs in which all nodes restart before they are compared, to check the state that
 * each rebuilds from its snapshot and log. The other runs check that a stuck node recovers without
 * a restart.
 */
const RESTARTS = 0.5;
const UNFINISHED = 'a client has not finished';
const PROGRESS_KEY = 'jepsen-lite/progress';

export class Healing {
  readonly #cluster: SimulatedCluster;
  readonly #clients: ClientNetwork;
  readonly #operator: Operator;
  readonly #dice: RandomSource;

  constructor(cluster: SimulatedCluster, clients: ClientNetwork, operator: Operator) {
    this.#cluster = cluster;
    this.#clients = clients;
    this.#operator = operator;
    this.#dice = new RandomSource(randomFor(cluster.seed, 'healing'));
  }

  get #timeoutMs(): number {
    return this.#cluster.configuration.settings.electionTimeoutMs ?? 1_000;
  }

  readonly #isOver = (): boolean => this.#cluster.violations.isOver;

  /**
   * Heals a quorum of nodes (the core), cuts it off from the rest, and requires a write and a read
   * to succeed.
   */
  async healCore(): Promise<void> {
    const { network, hosts, world, violations } = this.#cluster;
    // Wait for pending membership changes, which could later rely on voters outside the healed
    // quorum.
    const { members } = this.#operator;
    members.mayOnlyHeal = true;
    this.#operator.memory.end();
    this.#operator.copies.end();
    this.#operator.frozenOwners.end();
    await world.runUntil(
      world.now + PROGRESS_TIMEOUTS * this.#timeoutMs,
      () => !members.isWaiting || this.#isOver(),
    );
    const core = this.#chooseCore();
    const rest = [...hosts.keys()].filter((id) => !core.includes(id));
    world.logged(`${world.now.toFixed(1)} CORE ${core.join(' ')}`);
    network.healAll();
    for (const id of rest) {
      for (const other of core) {
        network.cut(id, other);
        network.cut(other, id);
      }
    }
    this.#operator.leave(rest);
    for (const id of core) this.#operator.heal(id);
    const done = this.#progressOf(core);
    const deadline = world.now + PROGRESS_TIMEOUTS * this.#timeoutMs;
    await world.runUntil(deadline, () => done() || this.#isOver());
    if (done()) return;
    const text = `the healed majority ${core.join(', ')} served no client within`;
    violations.report('liveness', `${text} ${PROGRESS_TIMEOUTS} election timeouts`, core);
  }

  /**
   * Starts a write and a read by a client, with retries. The returned function reports whether both
   * succeeded.
   */
  #progressOf(core: readonly string[]): () => boolean {
    let isDone = false;
    const { incarnation, registry } = this.#clients.add(core);
    const calls = new NodeCalls(this.#cluster, incarnation);
    const isRegistry = this.#cluster.running().some((node) => node.openChannel !== undefined);
    // No valid command of a user's state machine is known here. A linearizable read shows progress
    // too, since it needs a committed entry of the leader's term.
    const probe = (): Promise<unknown> =>
      isRegistry
        ? registry.put(PROGRESS_KEY, 'made').then(() => registry.get(PROGRESS_KEY))
        : calls.barrier(this.#dice.pick(core), 'linearizable', this.#timeoutMs);
    const attempt = async (): Promise<void> => {
      while (!isDone && !this.#isOver()) {
        isDone = await probe().then(
          () => true,
          () => false,
        );
      }
    };
    this.#cluster.world.wake();
    void attempt();
    return () => isDone;
  }

  /**
   * Draws a majority of every membership that is active on any node, among the nodes with intact
   * disks.
   */
  #chooseCore(): string[] {
    const hosts = [...this.#cluster.hosts.values()].filter(
      (host) => !this.#cluster.isElsewhere(host),
    );
    for (const host of hosts) {
      host.membership = host.node?.raft.status().membership ?? host.membership;
    }
    const memberships = hosts.flatMap(({ membership }) => membership ?? []);
    // No cluster exists yet, and bootstrap needs all initial members.
    if (memberships.length === 0) return hosts.map(({ id }) => id);
    const core: string[] = [];
    const suffices = (): boolean =>
      memberships.every((membership) =>
        // Include promotable learners: a leader may promote them just before the partition cuts
        // them off.
        setsThatDecide(membership).every((set) => {
          const healthy = set.filter((id) => {
            const { storeId } = this.#cluster.at(id);
            return core.includes(id) && memberOf(membership, id)?.storeId === storeId;
          });
          return set.length === 0 || healthy.length > set.length / 2;
        }),
      );
    // Skip nodes whose disk was rolled back: they need a leadership transfer, which only `healAll`
    // makes.
    const { revertedNodes } = this.#operator;
    for (const { id, disk } of this.#dice.shuffled(hosts)) {
      if (suffices()) break;
      if (!disk.wasDamaged && !revertedNodes.includes(id)) core.push(id);
    }
    if (suffices()) return core;
    return hosts.map(({ id }) => id);
  }

  /** Heals everything, and requires that all nodes reach the same state. */
  async healAll(clientsDone: () => boolean, ownPauses?: OwnPauses): Promise<void> {
    const { network, hosts, world, violations } = this.#cluster;
    network.healAll();
    this.#operator.helpAllAgain();
    const restartsAll = this.#dice.chance(RESTARTS);
    for (const id of hosts.keys()) {
      if (restartsAll || this.#cluster.isOutdated(id)) this.#operator.end(id, true);
    }
    for (const host of hosts.values()) this.#healWithDisk(host);
    const initialMembers = [...hosts.values()].slice(0, this.#cluster.configuration.nodes);
    // Each node is probed separately: clients would fail over, and hide a node that does not serve.
    const serving = initialMembers.map(({ id }) => ({ id, serves: this.#progressOf([id]) }));
    const pauseMs = this.#clients.holderPauses?.limitPause() ?? 0;
    const [healedAtMs, limitMs] = [world.now, CONVERGENCE_TIMEOUTS * this.#timeoutMs];
    let deadline = healedAtMs + pauseMs + limitMs;
    let difference: string | undefined = '';
    while (world.now < deadline && difference !== undefined && !this.#isOver()) {
      await world.runUntil(world.now + this.#timeoutMs / 2, this.#isOver);
      this.#operator.helpRevertedNodes();
      difference = await this.#difference(clientsDone);
      if (difference === UNFINISHED && ownPauses !== undefined) {
        ownPauses.add(this.#cluster.holds.blockedUntilMs(healedAtMs, LONGEST_PAUSE_MS), false);
        deadline = Math.max(deadline, Math.min(world.now, ownPauses.endMs(healedAtMs)) + limitMs);
      }
      const idle = serving.find(({ serves }) => !serves());
      if (idle !== undefined) difference ??= `${idle.id} has not served a client`;
    }
    if (difference === undefined) return;
    const text = `healed for ${CONVERGENCE_TIMEOUTS} election timeouts, but ${difference}`;
    const hasRemedy = difference === UNFINISHED && ownPauses !== undefined;
    violations.report('convergence', hasRemedy ? `${text}: ${UNFINISHED_REMEDY}` : text);
  }

  /** If a node's disk may have hidden damage, restarts the node so that it detects the damage. */
  #healWithDisk({ id, disk }: SimulatedHost): void {
    if (disk.wasDamaged) this.#operator.end(id, false);
    this.#operator.heal(id);
  }

  /**
   * The reason why the cluster is not healed yet; undefined when it is. Members are restored first,
   * because a client may know only a node that was removed, which serves no client until it is a
   * member again.
   */
  async #difference(clientsDone: () => boolean): Promise<string | undefined> {
    if (!this.#operator.members.restore()) return 'the membership is not what it was';
    if (!clientsDone()) return UNFINISHED;
    if (!this.#operator.memory.isFree) return 'a client could not delete its keys, and write again';
    const limit = loweredLimit(this.#cluster.running());
    if (limit !== undefined) return limit;
    const level = levelDifference(this.#cluster);
    if (level !== undefined) return level;
    const running = this.#cluster.running();
    const indexes = running.map(({ raft }) => raft.appliedIndex);
    const first = indexes[0];
    if (indexes.some((index) => index !== first)) return `nodes applied ${indexes.join(', ')}`;
    if (running.some((node) => node.briefStatus().commitIndex !== first)) return 'commits lag';
    const waiting = running.find(({ raft }) => raft.status().ready === false);
    if (waiting !== undefined) return `${waiting.id} is not ready`;
    const hashes = await Promise.all(running.map(({ application }) => application.hash()));
    if (hashes.every((hash) => hash === hashes[0])) return undefined;
    const names = running.map(({ id }) => id);
    const text = `states differ at log index ${first ?? 0}`;
    this.#cluster.violations.report('state-equal', text, names);
    return text;
  }
}

function setsThatDecide({ voters, outgoing, promotable }: Membership): readonly NodeId[][] {
  return [[...voters], [...outgoing], [...voters, ...promotable]];
}
