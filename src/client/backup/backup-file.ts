/** Writes and reads backup files. A file gets its final name only once it is complete. */
import { randomUUID } from 'node:crypto';
import { open, unlink, type FileHandle } from 'node:fs/promises';
import { dirname, resolve } from 'node:path';
import { HoldfastError, messageOf } from '../../base/index.ts';
import { rename } from '../../system/rename.ts';
import { syncHandle, syncNames } from '../../system/sync-names.ts';
import { unawaited } from '../../system/index.ts';
import type { ReadSnapshot, SnapshotSummary } from '../../registry/schema/index.ts';
import { knownOptions } from '../values/option-names.ts';
import { BackupDecoder, ETCD_SNAPSHOT_REMEDY, type BackupMetadata } from '../../protocol/index.ts';
import { checkPath } from '../../system/typed-path.ts';
import { withSource, type BackupSource } from './backup-source.ts';
import { backupTarget } from './backup-target.ts';
import type { SaveOptions } from '../api/backup.ts';

/**
 * A backup that was read completely and is valid. One of a machine in place of the registry has 0
 * for its revisions, keys and sessions.
 */
export interface BackupReport extends BackupMetadata, Omit<SnapshotSummary, 'time'> {
  /** Size of the backup in bytes, after gzip is unpacked. */
  readonly bytes: number;
}

/**
 * Writes a backup to a file and resolves to its size. The bytes first go to `FILE.part`, or with
 * `force` to a uniquely named file that ends in `.part`. That file is synced and then renamed, so
 * an interrupted save leaves no incomplete backup under the final name. A symbolic link is kept,
 * and its target is written. A pipe or device is written directly. Only the file's owner may read
 * it.
 *
 * @throws HoldfastError `invalid-argument` if the file or its `.part` file exists and `force` is
 * not set, or if it cannot be created. Also throws the errors of the backup itself, and those of
 * the file system.
 *
 * @example
 * await saveBackup(client.backup(), 'backups/monday.hfb');
 */
export async function saveBackup(
  backup: AsyncIterable<Uint8Array>,
  file: string,
  options: SaveOptions = {},
): Promise<number> {
  knownOptions('saveBackup', options);
  const { force = false, onProgress } = options;
  checkPath('the backup', file);
  const { path, kind, exists } = await backupTarget(file);
  if (kind === 'stream') return await writeTo(await openNew(path, 'w'), backup, onProgress);
  if (!force && exists) throw existing(file);
  // Saves with `force` may run concurrently, so each gets its own temporary file.
  const part = force ? `${path}.${randomUUID()}.part` : `${path}.part`;
  const bytes = await writePart(backup, part, onProgress);
  if (!force && (await backupTarget(file)).exists) throw existing(file);
  await rename(part, path);
  await syncNames(dirname(resolve(path)));
  return bytes;
}

function existing(file: string): HoldfastError {
  const text = `'${file}' exists already: choose another name, or replace it with force (--force)`;
  return new HoldfastError('invalid-argument', text);
}

async function writePart(
  backup: AsyncIterable<Uint8Array>,
  part: string,
  onProgress: SaveOptions['onProgress'],
): Promise<number> {
  const handle = await openNew(part, 'wx');
  try {
    return await writeTo(handle, backup, onProgress);
  } catch (error) {
    await unlink(part);
    throw error;
  }
}

async function openNew(path: string, flags: 'w' | 'wx'): Promise<FileHandle> {
  try {
    return await open(path, flags, 0o600);
  } catch (cause) {
    const isThere = (cause as NodeJS.ErrnoException).code === 'EEXIST';
    const text = isThere
      ? `'${path}' exists: another save is running, or one was interrupted; remove it`
      : `cannot write the backup '${path}': ${messageOf(cause)}`;
    throw new HoldfastError('invalid-argument', text, { cause });
  }
}

/** Writes the whole backup, syncs it if the target is a regular file, and closes the handle. */
async function writeTo(
  handle: FileHandle,
  backup: AsyncIterable<Uint8Array>,
  onProgress: SaveOptions['onProgress'],
): Promise<number> {
  let bytes = 0;
  try {
    for await (const chunk of backup) {
      await handle.writeFile(chunk);
      bytes += chunk.length;
      unawaited('`onProgress` of `saveBackup`', onProgress?.(bytes));
    }
    if ((await handle.stat()).isFile()) await syncHandle(handle);
    return bytes;
  } finally {
    await handle.close();
  }
}

/** A backup in memory, from which a node can start. */
export interface LoadedBackup {
  readonly report: BackupReport;
  readonly image: ReadSnapshot;
  /** Present if the state is opaque. `image` is then unused. */
  readonly machineVersion?: number;
}

interface EmptyImage extends ReadSnapshot {
  push(chunk: Uint8Array): void;
  finish(): SnapshotSummary;
}

/**
 * Reads a whole backup, and loads its snapshot into `image`, an empty in-memory state. An opaque
 * state goes to `takeOpaque`, and is rejected without it.
 * @throws HoldfastError `corrupt-data` or `wrong-version`; MalformedBytesError
 */
export async function loadBackup(
  chunks: AsyncIterable<Uint8Array>,
  image: EmptyImage,
  takeOpaque?: (chunk: Uint8Array) => void,
): Promise<LoadedBackup> {
  const decoder = new BackupDecoder((chunk) => image.push(chunk), takeOpaque);
  let bytes = 0;
  for await (const chunk of chunks) {
    decoder.push(chunk);
    bytes += chunk.length;
  }
  const metadata = decoder.finish();
  const { machineVersion } = decoder;
  if (machineVersion !== undefined) {
    const counts = { compactRevision: 0, keys: 0, sessions: 0 };
    return { report: { ...metadata, ...counts, bytes }, image, machineVersion };
  }
  const summary = image.finish();
  checkAgreement(metadata, summary);
  const { time: _time, ...counts } = summary;
  return { report: { ...metadata, ...counts, bytes }, image };
}

/**
 * Reads a whole backup, plain or in gzip, checks it, and returns a summary of its contents.
 * @throws HoldfastError `corrupt-data` when the file is damaged or incomplete, with the position,
 * or is not a backup; `wrong-version`; `too-large` when gzip unpacks to more than half of the
 * memory; `invalid-argument` when the file cannot be read, or is a snapshot of etcd.
 */
export async function inspectBackup(source: BackupSource): Promise<BackupReport> {
  return (await checkBackup(source, 'any')).report;
}

/** `inspectBackup` for callers that treat an opaque state differently, or accept none. */
export async function checkBackup(
  source: BackupSource,
  accepted: 'any' | 'registry',
): Promise<LoadedBackup> {
  const takeOpaque = accepted === 'any' ? (): void => undefined : undefined;
  // Loaded on demand: nothing else in a client needs the state machine.
  const { SnapshotImage } = await import('../../registry/index.ts');
  return await withSource(source, async ({ isOfEtcd, bytes }) => {
    if (isOfEtcd) throw new HoldfastError('invalid-argument', ETCD_SNAPSHOT_REMEDY);
    return await loadBackup(bytes, new SnapshotImage(), takeOpaque);
  });
}

function checkAgreement(metadata: BackupMetadata, summary: SnapshotSummary): void {
  if (metadata.revision === summary.revision && metadata.clusterTime === summary.time) return;
  const text =
    `damaged backup: its header has revision ${metadata.revision} at ${metadata.clusterTime}, ` +
    `its contents are revision ${summary.revision} at ${summary.time}; use another backup`;
  throw new HoldfastError('corrupt-data', text);
}
