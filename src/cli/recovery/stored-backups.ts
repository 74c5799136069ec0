/** The backups that commands take. Only `revertTo` writes to a storage. */
import { createReadStream } from 'node:fs';
import { open } from 'node:fs/promises';
import { dirname } from 'node:path';
import { pipeline } from 'node:stream';
import { createGzip } from 'node:zlib';
import { HoldfastError } from '../../base/index.ts';
import { checkBackup } from '../../client/backup/backup-file.ts';
import type { BackupReport } from '../../client/index.ts';
import { catalogAt, findBackup, readStored, type FoundBackup } from '../../embed/find-backup.ts';
import { revertBackups, storageAt } from '../../embed/open-backups.ts';
import { archiveOf, HEAD_BYTES, headOf } from '../../protocol/index.ts';
import { usageError } from '../exit.ts';
import { expandedPath } from '../paths.ts';
import { isStandard } from '../streams/standard-streams.ts';

/** The backup to revert to, as its storage keeps it. */
interface RevertSource {
  readonly address: string;
  readonly name: string | undefined;
  readonly read: () => AsyncIterable<Uint8Array>;
}

function defaultAddress(): string | undefined {
  const address = process.env['HOLDFAST_BACKUPS']?.trim();
  return address ? expandedPath('the address', address) : undefined;
}

export function addressOf(given: string | undefined): string {
  const address = given ? expandedPath('the address', given) : defaultAddress();
  if (address === undefined)
    throw usageError('give the address of the backups, or set HOLDFAST_BACKUPS');
  return address;
}

/** Like `findBackup`, but "-" is the standard input. */
export async function backupNamed(given: string): Promise<FoundBackup> {
  if (isStandard('stdin', given)) return { open: () => process.stdin };
  return await findBackup(expandedPath('the backup', given), {
    address: defaultAddress(),
    log: (level, line) => process.stderr.write(`${level === 'warn' ? 'warning: ' : ''}${line}\n`),
  });
}

/** Makes a backup the newest one. Resolves to its report, and the copy of the former one. */
export async function revertTo(
  given: string,
): Promise<{ readonly report: BackupReport; readonly former: string | undefined }> {
  const { address, name, read } = await revertSource(await backupNamed(given));
  const { report } = await checkBackup(read(), 'registry');
  const former = await revertBackups(await storageAt(address), { ...report, name, read }, (line) =>
    process.stderr.write(`${line}\n`),
  );
  return { report, former };
}

/** An automatic backup reverts its own storage, and any other file that of HOLDFAST_BACKUPS. */
async function revertSource(found: FoundBackup): Promise<RevertSource> {
  if (found.stored === undefined) return await fileSource(found);
  const { address, name } = found.stored;
  const { backups, yielded, owners } = await catalogAt(address);
  const isListed = [...backups, ...yielded].some((file) => file.name === name);
  // A folder of downloads has such names too, but no owner.
  const isDownload = owners.length === 0 && (defaultAddress() ?? address) !== address;
  if (typeof found.open() === 'string' && (!isListed || isDownload)) return await fileSource(found);
  if (!isListed) throw noSuchBackup(address);
  const storage = await storageAt(address);
  return { address, name, read: () => readStored(storage, name) };
}

async function fileSource(found: FoundBackup): Promise<RevertSource> {
  const file = found.open();
  if (typeof file !== 'string') throw usageError('revert reads its backup twice: give it a file');
  const handle = await open(file).catch(() => Promise.reject(noSuchBackup(dirname(file))));
  const { buffer } = await handle.read(Buffer.alloc(HEAD_BYTES));
  await handle.close();
  const isGzip = archiveOf(headOf(buffer))?.name === 'gzip';
  const read = (): AsyncIterable<Uint8Array> =>
    isGzip ? createReadStream(file) : pipeline(createReadStream(file), createGzip(), () => {});
  return { address: addressOf(undefined), name: undefined, read };
}

function noSuchBackup(address: string): HoldfastError {
  const remedy = '"holdfast snapshot list" shows their names';
  return new HoldfastError('invalid-argument', `${address} has no such backup: ${remedy}`);
}
