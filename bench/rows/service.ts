/** Measures the calls of each kind of process of `Holdfast.service`, beside those of Redis. */
import type { ChildProcess } from 'node:child_process';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { Figures } from '../measure/figures.ts';
import { inRounds, type Contestant, type Point } from '../measure/rounds.ts';
import { cpuMsOfAll } from '../measure/usage.ts';
import type { BenchOptions } from '../options.ts';
import { measured } from '../package.ts';
import { ask, Deployment, startReplicas, startRedisClient } from '../service/processes.ts';
import type { ServiceCall, ServiceLoad, ServiceSpec, Turn } from '../service/spec.ts';
import { makeWorkspace, removeWorkspace } from '../workspace.ts';
import { nameOfEarlier, type Bench, type Family } from './family.ts';

/** Puts come first, since they write the keys that gets read. */
const CALLS: readonly ServiceCall[] = ['put', 'get', 'local get', 'withLock'];
const IN_FLIGHT = [100, 1];
/** Up to eleven processes take turns at eight points, so each gets only this share of `--time`. */
const TIME_SHARE = 1 / 6;
/** The unmeasured turns before each point. A rate rises for 6 s, while code is compiled. */
const REHEARSALS = 12;

type ServicePoint = Point & ServiceLoad;
type Caller = Contestant<ServicePoint>;

/** @param caller a process, or a role, which is looked up in each turn */
function contestantOf(system: Deployment, name: string, caller: ChildProcess | string): Caller {
  async function measure(load: ServiceLoad): Promise<Figures> {
    const child = typeof caller === 'string' ? await system.withRole(caller) : caller;
    const pids = system.processes.map(({ pid }) => pid);
    const beforeMs = await cpuMsOfAll(pids);
    const { calls, tookMs } = await ask<Turn>(child, load);
    const usedMs = (await cpuMsOfAll(pids)) - beforeMs;
    return { perSecond: (1000 * calls) / tookMs, micros: (1000 * usedMs) / calls };
  }
  return { name, measure, stop: () => system.stop() };
}

async function ofRedis(directory: string): Promise<Caller> {
  const redis = new Deployment();
  return contestantOf(redis, 'redis', await startRedisClient(redis, directory));
}

async function ofOneMachine(spec: ServiceSpec, directory: string): Promise<Caller[]> {
  const variables = { HOLDFAST_DISCOVER: 'local', HOLDFAST_DATA: directory };
  const machine = new Deployment();
  return [
    contestantOf(machine, 'has the store', await machine.start(spec, variables)),
    contestantOf(machine, 'beside it', await machine.start(spec, variables)),
  ];
}

async function withThread(spec: ServiceSpec, directory: string): Promise<Caller> {
  const variables = { HOLDFAST_DISCOVER: 'local', HOLDFAST_DATA: directory };
  const machine = new Deployment();
  const holder = await machine.start(spec, { ...variables, HOLDFAST_THREAD: 'true' });
  return contestantOf(machine, 'with a thread', holder);
}

async function ofReplicas(spec: ServiceSpec, directory: string): Promise<Caller[]> {
  const replicas = new Deployment();
  await startReplicas(spec.library, (variables) => replicas.start(spec, variables), directory);
  return ['leader', 'follower'].map((role) => contestantOf(replicas, role, role));
}

async function ofBuild(library: string, directory: string): Promise<Caller[]> {
  const spec = { system: 'holdfast', library } as const;
  await mkdir(directory);
  return [
    ...(await ofOneMachine(spec, join(directory, 'shared'))),
    await withThread(spec, join(directory, 'thread')),
    ...(await ofReplicas(spec, directory)),
  ];
}

function pointsOf(options: BenchOptions): ServicePoint[] {
  const measureMs = options.measureMs * options.turns * TIME_SHARE;
  return CALLS.flatMap((call) =>
    (options.inFlight ?? IN_FLIGHT).map((inFlight) => {
      return { label: `${call}, ${inFlight} in flight`, call, inFlight, measureMs };
    }),
  );
}

async function run({ options, earlier, onRow, onFailure }: Bench): Promise<void> {
  const directory = await makeWorkspace();
  const contestants: Caller[] = [];
  try {
    contestants.push(...(await ofBuild(measured().library, join(directory, 'ours'))));
    if (options.redis) contestants.push(await ofRedis(directory));
    if (earlier !== undefined) {
      for (const one of await ofBuild(earlier.library, join(directory, 'earlier')))
        contestants.push({ ...one, name: nameOfEarlier(one.name, earlier.version) });
    }
    for (const point of pointsOf(options)) {
      const rounds = { family: 'service', points: [point], contestants, onFailure };
      if (!options.quick) await inRounds({ ...rounds, runs: REHEARSALS, onRow: () => undefined });
      await inRounds({ ...rounds, runs: options.runs, onRow });
    }
  } finally {
    for (const contestant of contestants) await contestant.stop();
    await removeWorkspace(directory);
  }
}

export const service: Family = {
  name: 'service',
  about: 'Holdfast.service: two processes on one file store; one with a thread; three replicas',
  columns: [
    { figure: 'perSecond', title: 'per s', digits: 0 },
    { figure: 'micros', title: 'all processes us', digits: 1 },
  ],
  headline: 'perSecond',
  peerOf: (contestant) => (contestant === 'redis' ? undefined : 'redis'),
  run,
};
