/** Streams a state into a file of the storage. */
import { HoldfastError, messageOf, MIB, yieldedText } from '../base/index.ts';
import type { NodeId } from '../node/index.ts';
import { encodeBackup } from '../protocol/index.ts';
import type { RegistryStateMachine } from '../registry/index.ts';
import { yieldedName, yieldedOf } from './catalog.ts';
import { dateOf, type BackupContext } from './context.ts';
import { newestOwner, type Look } from './standing.ts';
import { STALL_MS } from './timed-storage.ts';

/** The longer an iteration of the event loop takes, the more chunks are made in each. */
const WORK_SHARE = 0.1;
const MAX_WORK_MS = 50;

/** A state that is whole, and the index of its last entry. */
export interface WholeState {
  readonly registry: RegistryStateMachine;
  readonly clusterId: string;
  readonly node: NodeId;
  readonly index: number;
}

/** Takes its snapshot before it returns. */
export async function upload(
  context: BackupContext,
  name: string,
  { registry, ...position }: WholeState,
  signal: AbortSignal,
): Promise<void> {
  const { environment, storage, clusterName, maxGrowthBytes } = context;
  const { revision, time: clusterTime, changedBytes } = registry.view;
  const snapshot = registry.liveSnapshot();
  // Closing a generator that has not started would not release the snapshot.
  let next = snapshot.next();
  async function* chunks(): AsyncGenerator<Uint8Array> {
    let worksUntilMs = -Infinity;
    for (; next.done !== true; next = snapshot.next()) {
      yield next.value;
      const pausedAtMs = environment.now();
      if (pausedAtMs >= worksUntilMs) {
        await new Promise<void>((resolve) => environment.defer(resolve));
        const nowMs = environment.now();
        worksUntilMs = nowMs + Math.min(WORK_SHARE * (nowMs - pausedAtMs), MAX_WORK_MS);
      }
      if (registry.view.changedBytes - changedBytes <= maxGrowthBytes) continue;
      throw new HoldfastError('overrun', 'the state has changed by maxBackupGrowthBytes meanwhile');
    }
  }
  const origin = { clusterName, ...position, revision, clusterTime, savedAt: dateOf(context) };
  const stallMs = registry.liveSnapshotBytes < MIB ? undefined : STALL_MS;
  try {
    await storage.write(name, encodeBackup(origin, chunks()), signal, stallMs);
  } finally {
    snapshot.return?.();
  }
}

/**
 * Saves the state of a cluster that has lost the storage, unless another member has. Thinning
 * leaves that file alone. Resolves to its name.
 */
export async function uploadYielded(
  context: BackupContext,
  withState: <T>(use: (state: WholeState) => Promise<T>) => Promise<T>,
  signal: AbortSignal,
): Promise<string> {
  const { storage, environment } = context;
  const catalog = await storage.catalog(signal);
  return await withState(async (state) => {
    const { clusterId, index } = state;
    const found = yieldedOf(catalog, clusterId).find((one) => one.index >= index);
    if (found !== undefined) return found.name;
    const name = yieldedName(catalog.owners[0] ?? 0, clusterId, index);
    await upload(context, name, state, signal);
    environment.log('error', yieldedText(`${storage.address}/${name}`));
    return name;
  });
}

/**
 * Keeps the newest backup from thinning if the owner has not begun with it, as after a person's
 * restore. A failure is only logged, since a damaged file may be the reason for that restore.
 */
export async function keepReplaced(
  { storage, environment }: BackupContext,
  look: Look,
  signal: AbortSignal,
): Promise<void> {
  const owner = look.records[0]!;
  const former = newestOwner(look);
  if (former === undefined || former.clusterId === owner.clusterId || owner.parent !== '') return;
  const { name, index } = look.backups[0]!;
  if (yieldedOf(look, former.clusterId).some((one) => one.index >= index)) return;
  const kept = yieldedName(owner.epoch, former.clusterId, index);
  const fact = `this cluster replaces the one that has saved ${name} in ${storage.address}`;
  try {
    await storage.copy(name, kept, signal);
    environment.log('warn', `${fact}. That state is kept as ${kept}, until you delete it`);
  } catch (error) {
    signal.throwIfAborted();
    const remedy = 'Copy it elsewhere if you need it, since old backups are deleted';
    environment.log('error', `${fact}, and cannot keep that file: ${messageOf(error)}. ${remedy}`);
  }
}
