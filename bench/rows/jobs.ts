/** Measures the processor time of jobs, in all processes together. */
import { execFile, fork, type ChildProcess } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { freePorts } from '../../jepsen-lite/real/process-cluster.ts';
import type { EarlierBuild } from '../earlier-build.ts';
import type { JobsRequest, JobsSpec } from '../jobs/spec.ts';
import type { Figures } from '../measure/figures.ts';
import type { Contestant, Point } from '../measure/rounds.ts';
import { cpuMsOfAll } from '../measure/usage.ts';
import { measured } from '../package.ts';
import { startRedis } from '../peers/redis.ts';
import { responseOf } from '../run-program.ts';
import { adopt, end, makeWorkspace, removeWorkspace } from '../workspace.ts';
import { contest, nameOfEarlier, rehearse, type Bench, type Family } from './family.ts';

const PROGRAM = fileURLToPath(new URL('../jobs/process.js', import.meta.url));
const PROCESSES = 3;
const BACKLOGS = [10_000, 100_000];
const IDLE = { settleMs: 15_000, windowMs: 4_000 };

interface JobsPoint extends Point {
  readonly action: 'add' | 'get' | 'replace';
  /** The calls of one burst; 0 to stay idle. */
  readonly count: number;
  readonly waiting: number;
}

/** Installs BullMQ into `directory`, and starts Redis with its data there. */
async function startBullMq(directory: string, port: number): Promise<ChildProcess> {
  const execute = promisify(execFile);
  await execute('npm', ['install', '--prefix', directory, '--ignore-scripts', 'bullmq', 'ioredis']);
  return startRedis(directory, port);
}

async function start(
  system: JobsSpec['system'],
  isQuick: boolean,
  build?: EarlierBuild,
): Promise<Contestant<JobsPoint>> {
  const { library } = build ?? measured();
  const directory = await makeWorkspace();
  const ports = await freePorts(PROCESSES);
  const addresses = ports.map((port) => `127.0.0.1:${port}`);
  const servers = system === 'bullmq' ? [await startBullMq(directory, ports[0]!)] : [];
  const children = ports.map((_, number) => {
    const spec: JobsSpec = { system, addresses, number, directory, library };
    return adopt(fork(PROGRAM, [JSON.stringify(spec)]));
  });
  await Promise.all(children.map(responseOf));
  const settled = sleep(isQuick ? 0 : IDLE.settleMs);
  const cpuMs = (): Promise<number> => cpuMsOfAll([...children, ...servers].map(({ pid }) => pid));
  /** Resolves to the number of all runs so far. */
  const ask = async (count: number, action: JobsRequest['action']): Promise<number> => {
    const request: JobsRequest = { count: count / PROCESSES, action };
    const all = await Promise.all(
      children.map((child) => (child.send(request), responseOf<number>(child))),
    );
    return all.reduce((sum, one) => sum + one);
  };
  let backlog = 0;
  const measure = async ({ action, count, waiting }: JobsPoint): Promise<Figures> => {
    await settled;
    const doneBefore = await ask(waiting - backlog, action === 'add' ? 'delay' : 'addKeyed');
    backlog = waiting;
    const [before, began] = [await cpuMs(), performance.now()];
    if (count === 0) await sleep(isQuick ? 500 : IDLE.windowMs);
    const goal = doneBefore + (action === 'add' ? count : 0);
    for (let done = await ask(count, action); done < goal; done = await ask(0, action))
      await sleep(20);
    const [usedMs, tookMs] = [(await cpuMs()) - before, performance.now() - began];
    if (count === 0) return { percent: (100 * usedMs) / tookMs / PROCESSES };
    return { micros: (1000 * usedMs) / count, perSecond: (1000 * count) / tookMs };
  };
  const stop = async (): Promise<void> => {
    await Promise.all([...children, ...servers].map(end));
    await removeWorkspace(directory);
  };
  return { name: build ? nameOfEarlier(system, build.version) : system, measure, stop };
}

/** Each process adds a third of the backlog, so its size is a multiple of three. */
function burst(action: JobsPoint['action'], backlog: number, isQuick: boolean): JobsPoint {
  const name = action === 'add' ? 'burst' : action;
  const label = backlog === 0 ? name : `${name}, ${backlog.toLocaleString('en')} waiting`;
  const waiting = PROCESSES * Math.ceil(backlog / PROCESSES);
  return { label, action, count: isQuick ? 600 : 6_000, waiting };
}

async function run(bench: Bench): Promise<void> {
  const { earlier } = bench;
  const { quick, bullMq } = bench.options;
  const entrant = (system: JobsSpec['system'], build?: EarlierBuild) => () =>
    start(system, quick, build);
  if (earlier === undefined) {
    const idle = { ...burst('add', 0, quick), label: 'idle, 11 queues and 10 schedules', count: 0 };
    await contest(bench, 'jobs', [idle], [entrant('holdfast'), entrant('no jobs')]);
  }
  // Beside an earlier build each run starts new processes, which would have to fill their backlogs.
  const backlogs = quick || earlier !== undefined ? [0] : [0, ...BACKLOGS];
  const bursts = backlogs.map((backlog) => burst('add', backlog, quick));
  const entrants = [
    entrant('holdfast'),
    ...(earlier === undefined ? [] : [entrant('holdfast', earlier)]),
    ...(bullMq ? [entrant('bullmq')] : []),
  ];
  await contest(bench, 'jobs', bursts, entrants, { rehearsal: bursts[0]! });
}

async function runKeys(bench: Bench): Promise<void> {
  const { quick } = bench.options;
  const points = (quick ? [1_000] : BACKLOGS).flatMap((backlog) => [
    burst('replace', backlog, quick),
    burst('get', backlog, quick),
  ]);
  const entrant = async (): Promise<Contestant<JobsPoint>> => {
    const contestant = await start('holdfast', quick);
    // Without a rehearsal of both calls, the smaller backlog would pay for compiling them.
    const both = async (): Promise<void> => {
      for (const point of points.slice(0, 2)) await contestant.measure(point, 0);
    };
    await rehearse(bench, both).catch((error) => bench.onFailure('job-keys, at its start', error));
    return contestant;
  };
  await contest(bench, 'job-keys', points, [entrant]);
}

export const jobKeys: Family = {
  name: 'job-keys',
  about: 'waiting jobs, read and replaced by their keys in three replicas with the file store',
  columns: [
    { figure: 'perSecond', title: 'per s', digits: 0 },
    { figure: 'micros', title: 'all processes us', digits: 0 },
  ],
  headline: 'micros',
  run: runKeys,
};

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
