/**
 * Streams a point-in-time snapshot of the registry to clients, in chunks as they read them.
 *
 * Nothing is copied: the registry keeps the history that the backup still needs. Three rules bound
 * that memory: few backups run at once, a backup fails if its client stalls, and it fails if too
 * much changes meanwhile.
 */
import { HoldfastError, limitFields, messageOf, supports } from '../../base/index.ts';
import type { Environment, NodeStatus } from '../../node/index.ts';
import type { BackupOrigin, Request } from '../../protocol/index.ts';
import type { RegistryStateMachine, Rights } from '../../registry/index.ts';
import type { ServiceLimits } from '../limits.ts';

type BackupSource = Pick<RegistryStateMachine, 'view' | 'snapshotChunks'>;

/** The client that a backup is sent to. */
export interface BackupTarget {
  /** Whether chunks may be sent now. If not, `Backups.wake` is called when that changes. */
  readonly writable: boolean;
  /** The error if the client is no longer authorized for the backup; otherwise undefined. */
  denial(): HoldfastError | undefined;
  started(origin: BackupOrigin): void;
  chunk(payload: Uint8Array): void;
  /**
   * Called last, with undefined if the whole backup was sent, otherwise with the error that ended
   * it.
   */
  finished(error: HoldfastError | undefined): void;
}

/**
 * Rejects a backup of this node's local state while it may lack writes that were acknowledged
 * before the node started: a node learns only from a leader which of its log entries are committed.
 */
export function checkBackup(
  consistency: Extract<Request, { type: 'backup' }>['consistency'],
  status: Pick<NodeStatus, 'leader' | 'appliedIndex' | 'inheritedIndex'>,
): HoldfastError | undefined {
  const { leader, appliedIndex, inheritedIndex = 0 } = status;
  if (consistency !== 'local' || appliedIndex >= inheritedIndex) return undefined;
  const first = appliedIndex + 1;
  const range = `${first} to ${inheritedIndex}`;
  const entries = first === inheritedIndex ? `entry ${first}` : `entries ${range}`;
  if (leader !== undefined) {
    const text = `this node was just started, and has yet to apply ${entries} of its log`;
    return new HoldfastError('overloaded', `${text}: repeat the call in a moment`);
  }
  const text =
    'this node has not reached a leader since its start, so it does not know whether ' +
    `${entries} of its log are committed. Wait for a leader. Only if no majority can come back, ` +
    'stop this node and use `holdfast recover` on its data directory, which keeps those entries';
  return new HoldfastError('no-quorum', text);
}

export function checkDiverged(view: BackupSource['view']): HoldfastError | undefined {
  const isDiverged = view.divergence ?? view.machineSizes.some(({ divergedAt }) => divergedAt);
  if (!isDiverged || !supports(view.level, 'netDigests')) return undefined;
  const remedy = 'Use another node, or --allow-diverged (allowDiverged) to save this state anyway';
  const text =
    'a state machine has diverged on this node, so its state may differ from that on other nodes ' +
    '(see docs/operators/runbooks/diverged-machine.md)';
  return new HoldfastError('wrong-version', `${text}. ${remedy}`);
}

/** One backup in progress. */
export interface Backup {
  readonly target: BackupTarget;
  /** The permissions against which the client was last authorized. */
  rights: Rights;
  readonly chunks: IterableIterator<Uint8Array>;
  /** The chunk to send next. */
  next: IteratorResult<Uint8Array, unknown>;
  /** Bytes that may be sent before the client confirms that it has read some. */
  credit: number;
  readonly changedBytesAtStart: number;
  /** Whether the backup has made progress since the last check for a stall. */
  moved: boolean;
  cancelTimer: () => void;
  state: 'idle' | 'scheduled' | 'ended';
}

export class Backups {
  readonly #registry: BackupSource;
  readonly #environment: Pick<Environment, 'date' | 'defer' | 'setTimer'>;
  readonly #limits: ServiceLimits;
  readonly #running = new Set<Backup>();
  /** When the last backup was complete, in ms since 1970. */
  lastAt: number | undefined = undefined;

  constructor(
    registry: BackupSource,
    environment: Pick<Environment, 'date' | 'defer' | 'setTimer'>,
    limits: ServiceLimits,
  ) {
    this.#registry = registry;
    this.#environment = environment;
    this.#limits = limits;
  }

