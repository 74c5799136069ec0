import { encodeCommand, expiresSessions, BARE_HEADER } from '../schema/codec/command.ts';
import { HoldfastError, supports } from '../../base/index.ts';
import { checkServed, growthWithin } from './admission.ts';
import { type CommandNeeds, unmetNeeds } from './command-needs.ts';
import { JOBS, type VoterView } from '../schema/job-types.ts';
import { REGISTRY } from '../machine-digests.ts';
import { MachineTasks } from './machine-tasks.ts';
import { PROPOSE_AGAIN_MS, SessionLeases } from './leases.ts';
import { limitsAt, sameLimits } from '../schema/limits.ts';
import type { RegistryState } from '../state.ts';
import { MACHINES_SHARE, SMALL_HISTORY_SHARE } from '../memory-budget.ts';
import { NODE } from '../store/rights.ts';
import type { RegistryCommand } from '../schema/types.ts';
import type { ByteString, Revision, SessionId } from '../schema/basics.ts';
import type { MemoryLimit, RegistryLimits } from '../schema/cluster-limits.ts';

/** What the leader knows about the members. The node passes an object of this shape. */
interface ClusterView {
  readonly isAgreed: boolean;
  readonly level: number;
  readonly stateShare?: number;
  readonly memoryLimit?: MemoryLimit | undefined;
  readonly machines?: ReadonlyMap<ByteString, number>;
  readonly voters?: VoterView;
}

/**
 * When the state uses this share of its memory limit, history is compacted to free memory. That
 * happens before the node warns about memory, so that a warning is due to live keys, not history.
 */
const NEARLY_FULL = 0.75;
const COMPACT_AGAIN_MS = 200;
const NONE_ENDED = { id: 0, at: -Infinity };

/**
 * The share of the memory limit below which machines may grow again, after the state has reached
 * `MACHINES_SHARE`.
 */
const MACHINES_RESUME_SHARE = 0.8;
/**
 * How often the leader checks for machine versions to activate. During an upgrade it takes a while
 * to learn all members' versions.
 */
const RECHECK_MS = 100;

/**
 * The leader's tasks beside applying commands. It ends sessions that were not kept alive. It also
 * proposes new limits when the nodes were restarted with other limits than before, but only while
 * all connected nodes have the same ones: otherwise each new leader would set its own.
 */
export class RegistryLeaderSide {
  readonly leases: SessionLeases;
  readonly machines: MachineTasks;
  /** Whether clients' commands and renewals fail, since the next cluster would not know them. */
  isSealed = false;
  /** Returns the current state, which a snapshot restore replaces. */
  readonly #state: () => RegistryState;
  readonly #configured: Partial<RegistryLimits>;
  /** The configured limits with each level's defaults, cached because `due` runs at every tick. */
  readonly #wantedByLevel: RegistryLimits[] = [];
  #leading = false;
  #machinesGoFirst = false;
  /**
   * Cluster time of the last proposal of limits; -Infinity when there was none since the election.
   */
  #proposedAt = -Infinity;
  /** Cluster time at which the active machines are checked again. */
  #machinesDueAt = -Infinity;
  /** Cluster time of the last compaction for lack of memory. */
  #compactedAt = -Infinity;
  /** The last login whose removal was proposed, and the cluster time of that proposal. */
  #endedLogin = NONE_ENDED;

  /** `configured`: the limits from this node's options, without defaults. */
  constructor(state: () => RegistryState, configured: Partial<RegistryLimits>) {
    this.leases = new SessionLeases(state);
    this.machines = new MachineTasks(state);
    this.#state = state;
    this.#configured = configured;
  }

