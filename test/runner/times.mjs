/** The stored time of each test file, in seconds. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { readEvents } from './events.mjs';

const FILE = 'test/times.json';

export function storedTimes() {
  return existsSync(FILE) ? JSON.parse(readFileSync(FILE, 'utf8')) : {};
}

/**
 * Stores the times that the processes of `groups` have recorded for the files that `isStored`
 * accepts. Other files keep their times, unless they no longer exist.
 */
export function storeTimes(groups, isStored) {
  const times = storedTimes();
  for (const { type, file, ms } of groups.flatMap(({ progress }) => readEvents(progress))) {
    if (type === 'time' && isStored(file)) times[file] = Math.ceil(ms / 100) / 10;
  }
  const paths = Object.keys(times).filter(existsSync).toSorted();
  writeFileSync(FILE, `${JSON.stringify(times, paths, 2)}\n`);
}