  /**
   * Takes a snapshot of the current state and begins to send it. A rejection also goes to `target`.
   */
  open(origin: BackupOrigin, target: BackupTarget): Backup | undefined {
    const { maxBackups, watchWindowBytes } = this.#limits;
    if (this.#running.size >= maxBackups) {
      const text = `${maxBackups} backups are being taken from this node (maxBackups): wait`;
      target.finished(
        new HoldfastError('overloaded', text, { fields: limitFields('maxBackups', maxBackups) }),
      );
      return undefined;
    }
    const changedBytesAtStart = this.#registry.view.changedBytes;
    const chunks = this.#registry.snapshotChunks();
    const backup: Backup = {
      target,
      rights: this.#registry.view.rights,
      chunks,
      // Start the generator now: closing one that has not started would not release the snapshot.
      next: chunks.next(),
      credit: watchWindowBytes,
      changedBytesAtStart,
      moved: false,
      cancelTimer: () => undefined,
      state: 'idle',
    };
    this.#running.add(backup);
    this.#watchForStall(backup);
    target.started(origin);
    this.wake(backup);
    return backup;
  }

  /** Grants flow control credit for bytes that the client has read. */
  credit(backup: Backup, bytes: number): void {
    backup.credit = Math.min(backup.credit + bytes, this.#limits.watchWindowBytes);
    this.wake(backup);
  }

  /** Schedules the next chunk, if there is one and the client can take it. */
  wake(backup: Backup): void {
    if (backup.state !== 'idle' || !this.#maySend(backup)) return;
    backup.state = 'scheduled';
    // One chunk per event loop iteration, because encoding one takes a while.
    this.#environment.defer(() => this.#sendOne(backup));
  }

  /**
   * After entries were applied, ends the backups that are no longer authorized or exceed
   * `maxBackupGrowthBytes`.
   */
  applied(): void {
    const { maxBackupGrowthBytes } = this.#limits;
    for (const backup of this.#running) {
      if (!this.#isAllowed(backup)) continue;
      const grown = this.#registry.view.changedBytes - backup.changedBytesAtStart;
      if (grown <= maxBackupGrowthBytes) continue;
      const text =
        `the registry changed by ${grown} bytes before the backup was read, more than ` +
        `${maxBackupGrowthBytes} (maxBackupGrowthBytes): read faster, or from a quieter node`;
      this.#end(
        backup,
        new HoldfastError('overrun', text, {
          fields: limitFields('maxBackupGrowthBytes', maxBackupGrowthBytes),
        }),
      );
    }
  }

  /**
   * Ends the backups of clients that lost access without a permission change, for example because
   * their login expired.
   */
  reauthorize(): void {
    for (const backup of this.#running) {
      const denial = backup.target.denial();
      if (denial !== undefined) this.#end(backup, denial);
    }
  }

  /** Ends the backup and returns false if the client is no longer authorized. */
  #isAllowed(backup: Backup): boolean {
    const { rights } = this.#registry.view;
    if (backup.rights === rights) return true;
    backup.rights = rights;
    const denial = backup.target.denial();
    if (denial !== undefined) this.#end(backup, denial);
    return denial === undefined;
  }

  /** Releases a backup without notifying its client, as after a cancellation. Idempotent. */
  drop(backup: Backup): void {
    if (backup.state === 'ended') return;
    backup.state = 'ended';
    backup.cancelTimer();
    this.#running.delete(backup);
    backup.chunks.return?.();
  }

  #maySend({ next, credit, target }: Backup): boolean {
    return next.done === true || (credit > 0 && target.writable);
  }

  #sendOne(backup: Backup): void {
    if (backup.state === 'ended') return;
    backup.state = 'idle';
    const { next, target } = backup;
    if (next.done === true) {
      this.#end(backup, undefined);
      return;
    }
    if (!this.#maySend(backup) || !this.#isAllowed(backup)) return;
    backup.credit -= next.value.length;
    backup.moved = true;
    if (next.value.length > 0) target.chunk(next.value);
    this.#makeNext(backup);
    this.wake(backup);
  }

  #makeNext(backup: Backup): void {
    try {
      backup.next = backup.chunks.next();
    } catch (error) {
      const text = messageOf(error);
      this.#end(backup, new HoldfastError('overrun', text, { cause: error }));
    }
  }

  #watchForStall(backup: Backup): void {
    const { backupStallMs } = this.#limits;
    backup.cancelTimer = this.#environment.setTimer(backupStallMs, () => {
      if (backup.moved) {
        backup.moved = false;
        this.#watchForStall(backup);
        return;
      }
      const text = `the backup was not read for ${backupStallMs} ms (backupStallMs)`;
      this.#end(backup, new HoldfastError('overrun', `${text}: repeat it, and read faster`));
    });
  }

  #end(backup: Backup, error: HoldfastError | undefined): void {
    if (backup.state === 'ended') return;
    this.drop(backup);
    if (error === undefined) this.lastAt = this.#environment.date?.();
    backup.target.finished(error);
  }
}
