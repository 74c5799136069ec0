/** Warns repeatedly about missing members, before the next failure stops all writes. */
import { memberAt, votersRemain } from '../../base/index.ts';
import { isMember, majority, memberOf, type NodeId, type Raft } from '../../raft/index.ts';
import { responseTimeoutMs, type Runtime } from '../runtime/runtime.ts';
import type { Peers } from './peers.ts';

/**
 * How long a member must be silent before it is reported as missing, since a new leader has not
 * heard from every member yet.
 */
const NEW_LEADER_MS = 2_000;
/** How long a member is missing before the first warning. A graceful restart takes less. */
const FIRST_WARNING_MS = 10_000;
const NEXT_WARNING_MS = 600_000;
/** After this many election timeouts without a message, this node counts as unreachable. */
const ISOLATED_TIMEOUTS = 10;
const CHECK_INTERVAL_MS = 1_000;

interface Absence {
  readonly since: number;
  warnAt: number;
}

export class MissingMembers {
  readonly #runtime: Runtime;
  readonly #raft: Raft;
  readonly #peers: Peers;
  readonly #address: string;
  /**
   * When this node entered its cluster. Earlier silence does not count: nodes that wait for an
   * initial member are connected, but send nothing.
   */
  readonly #begunMs: number;
  readonly #absent = new Map<NodeId, Absence>();
  #isIsolated = false;
  #nextCheckAt = 0;

  constructor(runtime: Runtime, raft: Raft, peers: Peers, address: string) {
    this.#runtime = runtime;
    this.#raft = raft;
    this.#peers = peers;
    this.#address = address;
    this.#begunMs = runtime.environment.now();
  }

  /**
   * Explains why this node hears no leader although it reaches its peers: they cannot reach it.
   * Undefined while that is not the case.
   */
  get fault(): string | undefined {
    if (!this.#isIsolated) return undefined;
    const where = memberAt(this.#runtime.id, this.#address);
    const remedy = 'correct its address in the peer list, or open its port';
    return `no member can connect to ${where}, although it connects to them: ${remedy}`;
  }

  /** Describes the members that do not respond to this leader; undefined when all do. */
  get missing(): string | undefined {
    if (this.#absent.size === 0) return undefined;
    const now = this.#runtime.environment.now();
    // A member may have come back since the last check.
    const responds = this.#responsive();
    const long = [...this.#absent].filter(([id, { since }]) => {
      return now >= since + NEW_LEADER_MS && !responds(id);
    });
    const texts = long.map(([id, { since }]) => this.#silence(id, now - since));
    return texts.length === 0 ? undefined : texts.join(', ');
  }

  /** See `NodeStatus.presentVoters`. */
  get presentVoters(): number {
    const { progress } = this.#raft.status();
    const follows = (id: NodeId): boolean =>
      progress[id]?.recentlyActive === true && progress[id].state === 'replicate';
    return this.#raft.membership.voters.filter((id) => id === this.#runtime.id || follows(id))
      .length;
  }

  #silence(id: NodeId, silentMs: number): string {
    const address = memberOf(this.#raft.membership, id)?.address;
    return `${memberAt(id, address)} has not responded for ${Math.round(silentMs / 1000)} s`;
  }

  tick(): void {
    const now = this.#runtime.environment.now();
    if (now < this.#nextCheckAt) return;
    this.#nextCheckAt = now + CHECK_INTERVAL_MS;
    if (this.#raft.role === 'leader') this.#watchMembers();
    else this.#absent.clear();
    this.#watchSelf();
  }

  /**
   * Warns if this node's graceful stop breaks the quorum. The author of the embedding program may
   * not realize that the node is a voter, and not a mere client.
   */
  leaves(): void {
    const { id, environment } = this.#runtime;
    const { voters } = this.#raft.membership;
    const needed = majority(voters.length);
    const stay = voters.filter((voter) => voter !== id && this.#peers.connected(voter));
    if (voters.length === 1 || !voters.includes(id) || stay.length >= needed) return;
    const left = `without ${id}, ${votersRemain(stay.length, voters.length)}`;
    environment.log('warn', `${left}: no writes are possible until ${needed} are running`, true);
  }

  #responsive(): (id: NodeId) => boolean {
    const { progress } = this.#raft.status();
    return (id) => progress[id]?.recentlyActive === true;
  }

  #watchMembers(): void {
    const { environment, id: own } = this.#runtime;
    const { membership } = this.#raft;
    const responds = this.#responsive();
    const now = environment.now();
    for (const [id, { since, warnAt }] of this.#absent) {
      if (isMember(membership, id) && !responds(id)) continue;
      this.#absent.delete(id);
      const wasLogged = warnAt > since + FIRST_WARNING_MS;
      if (wasLogged && isMember(membership, id))
        environment.log('info', `${id} is responding again`);
    }
    for (const id of Object.keys(membership.members) as NodeId[]) {
      if (id === own || responds(id)) continue;
      const absence = this.#absent.get(id) ?? { since: now, warnAt: now + FIRST_WARNING_MS };
      this.#absent.set(id, absence);
      if (now < absence.warnAt) continue;
      absence.warnAt = now + NEXT_WARNING_MS;
      const text = `${this.#silence(id, now - absence.since)}: ${this.#left()}`;
      environment.log('warn', `${text}. Check that ${id} runs and can be reached`);
    }
  }

  /** Describes how many more failures the cluster tolerates. */
  #left(): string {
    const { voters } = this.#raft.membership;
    const present = voters.filter((voter) => !this.#absent.has(voter)).length;
    const spare = present - majority(voters.length);
    const reachable = `${present} of ${voters.length} voters are reachable`;
    if (spare < 0) return `${reachable}, which is no quorum`;
    const next =
      spare > 0 ? `${spare} more may fail` : 'if one more fails, the cluster loses its quorum';
    return `${reachable}, and ${next}`;
  }

  /**
   * Warns if no peer can reach this node. Without a leader, every voter that can reach it would ask
   * for its vote, so a long silence means that none can.
   */
  #watchSelf(): void {
    const { id, environment } = this.#runtime;
    const { leader, membership } = this.#raft;
    const wasIsolated = this.#isIsolated;
    const silentPeersMs = Math.min(this.#peers.silentPeersMs, environment.now() - this.#begunMs);
    this.#isIsolated =
      leader === undefined &&
      membership.voters.includes(id) &&
      silentPeersMs > ISOLATED_TIMEOUTS * responseTimeoutMs(this.#runtime);
    if (this.#isIsolated && !wasIsolated) environment.log('warn', this.fault!);
  }
}
