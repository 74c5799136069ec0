/** Measures lock and unlock, with a name for each worker, and with one name for all. */
import { BenchCluster } from '../clusters/bench-cluster.ts';
import { ClientProcess, microsEach } from '../load/client-handle.ts';
import { connectionsFor } from '../load/load-spec.ts';
import { latencyFigures, type Figures } from '../measure/figures.ts';
import type { Contestant } from '../measure/rounds.ts';
import { Etcd, type EtcdProgram } from '../peers/etcd.ts';
import { contended, uncontended, withOwnLease, type EtcdLockLoad } from '../peers/etcd-lock.ts';
import { VALUE_BYTES, type LoadPoint } from './contestants.ts';
import { isStore, LIMIT_OF_STORE, limitsOfStores } from './loads.ts';
import { contest, ifEtcd, LOAD_COLUMNS, variantsOf } from './family.ts';
import type { Bench, Entrant, Family, Variant } from './family.ts';

const IN_ETCD = { lock: uncontended, 'contended-lock': contended, 'with-lock': withOwnLease };

interface LockPoint extends LoadPoint {
  readonly operation: keyof typeof IN_ETCD;
}

const POINTS: readonly LockPoint[] = [
  { label: 'uncontended, 1 client', inFlight: 1, operation: 'lock' },
  { label: 'uncontended, 100 clients', inFlight: 100, operation: 'lock' },
  { label: 'contended by 100', inFlight: 100, operation: 'contended-lock' },
];
const WITH_LOCK_POINTS: readonly LockPoint[] = [
  { label: 'one at a time', inFlight: 1, operation: 'with-lock' },
  { label: '100 at once', inFlight: 100, operation: 'with-lock' },
];

function ours(bench: Bench, { name, store, build }: Variant): Entrant<LockPoint> {
  const { warmUpMs, measureMs, profileDirectory } = bench.options;
  return async () => {
    const cluster = await BenchCluster.start({ store, nodes: 3, build, profileDirectory });
    const client = new ClientProcess(build);
    const measure = (point: LockPoint): Promise<Figures> =>
      client.load(
        {
          operation: point.operation,
          endpoints: cluster.endpoints,
          route: 'leader',
          inFlight: point.inFlight,
          valueBytes: VALUE_BYTES,
          warmUpMs,
          measureMs,
        },
        () => cluster.cpuMs(),
      );
    const stop = async (): Promise<void> => {
      await client.stop();
      await cluster.stop();
    };
    return { name, measure, stop };
  };
}

async function startEtcd(bench: Bench, program: EtcdProgram): Promise<Contestant<LockPoint>> {
  const { warmUpMs, measureMs } = bench.options;
  const etcd = await Etcd.start(program);
  const measure = async (point: LockPoint): Promise<Figures> => {
    let before: number | undefined;
    const load: EtcdLockLoad & { readonly onBegun: () => void } = {
      endpoint: await etcd.leader(),
      connections: connectionsFor(point.inFlight),
      inFlight: point.inFlight,
      warmUpMs,
      measureMs,
      onBegun: () => void etcd.cpuMs().then((cpuMs) => (before = cpuMs)),
    };
    const { result, figures } = await IN_ETCD[point.operation](load);
    return {
      perSecond: result.perSecond,
      ...latencyFigures(result.latency),
      ...microsEach('serverMicros', before, await etcd.cpuMs(), result.calls),
      ...figures,
    };
  };
  return { name: 'etcd', measure, stop: () => etcd.stop() };
}

/**
 * A cycle is two writes, one after the other, so it reaches at most half of the limit's writes. A
 * contended lock waits for one write at a time, however many workers want it.
 */
function limits(bench: Bench): Entrant<LockPoint>[] {
  return limitsOfStores(bench).map((entrant) => async () => {
    const pipeline = await entrant();
    const measure = (point: LockPoint, run: number): Promise<Figures> =>
      pipeline.measure(
        { ...point, inFlight: point.operation === 'contended-lock' ? 1 : point.inFlight },
        run,
      );
    return { name: pipeline.name, measure, stop: () => pipeline.stop() };
  });
}

function runAll(bench: Bench, family: string, points: readonly LockPoint[]): Promise<void> {
  const entrants = [
    ...variantsOf(bench).map((variant) => ours(bench, variant)),
    ...ifEtcd(bench, (program) => startEtcd(bench, program)),
    ...limits(bench),
  ];
  return contest(bench, family, points, entrants, { rehearsal: points[1]! });
}

export const locks: Family = {
  name: 'locks',
  about: 'lock and unlock; etcd with a lease for each client, contended with its lock service',
  columns: [
    ...LOAD_COLUMNS,
    { figure: 'handOverP50Ms', title: 'hand-over p50', digits: 2 },
    { figure: 'handOverP99Ms', title: 'hand-over p99', digits: 2 },
  ],
  headline: 'perSecond',
  peerOf: (contestant) => (isStore(contestant) ? 'etcd' : undefined),
  limitOf: (contestant) => (isStore(contestant) ? LIMIT_OF_STORE[contestant] : undefined),
  run: (bench) => runAll(bench, 'locks', POINTS),
};

export const withLock: Family = {
  ...locks,
  name: 'with-lock',
  about: 'withLock of a free lock; etcd grants a lease, takes the lock, and revokes the lease',
  columns: LOAD_COLUMNS,
  run: (bench) => runAll(bench, 'with-lock', WITH_LOCK_POINTS),
};
