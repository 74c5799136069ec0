/** Measures what a slow disk delays: the writes that wait for it, and no other calls. */
import { BenchCluster } from '../clusters/bench-cluster.ts';
import { ClientProcess } from '../load/client-handle.ts';
import { KEYS, type Operation } from '../load/load-spec.ts';
import type { Figures } from '../measure/figures.ts';
import type { Contestant, Point } from '../measure/rounds.ts';
import type { DurableStore } from '../options.ts';
import { VALUE_BYTES } from './contestants.ts';
import { contest, type Bench, type Family } from './family.ts';

interface SlowPoint extends Point {
  readonly latencyMs: number;
}

const IN_FLIGHT = 100;
const LATENCIES_MS = [0, 10];

async function start(bench: Bench, store: DurableStore): Promise<Contestant<SlowPoint>> {
  const { warmUpMs, measureMs, profileDirectory } = bench.options;
  const options = { store, nodes: 3, profileDirectory, probesStalls: true, hasSlowSyncs: true };
  const cluster = await BenchCluster.start(options);
  const [writer, reader] = [new ClientProcess(), new ClientProcess()];
  const { endpoints } = cluster;
  await writer.fill(endpoints, KEYS);
  const load = (who: ClientProcess, operation: Operation, inFlight: number): Promise<Figures> => {
    const times = { warmUpMs, measureMs };
    const spec = { operation, endpoints, route: 'leader' as const, inFlight };
    return who.load({ ...spec, ...times, valueBytes: VALUE_BYTES });
  };
  const measure = async ({ latencyMs }: SlowPoint): Promise<Figures> => {
    const leader = await cluster.leader();
    cluster.slowSyncs(latencyMs);
    await cluster.longestStall(leader);
    const [puts, gets] = await Promise.all([
      load(writer, 'put', IN_FLIGHT),
      load(reader, 'get', 1),
    ]);
    const stallMs = await cluster.longestStall(leader);
    cluster.slowSyncs(0);
    return { ...puts, getP50Ms: gets['p50Ms'] ?? NaN, getP99Ms: gets['p99Ms'] ?? NaN, stallMs };
  };
  const stop = async (): Promise<void> => {
    await Promise.all([writer.stop(), reader.stop()]);
    await cluster.stop();
  };
  return { name: store, measure, stop };
}

export const slowDisk: Family = {
  name: 'slow-disk',
  about:
    `durable puts at ${IN_FLIGHT} in flight, and linearizable gets beside them, one at a time, ` +
    'with a delay added to each fsync of three nodes',
  columns: [
    { figure: 'perSecond', title: 'puts/s', digits: 0 },
    { figure: 'p50Ms', title: 'put p50 ms', digits: 1 },
    { figure: 'getP50Ms', title: 'get p50 ms', digits: 2 },
    { figure: 'getP99Ms', title: 'get p99 ms', digits: 1 },
    { figure: 'stallMs', title: 'stall ms', digits: 1 },
  ],
  headline: 'perSecond',
  run: (bench) => {
    const points = LATENCIES_MS.map((latencyMs): SlowPoint => {
      return { label: `${latencyMs} ms longer`, latencyMs };
    });
    const entrants = bench.options.stores.map((store) => () => start(bench, store));
    return contest(bench, 'slow-disk', points, entrants, { rehearsal: points[0]! });
  },
};
