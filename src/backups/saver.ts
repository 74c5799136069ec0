/** Saves a node's state when it has changed, and thins the older backups out. */
import { HoldfastError, type BackupStatus } from '../base/index.ts';
import type { RaftNode } from '../node/index.ts';
import { BackupDecoder } from '../protocol/index.ts';
import type { RegistryStateMachine } from '../registry/index.ts';
import type { LogPosition } from '../replica/index.ts';
import { backupName, outdated, type BackupFile } from './catalog.ts';
import { dateOf, sleep, type BackupContext } from './context.ts';
import { DEFAULT_EVERY_MS, isDue } from './schedule.ts';
import { STALL_MS } from './timed-storage.ts';
import { upload, uploadYielded, type WholeState } from './upload.ts';
import type { Urgency } from './urgency.ts';

/** A node with its state. Both are read at each use, since a reinstall replaces them. */
export interface BackupSource {
  readonly node: Pick<RaftNode, 'id' | 'status' | 'appliedIndex' | 'readBarrier' | 'autopilot'>;
  readonly registry: RegistryStateMachine;
}

/** Returns the end of what the node knows to be committed. */
export function logOf({ node }: BackupSource): LogPosition {
  const { clusterId, lastTerm: term = 0, commitIndex } = node.status();
  return { clusterId, term, index: Math.max(commitIndex, node.appliedIndex) };
}

const CHECK_MS = 1_000;
const APPLY_POLL_MS = 10;
/** Thinning reads a backup, so it waits for this many files. */
const THIN_FROM = 10;

export class Saver {
  readonly #context: BackupContext;
  readonly #source: BackupSource;
  /** The newest backup in the storage. */
  #last: BackupFile | undefined;
  readonly #epoch: () => number | undefined;
  #makesRoomAtMs = -Infinity;
  #savedRightsAt = 0;
  #attempt: { begunAtMs: number; tookMs: number; wasUrgent: boolean } | undefined;
  /** Infinity until there is a new backup. */
  #thinsAtMs = Infinity;
  /** The date since which the state has changes that no backup has. */
  #unsavedSince: number | undefined;

  /** @param epoch returns this cluster's; undefined while it is not known to own the storage */
  constructor(context: BackupContext, source: BackupSource, epoch: () => number | undefined) {
    this.#context = context;
    this.#source = source;
    this.#epoch = epoch;
  }

