/** Automatic backups for the command snapshot. Only `revertTo` writes to a storage. */
import { stat } from 'node:fs/promises';
import { catalogOf, type BackupStorage, type Catalog } from '../backups/index.ts';
import { HoldfastError, messageOf, NewerFormatError, oneLine } from '../base/index.ts';
import { inspectBackup, type BackupReport, type BackupSource } from '../client/index.ts';
import { checkBackupOptions } from '../embed/backup-options.ts';
import { revertBackups, storageAt } from '../embed/open-backups.ts';

const STALL_MS = 30_000;

export async function catalogAt(address: string): Promise<Catalog> {
  checkBackupOptions({ backups: address });
  const storage = await storageAt(address);
  const files = await storage.list(AbortSignal.timeout(STALL_MS)).catch((cause: unknown) => {
    const text = `cannot list the backups in ${storage.address}: ${messageOf(cause)}`;
    throw new HoldfastError('invalid-argument', text, { cause });
  });
  return catalogOf(files);
}

/** Makes this file the newest backup. Resolves to its report, and the copy of the former one. */
export async function revertTo(
  address: string,
  name: string,
): Promise<{ readonly report: BackupReport; readonly former: string | undefined }> {
  const { backups, yielded } = await catalogAt(address);
  const storage = await storageAt(address);
  if (![...backups, ...yielded].some((file) => file.name === name)) {
    const remedy = '"holdfast snapshot list" shows their names';
    throw new HoldfastError('invalid-argument', `${storage.address} has no such backup: ${remedy}`);
  }
  const report = await inspectBackup(read(storage, name));
  const former = await revertBackups(storage, { ...report, name }, (line) =>
    process.stderr.write(`${line}\n`),
  );
  return { report, former };
}

/** Resolves a file, ADDRESS/NAME, or ADDRESS: its newest good backup, with the check's report. */
export async function findBackup(given: string): Promise<[BackupSource, BackupReport?]> {
  const [, folder, file] = /^(s3:\/\/.+)\/([^/]+\.(?:hfb|gz))$/.exec(given) ?? [];
  if (folder && file) return [read(await storageAt(folder), file)];
  const isDirectory = (await stat(given).catch(() => undefined))?.isDirectory();
  if (!isDirectory && !given.startsWith('s3://')) return [given];
  const storage = await storageAt(given);
  const { backups } = await catalogAt(given);
  for (const { name } of backups) {
    try {
      const report = await inspectBackup(read(storage, name));
      process.stderr.write(`using ${storage.address}/${name}\n`);
      return [read(storage, name), report];
    } catch (error) {
      const { code, cause, message } = error as HoldfastError;
      if (code !== 'corrupt-data' || cause instanceof NewerFormatError) throw error;
      process.stderr.write(`warning: ${name} is damaged, and skipped: ${oneLine(message)}\n`);
    }
  }
  const text = `${storage.address} has no good automatic backup: name a file, or another address`;
  throw new HoldfastError(backups.length > 0 ? 'corrupt-data' : 'invalid-argument', text);
}

async function* read(storage: BackupStorage, name: string): AsyncGenerator<Uint8Array> {
  const stalled = new AbortController();
  const timer = setTimeout(() => stalled.abort(), STALL_MS).unref();
  for await (const chunk of storage.read(name, stalled.signal)) {
    timer.refresh();
    yield chunk;
  }
}
