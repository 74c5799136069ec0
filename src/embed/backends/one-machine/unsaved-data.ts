/**
 * Keeps replicas from beginning empty beside a volume with the only copy of one machine's data.
 * A volume may be a single file, read-only, or another user's. None of that must fail a start.
 */
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { HoldfastError, unlessThrows } from '../../../base/index.ts';
import { holderFolder } from '../../../log-store/lock/holder-file.ts';
import { containerLaunchers, volumes } from '../../setup/container.ts';
import type { Host } from '../../setup/host.ts';

const fileOf = (data: string): string => join(holderFolder(data), 'unsaved');

/** Records that this data directory has the only copy of the service's data. */
export function markUnsaved(data: string, name: string): void {
  unlessThrows(() => writeFileSync(fileOf(data), name));
}

/** Call it once backups or other replicas get the data. */
export function unmarkUnsaved(data: string): void {
  unlessThrows(() => rmSync(fileOf(data), { force: true }));
}

/**
 * Looks at the top two levels of each volume, on a platform or in a container.
 * @throws HoldfastError `configuration-mismatch`
 */
export function checkNoneUnsaved(name: string, { platform }: Host): void {
  if (platform === undefined && containerLaunchers() === undefined) return;
  const data = volumes()
    .flatMap((volume) => [volume, ...foldersIn(volume)])
    .find((folder) => unlessThrows(() => readFileSync(fileOf(folder), 'utf8')) === name);
  if (data === undefined) return;
  const rule = `${data} has data of ${name} that are in no backup, and replicas would lack them`;
  const remedy =
    `Deploy once with HOLDFAST_DISCOVER=local and HOLDFAST_DATA=${data}, and the replicas' ` +
    'HOLDFAST_SECRET and HOLDFAST_BACKUPS. To begin without these data, remove that folder or ' +
    'its volume';
  throw new HoldfastError('configuration-mismatch', `${rule}. ${remedy}`);
}

function foldersIn(volume: string): string[] {
  const entries = unlessThrows(() => readdirSync(volume, { withFileTypes: true })) ?? [];
  return entries.filter((one) => one.isDirectory()).map((one) => join(volume, one.name));
}
