import { FIRST_LEVEL, supports } from '../base/index.ts';
import { HostedMachines } from './hosted-machines.ts';
import { MemoryBudget } from './memory-budget.ts';
import type { RegistryContext } from './node-contract.ts';
import { Compaction } from './store/compaction.ts';
import { EndedSessions } from './store/ended-sessions.ts';
import { HashTree } from './hash-tree/hash-tree.ts';
import { LoginExpiryDates } from './store/login-expiry-dates.ts';
import type { KeyEntry } from './store/key-version.ts';
import { MvccStore, RECORD_OVERHEAD_BYTES } from './store/mvcc-store.ts';
import { LeaderDates } from './store/leader-dates.ts';
import { Rights } from './store/rights.ts';
import type { LeaseId, Revision, SessionId } from './schema/basics.ts';
import { derivedLease } from './schema/lease-id.ts';
import type { ClockStep } from './schema/clock-steps.ts';
import type { RegistryLimits } from './schema/cluster-limits.ts';
import type { CommandHeader } from './schema/types.ts';

/**
 * Maps cluster times to dates; see `ClockStep`. `now` is the current cluster time as far as the
 * node knows it. On a follower that is the time of the last log entry.
 */
export interface WallClock {
  steps(now: number): readonly ClockStep[];
  /** Returns the cluster time that corresponds to the current wall-clock time. */
  present(now: number): number;
}

/**
 * Users, roles and logins take about this many times their snapshot size in the heap. It counts
 * against the memory limit, so changing it needs a new level.
 */
const HEAP_PER_BYTE = 8;
const UNDATED: WallClock = { steps: () => [], present: (now) => now };

/** The whole replicated state, including the active limits. */
export class RegistryState {
  /** The active limits. `setLimits` and `changeLimits` replace the whole object. */
  limits: RegistryLimits;
  /**
   * The limits from the nodes' options, as last written to the log. If one of `limits` differs, an
   * operator has changed it, and it stays until the nodes are started with another value for it.
   */
  configuredLimits: RegistryLimits;
  #level: number = FIRST_LEVEL;
  dates: LeaderDates = new LeaderDates();
  readonly store: MvccStore;
  readonly compaction: Compaction;
  readonly budget: MemoryBudget = new MemoryBudget(this);
  #rights: Rights;
  /** The hash tree for comparing replicas. It is local, and not part of the replicated state. */
  readonly tree: HashTree;
  /** Recently ended sessions, as this replica saw them. Not part of the replicated state. */
  readonly ended: EndedSessions = new EndedSessions();
  readonly loginExpiry: LoginExpiryDates = new LoginExpiryDates(this);
  clock: WallClock = UNDATED;
  /** The user-defined state machines that share the registry's log. */
  readonly machines: HostedMachines;
  /** The term of the log entry that is being applied. */
  term = 0;
  /**
   * Reports which parts of the current log entry an operator has marked to skip. `commandPart` is
   * the number of the part being applied. See `skips.ts`.
   */
  parts: RegistryContext['parts'];
  commandPart = 0;

  /** Makes an empty state whose history begins after `revision`. */
  constructor(
    limits: RegistryLimits,
    revision: Revision = 0 as Revision,
    time: number = 0,
    level: number = FIRST_LEVEL,
    machines: HostedMachines = new HostedMachines(),
  ) {
    this.machines = machines;
    this.limits = limits;
    this.configuredLimits = limits;
    this.store = new MvccStore(revision, time);
    this.compaction = new Compaction(this.store);
    const { sessions } = this.store;
    this.#rights = new Rights((session) => sessions.get(session)?.owner);
    this.tree = new HashTree(this.store, this.compaction, this);
    this.setLevel(level);
  }

  /** The users, roles, logins and quotas. Each change replaces the whole object. */
  get rights(): Rights {
    return this.#rights;
  }

  /**
   * Replaces the permissions. A new quota's usage starts at 0, and `countKeys` in `quotas.ts` then
   * adds the existing keys.
   */
  set rights(rights: Rights) {
    this.#rights = rights;
    this.store.quotas.follow(rights.records.quotas);
  }

  /** The leader's wall clock at the last log entry, in ms since 1970. It may move backwards. */
  get leaderClock(): number {
    return this.store.time + this.dates.origin;
  }

  /**
   * The date that machines see: the leader's clock, but never earlier than a date they have seen.
   */
  get date(): number {
    return Math.max(this.leaderClock, this.machines.lastDate);
  }

  /** The key or timer that has been due longest. Timers with a date come after all others. */
  get dueEntry(): KeyEntry | undefined {
    const { expiry, calendar, time } = this.store;
    return expiry.due(time) ?? (calendar.size === 0 ? undefined : calendar.due(this.leaderClock));
  }

  /** The cluster time at which the next timer with a date is due; `Infinity` without any. */
  get nextDatedAt(): number {
    return this.store.calendar.nextAt - this.dates.origin;
  }

  /** The cluster's level, which selects the rules by which commands are executed. */
  get level(): number {
    return this.#level;
  }

  /** Switches to the rules of a level, without converting the stored state as `raiseLevel` does. */
  setLevel(level: number): void {
    this.#level = level;
    this.store.sessions.level = level;
    this.compaction.notesDeletes = supports(level, 'compactionTakeover');
    this.compaction.keepsNewest = supports(level, 'watchableNewestRevision');
  }

  /**
   * The approximate size of a snapshot taken now, history included. It depends only on the state.
   */
  get snapshotBytes(): number {
    const { store, compaction } = this;
    const changes = store.revision - compaction.compactRevision;
    return this.liveSnapshotBytes + compaction.historyBytes + RECORD_OVERHEAD_BYTES * changes;
  }

  /** The same without history. */
  get liveSnapshotBytes(): number {
    return this.store.liveBytes + this.machines.bytes + this.rights.bytes;
  }

  /** The approximate memory that the state takes; see `StateMachine.memory`. */
  get memory(): { readonly heapBytes: number; readonly valueBytes: number } {
    const { store, heapOutsideStore: heapBesideStore } = this;
    if (heapBesideStore === 0) return store.memory;
    const { heapBytes, valueBytes } = store.memory;
    return { heapBytes: heapBytes + heapBesideStore, valueBytes };
  }

  /** The heap that machines and permissions take. It depends on the state alone. */
  get heapOutsideStore(): number {
    const { machines, rights } = this;
    return machines.heapBytes + (rights.at === 0 ? 0 : HEAP_PER_BYTE * rights.bytes);
  }

  /** Whether the command with this header was executed, and its result is still cached. */
  hasResultFor({ session, sequence, opening }: CommandHeader): boolean {
    if (opening) return this.store.sessions.tickets.sessionOf(opening.ticket) !== undefined;
    const window = sequence === 0 ? undefined : this.store.sessions.get(session)?.window;
    return window?.classify(sequence, this.limits).type === 'answered';
  }

  /** Returns the lease id to report for a key that this session owns, or owned in history. */
  shownLease(id: SessionId): LeaseId {
    const { sessions } = this.store;
    const known = sessions.get(id) ?? this.ended.get(id);
    return known?.lease ?? sessions.endedLeases.get(id) ?? derivedLease(id, this.#level);
  }

  /** Gives the changes since the last commit a new revision. Without changes the revision stays. */
  commit(): Revision {
    const before = this.store.revision;
    const revision = this.store.commit();
    this.machines.digests.committed(this.store.index, revision !== before);
    if (revision !== before) this.compaction.added(this.store.history.at(revision)!);
    return revision;
  }
}
