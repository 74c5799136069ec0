/**
 * The idle time of the machine's processors. A dozen replicas fill two cores when they start or
 * stop, and their calls then wait for a processor, not for the cluster.
 */
import { readFileSync } from 'node:fs';

const SAMPLE_MS = 50;
const MS_PER_TICK = 10;
const samples = [];

function sample() {
  const [idle, waitsForDisk] = readFileSync('/proc/stat', 'latin1').split(/\s+/, 6).slice(4);
  samples.push({ atMs: performance.now(), idleMs: MS_PER_TICK * (+idle + +waitsForDisk) });
}
sample();
setInterval(sample, SAMPLE_MS).unref();

/** The idle time of all processors together within the last `ms`. */
export function idleMsWithin(ms) {
  const sinceMs = performance.now() - ms;
  const first = samples.findLast(({ atMs }) => atMs <= sinceMs) ?? samples[0];
  return samples.at(-1).idleMs - first.idleMs;
}
