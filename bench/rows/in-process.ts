/** Measures three nodes in one process on one core, with the memory store and no sockets. */
import { fileURLToPath } from 'node:url';
import type {
  DigestCost,
  InProcessKind,
  InProcessResult,
  InProcessSpec,
  MachineKind,
} from '../in-process/spec.ts';
import { latencyFigures, type Figures } from '../measure/figures.ts';
import type { Point } from '../measure/rounds.ts';
import { runProgram } from '../run-program.ts';
import { contest, stateless, type Bench, type Column, type Family } from './family.ts';

const PROGRAM = fileURLToPath(new URL('../in-process/program.js', import.meta.url));
const DIGEST_PROGRAM = fileURLToPath(new URL('../in-process/digest-cost.js', import.meta.url));
const CLIENTS = [1, 64, 256, 1024, 4096];
const QUICK_CLIENTS = [1, 1024];
const KINDS: readonly InProcessKind[] = ['counter', 'registry', 'embedded'];
const MACHINES: readonly MachineKind[] = [
  'typed map',
  'raw map',
  'registry put',
  'client command',
  'client put',
];

/** Every measurement is a new process, which has no compiled code yet. */
const LEAST_WARM_UP_MS = 6000;
const QUICK_WARM_UP_MS = 1500;

interface ClientsPoint extends Point {
  readonly clients: number;
}

async function measure(
  bench: Bench,
  nodes: Pick<InProcessSpec, 'kind' | 'isDurable'>,
  clients: number,
): Promise<Figures> {
  const { measureMs, profileDirectory, quick } = bench.options;
  const leastMs = quick ? QUICK_WARM_UP_MS : LEAST_WARM_UP_MS;
  const warmUpMs = Math.max(leastMs, bench.options.warmUpMs);
  const spec: InProcessSpec = { ...nodes, clients, warmUpMs, measureMs };
  const nodeArguments =
    profileDirectory === undefined ? [] : ['--cpu-prof', `--cpu-prof-dir=${profileDirectory}`];
  const options = { nodeArguments, onOneCore: true };
  const { perSecond, latency, micros } = await runProgram<InProcessResult>(PROGRAM, spec, options);
  return { perSecond, ...latencyFigures(latency), micros };
}

const COLUMNS: readonly Column[] = [
  { figure: 'perSecond', title: 'per s', digits: 0 },
  { figure: 'p50Ms', title: 'p50 ms', digits: 2 },
  { figure: 'p99Ms', title: 'p99 ms', digits: 2 },
  { figure: 'micros', title: 'us/op', digits: 1 },
];

export const inProcess: Family = {
  name: 'in-process',
  about: 'three nodes in one process on one core, memory store: a counter, the registry, embedded',
  columns: COLUMNS,
  headline: 'perSecond',
  drawn: 'load',
  // The upper bound for comparison is Raft alone, without the registry.
  limitOf: (contestant) => (contestant === 'counter' ? undefined : 'counter'),
  run: (bench) => {
    const points = (bench.options.quick ? QUICK_CLIENTS : CLIENTS).map((clients): ClientsPoint => ({
      label: clients === 1 ? '1 client' : `${clients.toLocaleString('en')} clients`,
      x: clients,
      clients,
    }));
    const entrants = KINDS.map((kind) =>
      stateless<ClientsPoint>(kind, ({ clients }) => measure(bench, { kind }, clients)),
    );
    return contest(bench, 'in-process', points, entrants);
  },
};

interface MachinePoint extends ClientsPoint {
  readonly isDurable: boolean;
}

/** The baseline that each kind is compared with: the cheapest way to do the same work. */
const LEAST: Readonly<Record<string, MachineKind>> = {
  'typed map': 'raw map',
  'registry put': 'raw map',
  'client command': 'client put',
};

/** Pairs of slices vary by more than the cost of digests, so their median needs many samples. */
const DIGEST_TIMES = { warmUpMs: 10_000, measureMs: 20_000 };

async function measureDigest(clients: number): Promise<Figures> {
  const spec: InProcessSpec = { kind: 'client command', clients, ...DIGEST_TIMES };
  return { ...(await runProgram<DigestCost>(DIGEST_PROGRAM, spec, { onOneCore: true })) };
}

export const stateMachines: Family = {
  name: 'state-machines',
  about: 'maps of own state machines and puts of 100 B, three nodes and clients in one process',
  columns: [...COLUMNS, { figure: 'digestPercent', title: 'digest %', digits: 1 }],
  headline: 'perSecond',
  limitOf: (contestant) => LEAST[contestant],
  run: async (bench) => {
    const points = [false, true].flatMap((isDurable) =>
      [64, 1024].map((clients): MachinePoint => {
        const store = isDurable ? 'sqlite' : 'memory';
        return { label: `${store}, ${clients.toLocaleString('en')} clients`, clients, isDurable };
      }),
    );
    const entrants = MACHINES.map((kind) =>
      stateless<MachinePoint>(kind, ({ clients, isDurable }) =>
        measure(bench, { kind, isDurable }, clients),
      ),
    );
    const digest = stateless<MachinePoint>('digest', ({ clients }) => measureDigest(clients));
    await contest(bench, 'state-machines', points.slice(0, 1), [digest]);
    await contest(bench, 'state-machines', points, entrants);
  },
};
