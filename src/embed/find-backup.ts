/** Finds the backup that a person names: a file, a name, an address, or ADDRESS/NAME. */
import { stat } from 'node:fs/promises';
import type { BackupStorage, Catalog } from '../backups/index.ts';
import { HoldfastError, messageOf, NewerFormatError, oneLine } from '../base/index.ts';
import { loadBackup } from '../client/backup/backup-file.ts';
import { withSource } from '../client/backup/backup-source.ts';
import { inspectBackup, type BackupReport, type BackupSource } from '../client/index.ts';
import { ETCD_SNAPSHOT_REMEDY } from '../protocol/index.ts';
import { SnapshotImage } from '../server/index.ts';
import { checkBackupOptions } from './setup/backup-options.ts';
import { onDemand } from './on-demand.ts';
import { storageAt } from './open-backups.ts';

const STALL_MS = 30_000;
const STORED_NAME = /^(?:(.+)[/\\])?((?:\d{8}T\d{6}Z|yielded)-[\w-]+\.hfb\.gz)$/s;
const IN_BUCKET = /^(s3:\/\/.+)\/([^/]+\.(?:hfb|gz))$/;

export interface FoundBackup {
  /** Opens it anew at each call. */
  readonly open: () => BackupSource;
  /** Where it is, if it has the name of an automatic backup, or is in a bucket. */
  readonly stored?: { readonly address: string; readonly name: string };
  /** Present if the search has checked it. */
  readonly report?: BackupReport;
}

export interface BackupSearch {
  /** The address at which a name is looked up, unless there is such a file. */
  readonly address: string | undefined;
  readonly log: (level: 'info' | 'warn', line: string) => void;
}

/** An address stands for its newest backup that passes the checks. */
export async function findBackup(given: string, search: BackupSearch): Promise<FoundBackup> {
  const stats = await stat(given).catch(() => undefined);
  const [, folder, name] = IN_BUCKET.exec(given) ?? STORED_NAME.exec(given) ?? [];
  if (name === undefined) {
    const isAddress = stats?.isDirectory() === true || given.startsWith('s3://');
    return isAddress ? await newestAt(given, search) : { open: () => given };
  }
  const address = folder ?? search.address;
  const stored = address === undefined ? {} : { stored: { address, name } };
  if (stats !== undefined || address === undefined) return { open: () => given, ...stored };
  const storage = await storageAt(address);
  return { open: () => readStored(storage, name), ...stored };
}

async function newestAt(address: string, { log }: BackupSearch): Promise<FoundBackup> {
  const storage = await storageAt(address);
  const { backups } = await catalogAt(address);
  for (const { name } of backups) {
    const open = (): BackupSource => readStored(storage, name);
    try {
      const report = await inspectBackup(open());
      log('info', `using ${storage.address}/${name}`);
      return { open, stored: { address, name }, report };
    } catch (error) {
      const { code, cause, message } = error as HoldfastError;
      if (code !== 'corrupt-data' || cause instanceof NewerFormatError) throw error;
      log('warn', `${name} is damaged, and skipped: ${oneLine(message)}`);
    }
  }
  const text = `${storage.address} has no good automatic backup: name a file, or another address`;
  throw new HoldfastError(backups.length > 0 ? 'corrupt-data' : 'invalid-argument', text);
}

export async function catalogAt(address: string): Promise<Catalog> {
  checkBackupOptions({ backups: address });
  const storage = await storageAt(address);
  const files = await storage.list(AbortSignal.timeout(STALL_MS)).catch((cause: unknown) => {
    const text = `cannot list the backups in ${storage.address}: ${messageOf(cause)}`;
    throw new HoldfastError('invalid-argument', text, { cause });
  });
  return (await onDemand.backups()).catalogOf(files);
}

export async function* readStored(
  storage: BackupStorage,
  name: string,
): AsyncGenerator<Uint8Array> {
  const stalled = new AbortController();
  const timer = setTimeout(() => stalled.abort(), STALL_MS).unref();
  for await (const chunk of storage.read(name, stalled.signal)) {
    timer.refresh();
    yield chunk;
  }
}

/** Opens the backup that the option `restore` names. */
export async function sourceOfRestore(
  given: string,
  environment: Pick<BackupSearch, 'log'>,
): Promise<BackupSource> {
  const log: BackupSearch['log'] = (level, line) => environment.log(level, line);
  return (await findBackup(given, { address: undefined, log })).open();
}

/** Reads a whole backup into memory. */
export async function imageOf(backup: FoundBackup): Promise<SnapshotImage> {
  const image = new SnapshotImage();
  await withSource(backup.open(), async ({ isOfEtcd, bytes }) => {
    if (isOfEtcd) throw new HoldfastError('invalid-argument', ETCD_SNAPSHOT_REMEDY);
    await loadBackup(bytes, image);
  });
  return image;
}
