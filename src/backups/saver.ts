/** The leader's side: keeps the storage owned, and saves the state when it has changed. */
import { HoldfastError, KIB, MIB, replaces, type BackupStatus } from '../base/index.ts';
import type { RaftNode } from '../node/index.ts';
import { BackupDecoder, encodeBackup } from '../protocol/index.ts';
import type { RegistryStateMachine } from '../registry/index.ts';
import { backupName, outdated, type BackupFile } from './catalog.ts';
import { dateOf, sleep, type BackupContext } from './context.ts';
import { HEARTBEAT_MS, SILENT_MS, type Survey } from './ownership.ts';
import { STALL_MS } from './timed-storage.ts';

/** A node with its state. Both are read at each use, since a reinstall replaces them. */
export interface BackupSource {
  readonly node: Pick<RaftNode, 'id' | 'status' | 'appliedIndex'>;
  readonly registry: RegistryStateMachine;
}

const CHECK_MS = 1_000;
const APPLY_POLL_MS = 10;
/** A process that was blocked reads its waiting messages within this time. */
const NEWS_MS = 50;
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
  /** This cluster's epoch; undefined while it is not known to own the storage. */
  #epoch: number | undefined;
  readonly #sinceMs: number;
  #makesRoomAtMs = -Infinity;
  #otherCluster = '';
  #savedRightsAt = 0;
  /** The date since which the state has changes that no backup has. */
  #unsavedSince: number | undefined;

  constructor(context: BackupContext, source: BackupSource) {
    this.#context = context;
    this.#source = source;
    this.#sinceMs = context.environment.now();
  }

  /** The revision of the last change of users or permissions. */
  get #rightsAt(): number {
    return this.#source.registry.view.rights.records.at;
  }

  status(): Omit<BackupStatus, 'address' | 'problem'> {
    const now = dateOf(this.#context);
    const lagMs = Math.max(0, now - (this.#unsavedSince ?? now));
    return { savedAt: this.#last?.savedAt ?? 0, lagMs, otherCluster: this.#otherCluster };
  }

  /** Works until the signal aborts. Heartbeats do not wait for an upload. */
  run(signal: AbortSignal): void {
    Promise.all([this.#keepOwning(signal), this.#keepSaving(signal)]).catch(() => undefined);
  }

  /** Saves all entries up to the present end of the log. The node must accept no more writes. */
  async saveLast(isFinal: boolean, signal: AbortSignal): Promise<void> {
    const { node } = this.#source;
    const { lastIndex, role, term } = node.status();
    const index = role === 'stopped' ? node.appliedIndex : lastIndex;
    while (node.appliedIndex < index) await sleep(this.#context, APPLY_POLL_MS, signal);
    if (await this.#own(signal, true)) await this.#save(isFinal, signal);
    // If this process was blocked, another leader may have undone the seal.
    await sleep(this.#context, NEWS_MS, signal);
    if (node.status().term !== term)
      throw new HoldfastError('not-leader', 'the leader has changed');
  }

  /** Saves what a node without a leader has applied, if no backup has that. */
  async rescue(survey: Survey, signal: AbortSignal): Promise<void> {
    const { node } = this.#source;
    const isOwn = this.#context.ownership.isOwn(survey, node.status().clusterId);
    const hasMore = node.appliedIndex > (survey.backups[0]?.index ?? 0);
    this.#epoch = survey.epoch;
    if (isOwn && survey.state === 'living' && hasMore) await this.#save(false, signal);
  }

  async #keepOwning(signal: AbortSignal): Promise<never> {
    for (;;) {
      const isOwned = await this.#context.attempt('access', signal, () => this.#own(signal));
      await sleep(this.#context, isOwned ? HEARTBEAT_MS : 2 * CHECK_MS, signal);
    }
  }

  /** Resolves to false, and does nothing, if it must wait, or the last backup exists already. */
  async #own(signal: AbortSignal, isLast = false): Promise<boolean> {
    const { ownership, storage } = this.#context;
    const { clusterId } = this.#source.node.status();
    this.#epoch = undefined;
    const survey = await ownership.survey(clusterId, signal);
    const [{ appliedIndex }, [newest]] = [this.#source.node, survey.backups];
    // The response to an earlier attempt may have been lost, and the next cluster may have begun.
    if (isLast && ownership.hasEnded(survey, clusterId, appliedIndex)) return false;
    // A new epoch would rank the state of a deposed leader above the final backup.
    const isStopped = survey.state === 'stopped' && ownership.isOwn(survey, clusterId);
    if (isStopped && newest!.index > appliedIndex)
      throw new HoldfastError('not-leader', 'the final backup has writes that this node lacks');
    this.#otherCluster = '';
    if (ownership.mayOwn(survey, clusterId)) {
      this.#last = survey.backups[0];
      const isOwn = ownership.isOwn(survey, clusterId);
      const holding = ownership.hold(survey, clusterId, signal);
      this.#epoch = await (isOwn ? this.#orMakeRoom(holding, survey.epoch, signal) : holding);
      return true;
    }
    // After a person's restore, the former owner has to fall silent first.
    const isEarly = this.#context.environment.now() - this.#sinceMs < SILENT_MS + HEARTBEAT_MS;
    if (isEarly && !isLast && replaces(clusterId, survey.owner?.clusterId ?? '')) return false;
    const other = `another cluster, last seen on ${survey.owner?.host}`;
    this.#otherCluster = `${storage.address} belongs to ${other}`;
    const harm = 'the two share neither data nor locks, and this one saves no backups';
    const remedy = 'See "Two clusters" in docs/operators/how-to/backup.md';
    throw new HoldfastError('wrong-cluster', `it belongs to ${other}: ${harm}. ${remedy}`);
  }

  async #keepSaving(signal: AbortSignal): Promise<never> {
    const { environment, everyMs, attempt } = this.#context;
    for (let notBeforeMs = -Infinity, thinAtMs = Infinity; ;) {
      if (environment.now() >= thinAtMs) {
        const isThinned = await attempt('thin', signal, () =>
          this.#thin(THIN_FROM, this.#epoch, signal),
        );
        thinAtMs = isThinned ? Infinity : environment.now() + everyMs;
      }
      await sleep(this.#context, Math.min(CHECK_MS, everyMs), signal);
      const [last, epoch, now] = [this.#last, this.#epoch, dateOf(this.#context)];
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
      const isDone = await attempt('save', signal, () => this.#save(false, signal));
      const shareMs = Math.min((environment.now() - begunAtMs) / MAX_SHARE, MAX_PAUSE_MS);
      const bySizeMs = this.#source.registry.snapshotBytes / MAX_BYTES_PER_MS;
      // A slow storage must not space out the backups of a small state.
      const restMs = Math.min(shareMs, 4 * bySizeMs);
      notBeforeMs = begunAtMs + Math.max(restMs, Math.min(everyMs, HEARTBEAT_MS));
      if (isDone) thinAtMs = -Infinity;
    }
  }

  async #save(isFinal: boolean, signal: AbortSignal): Promise<void> {
    const { environment, storage, clusterName, maxGrowthBytes } = this.#context;
    const [{ node, registry }, epoch] = [this.#source, this.#epoch!];
    while (!registry.view.isWhole) await sleep(this.#context, APPLY_POLL_MS, signal);
    if (registry.isSuspect && !isFinal) {
      throw new HoldfastError('wrong-version', 'a state machine has diverged on the leader');
    }
    const { clusterId, lastTerm: term = 0 } = node.status();
    const { revision, time, changedBytes } = registry.view;
    const [index, savedAt, rightsAt] = [node.appliedIndex, dateOf(this.#context), this.#rightsAt];
    const file = { savedAt, epoch, term, index, isFinal };
    const name = backupName(file);
    const snapshot = registry.snapshotChunks();
    // Closing a generator that has not started would not release the snapshot.
    let next = snapshot.next();
    async function* chunks(): AsyncGenerator<Uint8Array> {
      for (; next.done !== true; next = snapshot.next()) {
        yield next.value;
        await new Promise<void>((resolve) => environment.defer(resolve));
        if (registry.view.changedBytes - changedBytes <= maxGrowthBytes) continue;
        throw new HoldfastError(
          'overrun',
          'the state has changed by maxBackupGrowthBytes meanwhile',
        );
      }
    }
    const origin = { clusterName, clusterId, node: node.id, revision, index, time, savedAt };
    const stallMs = registry.snapshotBytes < MIB ? undefined : STALL_MS;
    try {
      const writing = storage.write(name, encodeBackup(origin, chunks()), signal, stallMs);
      await this.#orMakeRoom(writing, epoch, signal);
    } finally {
      snapshot.return?.();
    }
    this.#last = { ...file, name, bytes: 0 };
    this.#savedRightsAt = rightsAt;
    this.#unsavedSince = index === node.appliedIndex ? undefined : savedAt;
    environment.log('info', `saved the backup ${name} in ${storage.address}`);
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