  /**
   * The commands that set the limits and the active machines, if these must change. They are
   * proposed before any client command, so that a restarted cluster checks its first command
   * against the new limits, and a new cluster has its machines from the start.
   */
  opening(cluster: ClusterView = this.#localView): readonly Uint8Array[] {
    const commands = [this.#limits(cluster), this.#memoryLimit(cluster), this.#machines(cluster)];
    return commands.filter((command) => command !== undefined);
  }

  #limits(cluster: ClusterView): Uint8Array | undefined {
    const { configuredLimits, level } = this.#state();
    // After the restore of a backup, the state may have a higher level than the cluster.
    const highest = Math.max(cluster.level, level);
    const wanted = (this.#wantedByLevel[highest] ??= limitsAt(highest, this.#configured));
    if (sameLimits(wanted, configuredLimits) || !cluster.isAgreed) return undefined;
    return encodeCommand(BARE_HEADER, { type: 'setLimits', limits: wanted });
  }

  /**
   * Returns the command that sets the cluster's memory limit to that of the member with the least
   * memory; undefined if the limit is unchanged.
   */
  #memoryLimit({ level, memoryLimit }: ClusterView): Uint8Array | undefined {
    const { limit } = this.#state().budget;
    if (!supports(level, 'replicatedMemoryLimit') || memoryLimit === undefined) return undefined;
    const { heapBytes, totalBytes } = memoryLimit;
    if (heapBytes === limit?.heapBytes && totalBytes === limit.totalBytes) return undefined;
    return encodeCommand(BARE_HEADER, { type: 'setMemoryLimit', limit: memoryLimit });
  }

