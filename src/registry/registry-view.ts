import type { QueueUse } from './hosted-jobs.ts';
import type { QueueDetails } from './schema/job-types.ts';
import { queuePermission, queueUse } from './commands/jobs.ts';
import { checkNotDiverged } from './commands/machines.ts';
import { REGISTRY } from './machine-digests.ts';
import type { CurrentState } from './entry-applier.ts';
import type { HostedMachine, HostedVersions, MachineSize } from './hosted-machines.ts';
import type { RegistryCounts } from './node-contract.ts';
import { checkItems } from './parse-command.ts';
import { checkBounds, checkLockName } from './queries/key-limits.ts';
import { standingOf } from './queries/locks.ts';
import { RangeReader } from './queries/range-reader.ts';
import type { ByteString, Revision, SessionId } from './schema/basics.ts';
import type { RegistryLimits } from './schema/cluster-limits.ts';
import { parseQueueKey } from './schema/lock-queue-keys.ts';
import { machineOfEvents } from './schema/reserved-keys.ts';
import type { KeyRange, LockStanding, QueueEntryRef, RegistryError } from './schema/types.ts';
import type { LockTable } from './store/lock-table.ts';
import type { LoginExpiryDates } from './store/login-expiry-dates.ts';
import type { LimitedUse } from './store/quota-tallies.ts';
import type { Rights } from './store/rights.ts';
import type { Session, SessionTable } from './store/session-table.ts';

/**
 * Read-only access to a replica's applied state, for the server. A view stays valid when a restore
 * replaces the state, but the objects that it has returned belong to the old state.
 */
export class RegistryView {
  readonly #current: CurrentState;

  constructor(current: CurrentState) {
    this.#current = current;
  }

  /**
   * False while a command is unfinished. The state is then partly updated, and must not be queried
   * or snapshotted.
   */
  get isWhole(): boolean {
    return this.#current.entries.isWhole;
  }

  /** The latest revision. */
  get revision(): Revision {
    return this.#current.entries.revision;
  }

  /** Cluster time in ms of the last applied entry. */
  get time(): number {
    return this.#current.state.store.time;
  }

  /** The cluster's level at the last applied entry. */
  get level(): number {
    return this.#current.state.level;
  }

  /** The active limits. */
  get limits(): RegistryLimits {
    return this.#current.state.limits;
  }

  /** The oldest revision that can be read. A watch can begin after it. */
  get compactRevision(): Revision {
    return this.#current.state.compaction.compactRevision;
  }

  /** The revision to which a client that manages history has compacted it; 0 if none has. */
  get takeoverRevision(): number {
    return this.#current.state.compaction.takeover.revision;
  }

  /** The current numbers of keys, sessions, held locks and lock waiters, for monitoring. */
  get counts(): RegistryCounts {
    return this.#current.entries.counts;
  }

  /**
   * The approximate bytes of memory that all changes so far have allocated. The counter only grows,
   * until a restore resets it.
   */
  get changedBytes(): number {
    return this.#current.state.compaction.changedBytes;
  }

  /** The bytes left below the replicated memory limit; the same on every replica. */
  get freeBytes(): number {
    return this.#current.state.budget.freeBytes();
  }

  /** The versions of the hosted state machines. */
  get machines(): HostedVersions {
    return this.#current.state.machines.versions;
  }

  /** The machine of jobs, once the cluster has used it. */
  get jobs(): { queues(): readonly QueueDetails[]; use(): readonly QueueUse[] } | undefined {
    const { state } = this.#current;
    const { jobs } = state.machines;
    if (jobs?.isUsed !== true) return undefined;
    return { queues: () => jobs.queues(state.level), use: () => queueUse(state) };
  }

  mayReadQueue(login: number, name: string): boolean {
    return queuePermission(this.#current.state, login)('read', name) === undefined;
  }

  /** The sizes of the hosted state machines. */
  get machineSizes(): readonly MachineSize[] {
    const { machines: hosted, store } = this.#current.state;
    return hosted.sizes(store);
  }

  /** Whether this replica serves the machine: false once it has diverged from the leader. */
  serves(machine: ByteString): boolean {
    return !this.#current.state.machines.digests.diverged.has(machine);
  }

  /** Why this replica serves neither keys nor locks; undefined if it does. */
  get divergence(): string | undefined {
    return checkNotDiverged(this.#current.state, REGISTRY)?.message;
  }

  /** Looks up one of the `machines` that were passed to the constructor. */
  machineOf(name: ByteString): HostedMachine | undefined {
    return this.#current.state.machines.known.get(name);
  }

  /** The permissions as of the last applied command. */
  get rights(): Rights {
    return this.#current.state.rights;
  }

  /** The wall-clock dates at which logins expire. */
  get loginExpiry(): Pick<LoginExpiryDates, 'dateOf' | 'sorted'> {
    return this.#current.state.loginExpiry;
  }

  /** The current usage of quotas, and each user's session count. */
  get use(): LimitedUse {
    return this.#current.state.store;
  }

  /** The open sessions. */
  get sessions(): Pick<SessionTable, 'get' | 'ownedBy' | 'named'> {
    return this.#current.state.store.sessions;
  }

  /** The queues of all locks. */
  get locks(): Pick<LockTable, 'scan'> {
    return this.#current.state.store.locks;
  }

  /** An open session's label and metadata. Safe during an unfinished command: they never change. */
  openedWith(session: SessionId): Pick<Session, 'label' | 'metadata'> | undefined {
    return this.#current.state.store.sessions.get(session);
  }

  /** The lease id of a session that is open, or that ended within the retained history. */
  shownLease(session: SessionId): NonNullable<Session['lease']> {
    return this.#current.state.shownLease(session);
  }

  /**
   * Maps the `queueKey` of a lock queue entry to its stored key, for a watch that begins at
   * revision `from`. History from before level 2 moved the entries to reserved keys still has the
   * old key.
   */
  keyOfQueueEntry(name: ByteString, from: number): ByteString {
    const queueEntry = parseQueueKey(name);
    const isBefore = from > 0 && from <= this.#current.state.store.locks.movedAt;
    return queueEntry === undefined || isBefore
      ? name
      : this.#current.state.store.locks.keyOf(queueEntry.name, queueEntry.session);
  }

  /**
   * Whether a lock queue entry waits, holds the lock or is gone on this replica. It is also `gone`
   * if this replica has not yet applied the command that created it.
   */
  standingOf(queueEntry: QueueEntryRef): LockStanding {
    return standingOf(this.#current.state, queueEntry);
  }

  /** Opens a reader for ranges at these revisions. Undefined while a command is unfinished. */
  openReader(revisions: readonly Revision[]): RangeReader | undefined {
    const state = this.#current.state;
    if (!this.isWhole) return undefined;
    return new RangeReader(state, revisions, () => this.#current.state === state);
  }

  /** Rejects a watch whose bounds are too long, or that watches a diverged machine's events. */
  checkRange(range: KeyRange): RegistryError | undefined {
    const machine = machineOfEvents(range.start);
    if (machine !== undefined && !this.serves(machine))
      return checkNotDiverged(this.#current.state, machine);
    return checkBounds(this.#current.state, range);
  }

  /** Returns a rejection for a command whose lists are too long for the log. */
  checkItems(command: Uint8Array): RegistryError | undefined {
    return checkItems(this.#current.state, command);
  }

  /** Returns an error if no lock can have this name. */
  checkLockName(name: ByteString): RegistryError | undefined {
    return checkLockName(this.#current.state, name);
  }
}
