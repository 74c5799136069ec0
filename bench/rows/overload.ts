/** Measures a service that gets more calls than it can serve, and processes that share one key. */
import type { ChildProcess } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import type { Figures } from '../measure/figures.ts';
import type { Point } from '../measure/rounds.ts';
import { OVERLOAD_CALLS, type OverloadCall, type OverloadRequest } from '../overload/spec.ts';
import { measured } from '../package.ts';
import { responseOf } from '../run-program.ts';
import { forkProgram, startReplicas } from '../service/processes.ts';
import { end, makeWorkspace, removeWorkspace } from '../workspace.ts';
import { contest, nameOfEarlier, stateless, type Bench, type Family } from './family.ts';

const PROGRAM = fileURLToPath(new URL('../overload/process.js', import.meta.url));
const SETUPS = ['one machine', 'replicas'] as const;
const MACHINE_PROCESSES = 4;
const WARM_UP_MS = 8_000;
const LOOP_MS = 3_500;

interface Flood extends Point {
  readonly call: OverloadCall;
  /** The rate of the calls, as a multiple of the capacity. */
  readonly factor: number;
  readonly forMs: number;
}

/** The first process has the store, or is a follower. */
type Measure<P> = (processes: readonly ChildProcess[], point: P) => Promise<Figures>;

function ask<T = Figures>(child: ChildProcess, request: OverloadRequest): Promise<T> {
  child.send(request);
  return responseOf(child);
}

async function inNewService(
  setup: (typeof SETUPS)[number],
  library: string,
  use: (processes: readonly ChildProcess[]) => Promise<Figures>,
): Promise<Figures> {
  const directory = await makeWorkspace();
  const processes: ChildProcess[] = [];
  const start = (variables: NodeJS.ProcessEnv): Promise<unknown> => {
    processes.push(forkProgram(PROGRAM, { library }, variables));
    return responseOf(processes.at(-1)!);
  };
  try {
    if (setup === 'replicas') {
      await startReplicas(library, start);
      if ((await ask<string>(processes[0]!, 'role')) === 'leader') processes.reverse();
    } else {
      const variables = { HOLDFAST_DISCOVER: 'local', HOLDFAST_DATA: directory };
      while (processes.length < MACHINE_PROCESSES) await start(variables);
    }
    return await use(processes);
  } finally {
    await Promise.all(processes.map(end));
    await removeWorkspace(directory);
  }
}

function inEachSetup<P extends Point>(
  bench: Bench,
  family: string,
  points: readonly P[],
  measure: Measure<P>,
): Promise<void> {
  const { earlier } = bench;
  const entrants = SETUPS.flatMap((setup) => {
    const entrant = (name: string, library: string) =>
      stateless<P>(name, (point) => inNewService(setup, library, (all) => measure(all, point)));
    const former = earlier ? [entrant(nameOfEarlier(setup, earlier.version), earlier.library)] : [];
    return [entrant(setup, measured().library), ...former];
  });
  // Each measurement has new processes, so it needs no turns.
  return contest({ ...bench, earlier: undefined }, family, points, entrants, { runs: 1 });
}

const measureFlood: Measure<Flood> = async ([loud, other], { call, factor, forMs }) => {
  const loop = { type: 'loop', call, callers: 100, forMs: LOOP_MS } as const;
  await ask(loud!, { ...loop, forMs: WARM_UP_MS });
  const before = await ask(loud!, loop);
  const [flood, quiet] = await Promise.all([
    ask(loud!, { type: 'flood', call, perSecond: factor * before['perSecond']!, forMs }),
    ask(other!, { type: 'quiet', forMs }),
  ]);
  const shareOf = (figure: string): number => flood[figure]! / before[figure]!;
  const ofJobs = call === 'jobs' && { runShare: shareOf('runsPerSecond') };
  return {
    ...flood,
    ...quiet,
    ...ofJobs,
    capacityPerSecond: before['perSecond']!,
    share: shareOf('perSecond'),
  };
};

const measureTurns: Measure<Point> = async (processes) => {
  const loop = { type: 'loop', call: 'update', callers: 1, forMs: 2 * LOOP_MS } as const;
  const results = await Promise.all(processes.map((one) => ask(one, loop)));
  const sum = (figure: string): number => results.reduce((all, one) => all + one[figure]!, 0);
  const least = Math.min(...results.map((one) => one['perSecond']!));
  const perSecond = sum('perSecond');
  return { perSecond, failed: sum('failed'), share: (least * results.length) / perSecond };
};

function floodOf(call: OverloadCall, factor: number, seconds: number): Flood {
  return { label: `${call}, ${factor}x for ${seconds} s`, call, factor, forMs: 1000 * seconds };
}

export const overload: Family = {
  name: 'overload',
  about: 'a service that gets a multiple of the rate that it serves to 100 callers',
  columns: [
    { figure: 'capacityPerSecond', title: 'capacity', digits: 0 },
    { figure: 'share', title: 'share left', digits: 2 },
    { figure: 'runShare', title: 'of jobs run', digits: 2 },
    { figure: 'unknown', title: 'unknown', digits: 0 },
    { figure: 'lostLocks', title: 'lost locks', digits: 0 },
    { figure: 'quietFailed', title: 'others failed', digits: 0 },
    { figure: 'recoveryMs', title: 'recovery ms', digits: 0 },
    { figure: 'liveMiB', title: 'live MiB', digits: 0 },
    { figure: 'peakMiB', title: 'peak MiB', digits: 0 },
  ],
  headline: 'perSecond',
  run(bench) {
    const twice = OVERLOAD_CALLS.map((call) => floodOf(call, 2, 20));
    const more = OVERLOAD_CALLS.slice(0, 2).flatMap((call) => [
      floodOf(call, 5, 20),
      floodOf(call, 2, 60),
    ]);
    const points = bench.options.quick ? twice : [...twice, ...more];
    return inEachSetup(bench, 'overload', points, measureFlood);
  },
};

export const sharedKey: Family = {
  name: 'shared-key',
  about: 'four processes of one machine, or three replicas, update one key without a pause',
  columns: [
    { figure: 'perSecond', title: 'per s', digits: 0 },
    { figure: 'share', title: 'least of a fair share', digits: 2 },
    { figure: 'failed', title: 'failed', digits: 0 },
  ],
  headline: 'perSecond',
  run: (bench) => inEachSetup(bench, 'shared-key', [{ label: 'update' }], measureTurns),
};
