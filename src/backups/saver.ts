/** Saves a node's state when it has changed, and thins the older backups out. */
import { HoldfastError, KIB, type BackupStatus } from '../base/index.ts';
import type { RaftNode } from '../node/index.ts';
import { BackupDecoder } from '../protocol/index.ts';
import type { RegistryStateMachine } from '../registry/index.ts';
import type { LogPosition } from '../replica/index.ts';
import { backupName, outdated, type BackupFile } from './catalog.ts';
import { dateOf, sleep, type BackupContext } from './context.ts';
import { HEARTBEAT_MS } from './heartbeat.ts';
import { STALL_MS } from './timed-storage.ts';
import { upload, uploadYielded, type WholeState } from './upload.ts';

/** A node with its state. Both are read at each use, since a reinstall replaces them. */
export interface BackupSource {
  readonly node: Pick<RaftNode, 'id' | 'status' | 'appliedIndex' | 'readBarrier'>;
  readonly registry: RegistryStateMachine;
}

/** Returns the end of what the node knows to be committed. */
export function logOf({ node }: BackupSource): LogPosition {
  const { clusterId, lastTerm: term = 0, commitIndex } = node.status();
  return { clusterId, term, index: Math.max(commitIndex, node.appliedIndex) };
}

const CHECK_MS = 1_000;
const APPLY_POLL_MS = 10;
/** Backups take at most this share of the time, and this much of the network on average. */
const [MAX_SHARE, MAX_BYTES_PER_MS] = [1 / 20, KIB];
const MAX_PAUSE_MS = 3_600_000;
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

  async keepSaving(signal: AbortSignal): Promise<never> {
    const { environment, everyMs, attempt } = this.#context;
    for (let notBeforeMs = -Infinity, thinAtMs = Infinity; ;) {
      if (environment.now() >= thinAtMs) {
        const isThinned = await attempt('thin', signal, () =>
          this.#thin(THIN_FROM, this.#epoch(), signal),
        );
        thinAtMs = isThinned ? Infinity : environment.now() + everyMs;
      }
      await sleep(this.#context, Math.min(CHECK_MS, everyMs), signal);
      const [last, epoch, now] = [this.#last, this.#epoch(), dateOf(this.#context)];
      const isSaved = last?.index === this.#source.node.appliedIndex;
      this.#unsavedSince = isSaved ? undefined : (this.#unsavedSince ?? now);
      // An upload whose response was lost is no longer a problem.
      if (isSaved) await attempt('save', signal, () => Promise.resolve());
      if (isSaved || epoch === undefined || environment.now() < notBeforeMs) continue;
      const pauseMs = Math.max(everyMs, (last?.bytes ?? 0) / MAX_BYTES_PER_MS);
      const isEarly = last?.epoch === epoch && now >= last.savedAt && now < last.savedAt + pauseMs;
      // A restore must not let a removed user in again.
      if (isEarly && this.#rightsAt === this.#savedRightsAt) continue;
      const begunAtMs = environment.now();
      const isDone = await attempt('save', signal, () => this.save(epoch, false, signal));
      const shareMs = Math.min((environment.now() - begunAtMs) / MAX_SHARE, MAX_PAUSE_MS);
      const bySizeMs = this.#source.registry.snapshotBytes / MAX_BYTES_PER_MS;
      // A slow storage must not space out the backups of a small state.
      const restMs = Math.min(shareMs, 4 * bySizeMs);
      notBeforeMs = begunAtMs + Math.max(restMs, Math.min(everyMs, HEARTBEAT_MS));
      if (isDone) thinAtMs = -Infinity;
    }
  }

  save(epoch: number, isFinal: boolean, signal: AbortSignal): Promise<void> {
    const { environment, storage } = this.#context;
    return this.#withState(signal, async (state) => {
      const { registry, index } = state;
      if (registry.isSuspect && !isFinal) {
        throw new HoldfastError('wrong-version', 'a state machine has diverged on the leader');
      }
      const [savedAt, rightsAt] = [dateOf(this.#context), this.#rightsAt];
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
      const { environment, everyMs } = this.#context;
      if (error instanceof HoldfastError || environment.now() < this.#makesRoomAtMs) throw error;
      this.#makesRoomAtMs = environment.now() + everyMs;
      this.#thin(1, epoch, signal).catch(() => undefined);
      throw error;
    });
  }

  /** Deletes only after it has read the newest backup whole, so that a good one always stays. */
  async #thin(from: number, epoch: number | undefined, signal: AbortSignal): Promise<void> {
    const { storage } = this.#context;
    const catalog = await storage.catalog(signal);
    const names = outdated(catalog);
    if (names.length < from || catalog.owners[0] !== epoch) return;
    const decoder = new BackupDecoder(() => undefined);
    await storage.read(catalog.backups[0]!.name, (chunk) => decoder.push(chunk), signal, STALL_MS);
    decoder.finish();
    for (const name of names) await storage.delete(name, signal);
  }
}
