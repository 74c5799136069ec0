/**
 * Measures the cost of a put as the number of keys grows: in the state machine alone, and in a
 * cluster.
 */
import { BenchCluster } from '../clusters/bench-cluster.ts';
import { ClientProcess } from '../load/client-handle.ts';
import type { Figures } from '../measure/figures.ts';
import type { Contestant, Point } from '../measure/rounds.ts';
import type { Cost } from '../registry/cost-per-put.ts';
import { measureApart } from './separate-process.ts';
import type { Measurement } from '../registry/measurement.ts';
import type { Memory } from '../registry/memory.ts';
import { VALUE_BYTES } from './contestants.ts';
import { contest, LOAD_COLUMNS, rehearse, stateless, type Bench, type Family } from './family.ts';

export interface KeysPoint extends Point {
  readonly keys: number;
}

const QUICK_SIZES = [1_000, 100_000];
const SIZES = [1_000, 10_000, 100_000, 1_000_000];
const IN_FLIGHT = 100;

export function sizePoints(bench: Bench): KeysPoint[] {
  return (bench.options.quick ? QUICK_SIZES : SIZES).map((keys) => ({
    label: `${keys.toLocaleString('en')} keys`,
    x: keys,
    keys,
  }));
}

const COSTS: readonly [name: string, measurement: (keys: number) => Measurement][] = [
  ['overwrite, random', (keys) => ({ type: 'overwrite', keys, order: 'random' })],
  ['overwrite, sequential', (keys) => ({ type: 'overwrite', keys, order: 'sequential' })],
  ['insert, random', (keys) => ({ type: 'insert', keys, order: 'random' })],
  ['insert, sequential', (keys) => ({ type: 'insert', keys, order: 'sequential' })],
  ['limit: a bare Map', (keys) => ({ type: 'bareMap', keys })],
];

export const apply: Family = {
  name: 'apply',
  about: 'CPU time of a put in the state machine alone, keys of 24 B, values of 64 B',
  columns: [
    { figure: 'putMicros', title: 'us/put', digits: 2 },
    { figure: 'collectingMicros', title: 'collecting us', digits: 2 },
  ],
  headline: 'putMicros',
  drawn: 'size',
  limitOf: (contestant) => (contestant.startsWith('limit') ? undefined : 'limit: a bare Map'),
  run: (bench) =>
    contest(
      bench,
      'apply',
      sizePoints(bench),
      COSTS.map(([name, measurement]) =>
        stateless(name, async ({ keys }) => {
          const cost = await measureApart<Cost>(measurement(keys));
          return { putMicros: cost.perPut / 1000, collectingMicros: cost.collecting / 1000 };
        }),
      ),
    ),
};

export const memory: Family = {
  name: 'memory',
  about: 'heap of the state machine in addition to keys and values',
  columns: [
    { figure: 'bytesWithHistory', title: 'B/key with history', digits: 0 },
    { figure: 'bytesCompacted', title: 'B/key compacted', digits: 0 },
  ],
  headline: 'bytesCompacted',
  drawn: 'size',
  run: (bench) =>
    contest(bench, 'memory', sizePoints(bench).slice(1), [
      stateless('registry', async ({ keys }) => {
        const figures = await measureApart<Memory>({ type: 'memory', keys });
        return { bytesWithHistory: figures.withHistory, bytesCompacted: figures.compacted };
      }),
    ]),
};

/** A cluster that gets more keys from point to point, or keeps a fixed number. */
async function cluster(
  bench: Bench,
  name: string,
  constant?: number,
): Promise<Contestant<KeysPoint>> {
  const { warmUpMs, measureMs, profileDirectory } = bench.options;
  const nodes = await BenchCluster.start({
    store: 'sqlite',
    nodes: 3,
    hasLargeHeap: true,
    profileDirectory,
  });
  const client = new ClientProcess();
  let filled = 0;
  const load = (keys: number): Promise<Figures> => {
    const { endpoints } = nodes;
    const target = { endpoints, route: 'leader', inFlight: IN_FLIGHT } as const;
    const work = { operation: 'put', valueBytes: VALUE_BYTES, keys, warmUpMs, measureMs } as const;
    return client.load({ ...target, ...work }, () => nodes.cpuMs());
  };
  const measure = async (point: KeysPoint): Promise<Figures> => {
    const keys = constant ?? point.keys;
    if (filled < keys) {
      await client.fill(nodes.endpoints, keys);
      await rehearse(bench, () => load(keys));
      filled = keys;
    }
    const figures = await load(keys);
    const usage = await nodes.usage(await nodes.leader());
    return { ...figures, ...(usage && { residentMiB: usage.residentMiB }) };
  };
  const stop = async (): Promise<void> => {
    await client.stop();
    await nodes.stop();
  };
  return { name, measure, stop };
}

/**
 * A cluster that is measured alternately with the growing one, since the machine's speed changes.
 */
const FEW_KEYS = 'sqlite, 1,000 keys';

export const keys: Family = {
  name: 'keys',
  about: `durable puts of 256 B at ${IN_FLIGHT} in flight for a number of keys, three nodes`,
  columns: [...LOAD_COLUMNS, { figure: 'residentMiB', title: 'leader MiB', digits: 0 }],
  headline: 'perSecond',
  drawn: 'size',
  limitOf: (contestant) => (contestant === FEW_KEYS ? undefined : FEW_KEYS),
  run: (bench) => {
    const entrants = [() => cluster(bench, 'sqlite'), () => cluster(bench, FEW_KEYS, 1_000)];
    return contest(bench, 'keys', sizePoints(bench).slice(1), entrants);
  },
};
