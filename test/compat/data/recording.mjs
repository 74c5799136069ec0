/**
 * The recording that the program's argument names. Importing this module sets the process's clock,
 * so import it before `holdfast`, which keeps a reference to `Date.now`.
 */
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

const OUTAGE_MS = 3_600_000;

const [release] = process.argv.slice(2);
export const fixture = (file) => fileURLToPath(new URL(`${release}/${file}`, import.meta.url));
export const expected = JSON.parse(readFileSync(fixture('expected.json'), 'utf8'));

const { now } = Date;
let shiftMs = 0;

/** Sets the clock of this process, which runs on from that date. */
export function setDate(date) {
  shiftMs = date - now();
}

// Stored tokens expire by the wall clock, within a year at most. So the nodes in this process
// always open the data an hour after it was written.
if (expected.writtenAt !== undefined) {
  setDate(expected.writtenAt + OUTAGE_MS);
  Date.now = () => now() + shiftMs;
}
