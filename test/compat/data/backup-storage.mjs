/** What a wait for a crashed owner, and `holdfast snapshot revert`, add to a storage of backups. */
import { execFile, execFileSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { deepEqual, equal, scratch, until } from '../checks.mjs';
import { readRecords } from './read.mjs';
import { copy, read, withService } from './services.mjs';

const HOST_NAME = new URL('./host-name.mjs', import.meta.url).href;
const REVERT = [
  '--import',
  HOST_NAME,
  'node_modules/holdfast/bin/holdfast.js',
  'snapshot',
  'revert',
];

const namesIn = (folder, pattern) =>
  readdirSync(join(folder, 'backups'))
    .filter((name) => pattern.test(name))
    .toSorted();

/** Returns a folder that has only the backups of another. */
function copyBackups(from, to = scratch()) {
  copy(join(from, 'backups'), join(to, 'backups'));
  return to;
}

/**
 * The storage of a crashed owner, with the marks that 0.8.0 left while it waited, opens after
 * `snapshot revert`. Only the last write of the service is in no backup.
 */
export async function checkMarked(directory, { state }) {
  const folder = copyBackups(join(directory, 'storage-marked'));
  await promisify(execFile)(process.execPath, [...REVERT, join(folder, 'backups')]);
  const records = state.records.filter(({ key }) => key !== 'written last');
  deepEqual(await withService(folder, {}, read), { ...state, records });
}

/** Reverts a copy of the stopped service's storage by one backup. Returns the yielded files. */
function revertInto(folder, directory) {
  copyBackups(join(directory, 'service-stopped'), folder);
  const earlier = join(folder, 'backups', namesIn(folder, /\d\.hfb\.gz$/).at(-1));
  execFileSync(process.execPath, [...REVERT, earlier], { stdio: 'pipe' });
  return namesIn(folder, /^yielded-/);
}

function readReverted(directory) {
  return withService(copyBackups(join(directory, 'storage-reverted')), {}, async (service) => ({
    records: await readRecords(service.registry),
    yielded: await until('the yielded file', () => service.status().node.backups?.yielded, 20_000),
  }));
}

export async function makeReverted(directory) {
  equal(revertInto(join(directory, 'storage-reverted'), directory).length, 1);
  return await readReverted(directory);
}

/** This build begins from the earlier backup, reports the yielded file, and names its own alike. */
export async function checkReverted(directory, recorded) {
  deepEqual(await readReverted(directory), recorded);
  deepEqual(revertInto(scratch(), directory), [recorded.yielded]);
}
