/** Reads a TTL from a user's options. */
import { warnOnce } from '../../system/index.ts';
import type { Duration } from '../api/common.ts';
import { parseTtl } from './arguments.ts';

const SECOND_MS = 1_000;
const HALF_HOUR_SECONDS = 1_800;

/** Parses a TTL, and warns once about a number that was probably meant as seconds. */
export function readTtl(ttl: Duration, what = 'ttl', parse: typeof parseTtl = parseTtl): number {
  const ms = parse(ttl, what);
  const isOdd = ms < SECOND_MS || (ms % HALF_HOUR_SECONDS === 0 && ms % SECOND_MS !== 0);
  if (typeof ttl === 'number' && isOdd) {
    const rule = `${what}: ${ttl} means ${ttl} milliseconds, not seconds as in Redis or etcd`;
    warnOnce('HOLDFAST_TTL_UNIT', `${rule}: write '${ttl}s' or '${ttl}ms'`);
  }
  return ms;
}
