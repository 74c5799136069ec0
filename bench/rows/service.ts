/** Measures the calls of each kind of process of `Holdfast.service`, beside those of Redis. */
import type { ChildProcess } from 'node:child_process';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { freePorts } from '../../jepsen-lite/real/process-cluster.ts';
import { cachedPackage } from '../cached-packages.ts';
import type { Figures } from '../measure/figures.ts';
import { inRounds, type Contestant, type Point } from '../measure/rounds.ts';
import { cpuMsOfAll } from '../measure/usage.ts';
import type { BenchOptions } from '../options.ts';
import { measured } from '../package.ts';
import { startRedis } from '../peers/redis.ts';
import { responseOf } from '../run-program.ts';
import { forkProgram, replicaVariables } from '../service/processes.ts';
import type {
  ServiceCall,
  ServiceLoad,
  ServiceRequest,
  ServiceSpec,
  Turn,
} from '../service/spec.ts';
import { end, makeWorkspace, removeWorkspace } from '../workspace.ts';
import { nameOfEarlier, type Bench, type Family } from './family.ts';

const PROGRAM = fileURLToPath(new URL('../service/process.js', import.meta.url));
/** Puts come first, since they write the keys that gets read. */
const CALLS: readonly ServiceCall[] = ['put', 'get', 'local get', 'withLock'];
const IN_FLIGHT = [100, 1];
/** Up to nine processes take turns at eight points, so each gets only this share of `--time`. */
const TIME_SHARE = 1 / 6;
/** The unmeasured turns before each point. A rate rises for 6 s, while code is compiled. */
const REHEARSALS = 12;

type ServicePoint = Point & ServiceLoad;
type Caller = Contestant<ServicePoint>;

function ask<T>(child: ChildProcess, request: ServiceRequest): Promise<T> {
  child.send(request);
  return responseOf(child);
}

/** The processes of one system. Their processor time counts together. */
class Deployment {
  readonly processes: ChildProcess[] = [];

  async start(spec: ServiceSpec, variables: NodeJS.ProcessEnv = {}): Promise<ChildProcess> {
    const child = forkProgram(PROGRAM, spec, variables);
    this.processes.push(child);
    await responseOf(child);
    return child;
  }

  /** @param caller a process, or a role, which is looked up in each turn */
  contestant(name: string, caller: ChildProcess | string): Caller {
    const measure = async (load: ServiceLoad): Promise<Figures> =>
      this.#measure(typeof caller === 'string' ? await this.#withRole(caller) : caller, load);
    return { name, measure, stop: async () => void (await Promise.all(this.processes.map(end))) };
  }

  async #withRole(role: string): Promise<ChildProcess> {
    for (const child of this.processes) if ((await ask(child, 'role')) === role) return child;
    throw new Error(`no replica is a ${role}`);
  }

  async #measure(child: ChildProcess, load: ServiceLoad): Promise<Figures> {
    const pids = this.processes.map(({ pid }) => pid);
    const beforeMs = await cpuMsOfAll(pids);
    const { calls, tookMs } = await ask<Turn>(child, load);
    const usedMs = (await cpuMsOfAll(pids)) - beforeMs;
    return { perSecond: (1000 * calls) / tookMs, micros: (1000 * usedMs) / calls };
  }
}

async function ofRedis(directory: string): Promise<Caller> {
  const library = cachedPackage('ioredis', 5);
  const port = (await freePorts(1))[0]!;
  const redis = new Deployment();
  redis.processes.push(startRedis(directory, port));
  return redis.contestant('redis', await redis.start({ system: 'redis', library, port }));
}

async function ofOneMachine(spec: ServiceSpec, directory: string): Promise<Caller[]> {
  const variables = { HOLDFAST_DISCOVER: 'local', HOLDFAST_DATA: directory };
  const machine = new Deployment();
  return [
    machine.contestant('has the store', await machine.start(spec, variables)),
    machine.contestant('beside it', await machine.start(spec, variables)),
  ];
}

async function ofReplicas(spec: ServiceSpec): Promise<Caller[]> {
  const replicas = new Deployment();
  await Promise.all((await replicaVariables()).map((variables) => replicas.start(spec, variables)));
  return ['leader', 'follower'].map((role) => replicas.contestant(role, role));
}

async function ofBuild(library: string, directory: string): Promise<Caller[]> {
  const spec = { system: 'holdfast', library } as const;
  return [...(await ofOneMachine(spec, directory)), ...(await ofReplicas(spec))];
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
  about: 'Holdfast.service: two processes on one file store; three replicas in memory, with TLS',
  columns: [
    { figure: 'perSecond', title: 'per s', digits: 0 },
    { figure: 'micros', title: 'all processes us', digits: 1 },
  ],
  headline: 'perSecond',
  peerOf: (contestant) => (contestant === 'redis' ? undefined : 'redis'),
  run,
};