  /** The revision of the last change of users or permissions. */
  get #rightsAt(): number {
    return this.#source.registry.view.rights.records.at;
  }

  status(): Pick<BackupStatus, 'savedAt' | 'lagMs'> {
    const now = dateOf(this.#context);
    const lagMs = Math.max(0, now - (this.#unsavedSince ?? now));
    return { savedAt: this.#last?.savedAt ?? 0, lagMs };
  }

  /** Takes note of the newest backup that a look has found. */
  found(newest: BackupFile | undefined): void {
    this.#last = newest;
  }

  async keepSaving(urgency: Urgency, signal: AbortSignal): Promise<never> {
    const { environment, everyMs = DEFAULT_EVERY_MS, attempt, report } = this.#context;
    for (;;) {
      if (environment.now() >= this.#thinsAtMs && !urgency.isUrgent) {
        const thin = (): Promise<void> => this.#thin(THIN_FROM, this.#epoch(), signal, urgency);
        const isThinned = await attempt('thin', signal, thin);
        this.#thinsAtMs = isThinned ? Infinity : environment.now() + everyMs;
      }
      await urgency.pause(Math.min(CHECK_MS, everyMs), signal);
      const epoch = this.#epoch();
      const { isUrgent } = urgency;
      const isSaved = this.#last?.index === this.#source.node.appliedIndex;
      this.#unsavedSince = isSaved ? undefined : (this.#unsavedSince ?? dateOf(this.#context));
      // An upload whose response was lost is no longer a problem.
      if (isSaved) report('save', undefined);
      if (isSaved || epoch === undefined || !this.#isDue(epoch, isUrgent)) continue;
      const begunAtMs = environment.now();
      // A kill may come before the final backup, or the next leader's first one.
      const untilGivenUp = isUrgent ? this.#context.closed : signal;
      const isDone = await attempt('save', signal, () => this.save(epoch, false, untilGivenUp));
      this.#attempt = { begunAtMs, tookMs: environment.now() - begunAtMs, wasUrgent: isUrgent };
      if (isDone) this.#thinsAtMs = -Infinity;
    }
  }

  #isDue(epoch: number, isUrgent: boolean): boolean {
    const { environment, everyMs } = this.#context;
    const last = this.#last?.epoch === epoch ? this.#last : undefined;
    const attempt = this.#attempt;
    return isDue({
      everyMs,
      stateBytes: this.#source.registry.liveSnapshotBytes,
      isUrgent,
      haveUsersChanged: this.#rightsAt !== this.#savedRightsAt,
      last: last && { bytes: last.bytes, ageMs: dateOf(this.#context) - last.savedAt },
      attempt: attempt && { ...attempt, ageMs: environment.now() - attempt.begunAtMs },
    });
  }

  save(epoch: number, isFinal: boolean, signal: AbortSignal): Promise<void> {
    const { environment, storage } = this.#context;
    return this.#withState(signal, async (state) => {
      const { registry, index } = state;
      if (registry.isSuspect && !isFinal) {
        throw new HoldfastError('wrong-version', 'a state machine has diverged on the leader');
      }
      const savedAt = dateOf(this.#context);
      const rightsAt = this.#rightsAt;
      const file = { savedAt, epoch, term: logOf(this.#source).term, index, isFinal };
      const name = backupName(file);
      await this.#orMakeRoom(upload(this.#context, name, state, signal), epoch, signal);
      this.#last = { ...file, name, bytes: 0 };
      this.#savedRightsAt = rightsAt;
      this.#unsavedSince = index === this.#source.node.appliedIndex ? undefined : savedAt;
      environment.log('info', `saved the backup ${name} in ${storage.address}`);
    });
  }

  /** See `uploadYielded`. */
  saveYielded(signal: AbortSignal): Promise<string> {
    return uploadYielded(this.#context, (use) => this.#withState(signal, use), signal);
  }

  /** Calls `use` at a moment between two commands. */
  async #withState<T>(signal: AbortSignal, use: (state: WholeState) => Promise<T>): Promise<T> {
    const { node, registry } = this.#source;
    while (!registry.view.isWhole) await sleep(this.#context, APPLY_POLL_MS, signal);
    const { clusterId } = node.status();
    return await use({ registry, clusterId, node: node.id, index: node.appliedIndex });
  }

  /** A write that the storage rejects may fit once the outdated files are gone. */
  #orMakeRoom<T>(writing: Promise<T>, epoch: number, signal: AbortSignal): Promise<T> {
    return writing.catch((error: unknown) => {
      const { environment, everyMs = DEFAULT_EVERY_MS } = this.#context;
      if (error instanceof HoldfastError || environment.now() < this.#makesRoomAtMs) throw error;
      this.#makesRoomAtMs = environment.now() + everyMs;
      this.#thin(1, epoch, signal).catch(() => undefined);
      throw error;
    });
  }

  /** Deletes only after it has read the newest backup whole, so that a good one always stays. */
  async #thin(
    from: number,
    epoch: number | undefined,
    signal: AbortSignal,
    urgency?: Urgency,
  ): Promise<void> {
    const { storage } = this.#context;
    const catalog = await storage.catalog(signal);
    const names = outdated(catalog);
    if (names.length < from || catalog.owners[0] !== epoch) return;
    const decoder = new BackupDecoder(() => undefined);
    await storage.read(catalog.backups[0]!.name, (chunk) => decoder.push(chunk), signal, STALL_MS);
    decoder.finish();
    for (const name of names) {
      if (urgency?.isUrgent !== true) await storage.delete(name, signal);
    }
  }
}