  /**
   * The command that activates newer machines, or changes whether machines may grow; undefined if
   * there is nothing to change.
   */
  #machines(cluster: ClusterView): Uint8Array | undefined {
    const { machines, level } = this.#state();
    const { versions, mayGrow } = machines.inForce;
    if (machines.known.size === 0 || !supports(Math.max(cluster.level, level), 'hostedMachines'))
      return undefined;
    const newer = machines.hasNewer ? Array.from(cluster.machines ?? []) : [];
    const rising = newer.filter(
      ([name, version]) =>
        version > (versions.get(name) ?? 0) &&
        !machines.dropped.has(name) &&
        !machines.needsMigration(name, version),
    );
    const share = versions.size === 0 ? 0 : (cluster.stateShare ?? 0);
    const hasCapacity = share < (mayGrow ? MACHINES_SHARE : MACHINES_RESUME_SHARE);
    if (rising.length === 0 && hasCapacity === mayGrow) return undefined;
    const command = {
      type: 'setMachines',
      versions: new Map(rising),
      mayGrow: hasCapacity,
    } as const;
    return encodeCommand(BARE_HEADER, command);
  }

  /** The cluster as this replica sees it without information from other nodes. */
  get #localView(): ClusterView {
    const { level, machines } = this.#state();
    return { isAgreed: true, level, machines: machines.versions.known };
  }

  /** Whether this node leads, and has applied the entries of earlier leaders. */
  get isLeading(): boolean {
    return this.#leading;
  }

  elected(time: number): void {
    this.deposed();
    this.#leading = true;
    this.leases.elected(time);
  }

  deposed(): void {
    this.#leading = false;
    this.#proposedAt = -Infinity;
    this.#machinesDueAt = -Infinity;
    this.#compactedAt = -Infinity;
    this.#endedLogin = NONE_ENDED;
    this.leases.deposed();
  }

  query(request: Uint8Array, time: number): Uint8Array {
    return this.leases.query(request, time);
  }

  /** A new leader renews sessions during a migration, unless an earlier one has expired some. */
  servesEarly(unapplied: readonly Uint8Array[]): boolean {
    const { machines, level } = this.#state();
    const migrates = [...(machines.versions.migrations ?? [])].some(([, one]) => !('error' in one));
    return migrates && supports(level, 'migrationSteps') && !unapplied.some(expiresSessions);
  }

  /**
   * The cluster time at which the next key, timer or session expires; see `LeaderSide`.
   */
  get nextDueAt(): number {
    const { store, nextDatedAt, machines } = this.#state();
    if (machines.digests.diverged.has(REGISTRY)) return Infinity;
    return Math.min(store.expiry.nextAt, nextDatedAt, this.leases.nextDueAt);
  }

  due(time: number, cluster: ClusterView = this.#localView): Uint8Array | undefined {
    // A leader whose registry has diverged only replicates the log, until another takes over.
    if (this.#state().machines.digests.diverged.has(REGISTRY)) return undefined;
    return (
      this.#limitsDue(time, cluster) ??
      (this.#leading ? this.#memoryLimit(cluster) : undefined) ??
      this.#machinesDue(time, cluster) ??
      this.#compactionDue(time, cluster.stateShare ?? 0) ??
      this.#loginDue(time) ??
      this.#maintenanceDue(time)
    );
  }

  /**
   * Alternates between expiry (sessions, ticks) and machine tasks, so that neither starves the
   * other.
   */
  #maintenanceDue(time: number): Uint8Array | undefined {
    if (!this.#leading) return undefined;
    this.#machinesGoFirst = !this.#machinesGoFirst;
    return this.#machinesGoFirst
      ? (this.machines.due(time) ?? this.leases.due(time))
      : (this.leases.due(time) ?? this.machines.due(time));
  }

  /**
   * See `LeaderSide.reject` of the node. The server that receives a command calls this too, because
   * a follower's machine may have diverged while the leader's has not.
   */
  reject(command: Uint8Array, isLeader = true): HoldfastError | undefined {
    if (this.isSealed && isLeader) {
      return new HoldfastError('stopped', 'all replicas are stopping, or still starting: retry');
    }
    return checkServed(this.#state(), command, isLeader);
  }

  /** See `ServiceUpgrades.unmetNeeds` of the node. */
  unmetNeeds(command: Uint8Array, level: number): CommandNeeds | undefined {
    return unmetNeeds(this.#state(), command, level);
  }

  /** See `LeaderSide.growthWithin` of the node. */
  growthWithin(command: Uint8Array, left: number, limit: number): number | undefined {
    return growthWithin(this.#state(), command, left, limit);
  }

  /**
   * Returns a command that compacts the older half of history, while memory is short and history is
   * large. Otherwise deleted keys and old values would occupy memory for minutes, and writes could
   * not resume soon after deletes.
   */
  #compactionDue(time: number, stateShare: number): Uint8Array | undefined {
    if (!this.#leading || stateShare < NEARLY_FULL) return undefined;
    const { store, compaction } = this.#state();
    if (time < this.#compactedAt + COMPACT_AGAIN_MS) return undefined;
    const { heapBytes, valueBytes } = store.memory;
    const limit = (heapBytes + valueBytes) / stateShare;
    if (!compaction.holdsMoreThan(SMALL_HISTORY_SHARE * limit)) return undefined;
    this.#compactedAt = time;
    const { compactRevision } = compaction;
    // If only one revision is left, it is compacted too: it may have deleted all keys at once.
    const half = Math.ceil((store.revision - compactRevision) / 2);
    const revision = (compactRevision + half) as Revision;
    return this.#ordered({ type: 'compact', revision });
  }

  /** The command that removes the first expired login. */
  #loginDue(time: number): Uint8Array | undefined {
    if (!this.#leading) return undefined;
    const [nextToEnd] = this.#state().loginExpiry.sorted;
    if (nextToEnd === undefined || time < nextToEnd.time) return undefined;
    const { id } = nextToEnd;
    const { id: last, at } = this.#endedLogin;
    if (id === last && time < at + PROPOSE_AGAIN_MS) return undefined;
    this.#endedLogin = { id, at: time };
    return this.#ordered({ type: 'dropLogin', at: 0 as Revision, id });
  }

  /**
   * Encodes a command of the leader with the nodes' login, `NODE`. It needs a login because clients
   * can send the same command types, so `apply` authorizes them.
   */
  #ordered(command: RegistryCommand): Uint8Array {
    const mayHaveLogin = supports(this.#state().level, 'authorization');
    return encodeCommand(mayHaveLogin ? { ...BARE_HEADER, login: NODE } : BARE_HEADER, command);
  }

  /**
   * Proposes the limits again if the proposal from `opening` was lost, or was overwritten by an
   * older leader's proposal.
   */
  #limitsDue(time: number, cluster: ClusterView): Uint8Array | undefined {
    if (!this.#leading || time < this.#proposedAt + PROPOSE_AGAIN_MS) return undefined;
    const command = this.#limits(cluster);
    if (command !== undefined) this.#proposedAt = time;
    return command;
  }

  #machinesDue(time: number, cluster: ClusterView): Uint8Array | undefined {
    if (!this.#leading || time < this.#machinesDueAt) return undefined;
    const command =
      this.#machines(cluster) ?? this.machines.migration(cluster) ?? this.#jobs(cluster);
    this.#machinesDueAt = time + (command === undefined ? RECHECK_MS : PROPOSE_AGAIN_MS);
    return command;
  }

  #jobs(cluster: ClusterView): Uint8Array | undefined {
    const { machines, store } = this.#state();
    const isOpen = (id: number): boolean => store.sessions.get(id as SessionId) !== undefined;
    const body = machines.jobs?.due(isOpen, () => cluster.voters ?? { missing: [], needed: [] });
    return body && this.#ordered({ type: 'machine', machine: JOBS, needs: 1, body });
  }
}
