/** Measures the processor time of jobs, in all processes together. */
import { execFile, fork, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { freePorts } from '../../jepsen-lite/real/process-cluster.ts';
import type { JobsRequest, JobsSpec } from '../jobs/spec.ts';
import type { Figures } from '../measure/figures.ts';
import type { Contestant, Point } from '../measure/rounds.ts';
import { cpuMsOfAll } from '../measure/usage.ts';
import { measured } from '../package.ts';
import { adopt, end, makeWorkspace, removeWorkspace } from '../workspace.ts';
import { contest, type Bench, type Family } from './family.ts';

const PROGRAM = fileURLToPath(new URL('../jobs/process.js', import.meta.url));
const PROCESSES = 3;
const REDIS = ['--bind', '127.0.0.1', '--appendonly', 'yes', '--appendfsync', 'always'];
const IDLE = { settleMs: 15_000, windowMs: 4_000 };

interface JobsPoint extends Point {
  /** The jobs of one burst; 0 to stay idle. */
  readonly count: number;
  readonly waiting: number;
}

/** Installs BullMQ into `directory`, and starts Debian's `redis-server` with its data there. */
async function startRedis(directory: string, port: number): Promise<ChildProcess> {
  const execute = promisify(execFile);
  await execute('redis-server', ['--version']).catch(() => {
    throw new Error('there is no redis-server: install the Debian package of that name');
  });
  await execute('npm', ['install', '--prefix', directory, '--ignore-scripts', 'bullmq', 'ioredis']);
  const flags = [...REDIS, '--save', '', '--port', String(port), '--dir', directory];
  return adopt(spawn('redis-server', flags, { stdio: 'ignore' }));
}

async function responseOf(child: ChildProcess): Promise<number> {
  const ended = new AbortController();
  const abort = (): void => ended.abort();
  child.once('exit', abort);
  const [done] = await once(child, 'message', { signal: ended.signal });
  child.off('exit', abort);
  return done;
}

async function start(system: JobsSpec['system'], isQuick: boolean): Promise<Contestant<JobsPoint>> {
  const directory = await makeWorkspace();
  const ports = await freePorts(PROCESSES);
  const addresses = ports.map((port) => `127.0.0.1:${port}`);
  const servers = system === 'bullmq' ? [await startRedis(directory, ports[0]!)] : [];
  const children = ports.map((_, number) => {
    const spec: JobsSpec = { system, addresses, number, directory, library: measured().library };
    return adopt(fork(PROGRAM, [JSON.stringify(spec)]));
  });
  await Promise.all(children.map(responseOf));
  const settled = sleep(isQuick ? 0 : IDLE.settleMs);
  const cpuMs = (): Promise<number> => cpuMsOfAll([...children, ...servers].map(({ pid }) => pid));
  /** Resolves to the number of all runs so far. */
  const add = async (count: number, isDelayed = false): Promise<number> => {
    const request: JobsRequest = { count: count / PROCESSES, isDelayed };
    const all = await Promise.all(
      children.map((child) => (child.send(request), responseOf(child))),
    );
    return all.reduce((sum, one) => sum + one);
  };
  let backlog = 0;
  const measure = async ({ count, waiting }: JobsPoint): Promise<Figures> => {
    await settled;
    const doneBefore = await add(waiting - backlog, true);
    backlog = waiting;
    const [before, began] = [await cpuMs(), performance.now()];
    if (count === 0) await sleep(isQuick ? 500 : IDLE.windowMs);
    for (let done = await add(count); done < doneBefore + count; done = await add(0))
      await sleep(20);
    const [usedMs, tookMs] = [(await cpuMs()) - before, performance.now() - began];
    if (count === 0) return { percent: (100 * usedMs) / tookMs / PROCESSES };
    return { micros: (1000 * usedMs) / count, perSecond: (1000 * count) / tookMs };
  };
  const stop = async (): Promise<void> => {
    await Promise.all([...children, ...servers].map(end));
    await removeWorkspace(directory);
  };
  return { name: system, measure, stop };
}

async function run(bench: Bench): Promise<void> {
  const { quick, bullMq } = bench.options;
  const entrant = (system: JobsSpec['system']) => () => start(system, quick);
  const idle = { label: 'idle, 11 queues and 10 schedules', count: 0, waiting: 0 };
  await contest(bench, 'jobs', [idle], [entrant('holdfast'), entrant('no jobs')]);
  const bursts = (quick ? [0] : [0, 10_002, 100_002]).map((waiting) => {
    const label = waiting === 0 ? 'burst' : `burst, ${(waiting - 2).toLocaleString('en')} waiting`;
    return { label, count: quick ? 600 : 6_000, waiting };
  });
  const entrants = [entrant('holdfast'), ...(bullMq ? [entrant('bullmq')] : [])];
  await contest(bench, 'jobs', bursts, entrants, { rehearsal: bursts[0]! });
}

export const jobs: Family = {
  name: 'jobs',
  about: 'jobs that do nothing, added and run by three replicas with the file store',
  columns: [
    { figure: 'perSecond', title: 'per s', digits: 0 },
    { figure: 'micros', title: 'all processes us', digits: 0 },
    { figure: 'percent', title: '% of a core', digits: 2 },
  ],
  headline: 'micros',
  peerOf: (contestant) => (contestant === 'holdfast' ? 'bullmq' : undefined),
  run,
};
