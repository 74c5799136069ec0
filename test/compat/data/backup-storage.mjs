/** What a wait for a crashed owner, and `holdfast snapshot revert`, add to a storage of backups. */
import { execFileSync } from 'node:child_process';
import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { deepEqual, equal, scratch, until } from '../checks.mjs';
import { readRecords } from './read.mjs';
import { copy, serviceIn, withService } from './services.mjs';

const HOST_NAME = new URL('./host-name.mjs', import.meta.url).href;

const namesIn = (folder, pattern) =>
  readdirSync(join(folder, 'backups'))
    .filter((name) => pattern.test(name))
    .toSorted();
const marksIn = (folder) => namesIn(folder, /^quiet-.*-\d+$/);

/** Returns a folder that has only the backups of another. */
function copyBackups(from, to = scratch()) {
  copy(join(from, 'backups'), join(to, 'backups'));
  return to;
}

/** Lets a service without data wait for the storage's owner, until its silence has two marks. */
async function markSilence(folder) {
  const service = serviceIn(folder, { data: scratch() });
  try {
    const marked = until('two marks', () => marksIn(folder).length >= 2);
    await Promise.race([service.start(), marked]);
  } finally {
    await service.stop();
  }
  return marksIn(folder).slice(0, 2);
}

export function makeMarks(directory) {
  const crashed = join(directory, 'service-crashed');
  return markSilence(copyBackups(crashed, join(directory, 'storage-marked')));
}

/** This build counts the first recorded mark, and gives the second its recorded name. */
export async function checkMarks(directory, marks) {
  const folder = copyBackups(join(directory, 'storage-marked'));
  rmSync(join(folder, 'backups', marks[1]));
  deepEqual(await markSilence(folder), marks);
}

/** Reverts a copy of the stopped service's storage by one backup. Returns the yielded files. */
function revertInto(folder, directory) {
  copyBackups(join(directory, 'service-stopped'), folder);
  const earlier = join(folder, 'backups', namesIn(folder, /\d\.hfb\.gz$/).at(-1));
  const command = ['node_modules/holdfast/bin/holdfast.js', 'snapshot', 'revert', earlier];
  execFileSync(process.execPath, ['--import', HOST_NAME, ...command], { stdio: 'pipe' });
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
