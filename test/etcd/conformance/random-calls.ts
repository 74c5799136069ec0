/** The same random calls to etcd and to a node: only ids and terms may differ in the responses. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { SuiteContext, Suite } from './suite.ts';
import { startEtcd } from './random-calls/etcd-server.ts';
import { RAISED_FLAGS } from './random-calls/raised-limits.ts';

const DISTURBED = fileURLToPath(new URL('./random-calls/disturbed-pair.js', import.meta.url));
const PAIR = fileURLToPath(new URL('./random-calls/pair.js', import.meta.url));
/** Each pair of servers gets its share of the calls, one after the other. */
const PAIRS = 4;

export const RANDOM_CALLS: Suite = { name: 'random-calls', packages: [], check: runSuite };

export const DISTURBED_CALLS: Suite = {
  name: 'disturbed-calls',
  packages: [],
  async check({ directory, guard, seed, report }) {
    const etcd = await startEtcd(join(directory, 'etcd'), guard, RAISED_FLAGS);
    const isSame = await succeeds([DISTURBED, etcd, String(seed)], guard);
    report(`a follower that stalls and restarts (seed ${seed}) has the responses of etcd`, isSame);
  },
};

async function runSuite(context: SuiteContext): Promise<void> {
  await Promise.all(
    Array.from({ length: PAIRS }, (_, i) => comparePair(context, context.seed + i)),
  );
}

async function comparePair(
  { directory, guard, calls, report }: SuiteContext,
  seed: number,
): Promise<void> {
  const etcd = await startEtcd(join(directory, `etcd-${seed}`), guard);
  const count = Math.ceil(calls / PAIRS);
  const isSame = await succeeds([PAIR, etcd, String(seed), String(count)], guard);
  report(`${count} random calls (seed ${seed}) have the answers of etcd`, isSame);
}

async function succeeds(
  options: readonly string[],
  guard: SuiteContext['guard'],
): Promise<boolean> {
  const pair = spawn(process.execPath, options, { stdio: ['ignore', 'inherit', 'inherit'] });
  guard.begun(pair.pid!);
  const [code] = (await once(pair, 'exit')) as [number | null];
  return code === 0;
}
