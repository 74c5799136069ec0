/** etcd's API on both sides, with the same clients: `h2load`, and etcd's own client in Go. */
import { BenchCluster } from '../clusters/bench-cluster.ts';
import { ClientProcess } from '../load/client-handle.ts';
import { KEYS } from '../load/load-spec.ts';
import type { Figures } from '../measure/figures.ts';
import type { Contestant, Point } from '../measure/rounds.ts';
import { loadByGo } from '../peers/etcd-client.ts';
import { Etcd, type EtcdProgram } from '../peers/etcd.ts';
import {
  byH2load,
  inFlightPoints,
  type EtcdRequest,
  type EtcdServers,
  type LoadPoint,
} from './contestants.ts';
import { contest, ifEtcd, LOAD_COLUMNS, variantsOf } from './family.ts';
import type { Bench, Entrant, Family, Variant } from './family.ts';
import { ETCD_GET, ETCD_PUT, isStore } from './loads.ts';

const IN_FLIGHT = [100, 1000];
const NODES = 3;

interface ClientPoint extends LoadPoint {
  readonly client: 'h2load' | 'Go';
}

interface WatchPoint extends Point {
  readonly watchers: number;
  /** Between two puts. */
  readonly pauseMs: number;
}

type Measure<P> = (servers: EtcdServers, point: P) => Promise<Figures>;

async function ours<P extends Point>(
  { name, store, build }: Variant,
  measure: Measure<P>,
): Promise<Contestant<P>> {
  const cluster = await BenchCluster.start({ store, nodes: NODES, build, servesEtcd: true });
  const filler = new ClientProcess(build);
  await filler.fill(cluster.endpoints, KEYS);
  await filler.stop();
  const servers: EtcdServers = {
    leader: async () => cluster.endpoint(await cluster.leader()),
    cpuMs: () => cluster.cpuMs(),
  };
  return {
    name,
    measure: (point) => measure(servers, point),
    stop: () => cluster.stop(),
  };
}

async function theirs<P extends Point>(
  program: EtcdProgram,
  measure: Measure<P>,
): Promise<Contestant<P>> {
  const etcd = await Etcd.start(program);
  return { name: 'etcd', measure: (point) => measure(etcd, point), stop: () => etcd.stop() };
}

function entrants<P extends Point>(bench: Bench, measure: Measure<P>): readonly Entrant<P>[] {
  const stores = variantsOf(bench).map((variant) => () => ours(variant, measure));
  return [...stores, ...ifEtcd(bench, (program) => theirs(program, measure))];
}

const peerOf = (contestant: string): string | undefined =>
  isStore(contestant) ? 'etcd' : undefined;

function loads(
  name: string,
  about: string,
  operation: 'put' | 'range',
  request: EtcdRequest,
): Family {
  const run = (bench: Bench): Promise<void> => {
    const { warmUpMs, measureMs } = bench.options;
    const isShort = bench.options.summary || bench.earlier !== undefined;
    const clients: readonly ClientPoint['client'][] = isShort ? ['h2load'] : ['h2load', 'Go'];
    const points = inFlightPoints(bench, IN_FLIGHT).flatMap((point) =>
      clients.map((client): ClientPoint => ({
        ...point,
        label: `${point.label}, ${client}`,
        client,
      })),
    );
    const measure: Measure<ClientPoint> = async (servers, point) => {
      if (point.client === 'h2load') return await byH2load(bench, request, servers, point);
      const endpoint = await servers.leader();
      const { inFlight } = point;
      return await loadByGo({ endpoint, operation, inFlight, warmUpMs, measureMs }, () =>
        servers.cpuMs(),
      );
    };
    return contest(bench, name, points, entrants(bench, measure), {
      rehearsal: points.at(-clients.length)!,
    });
  };
  return { name, about, columns: LOAD_COLUMNS, headline: 'perSecond', peerOf, run };
}

export const etcdPuts: Family = loads(
  'etcd-put',
  "durable puts of 256 B by etcd's API, the same client on both, three nodes",
  'put',
  ETCD_PUT,
);

export const etcdGets: Family = loads(
  'etcd-get',
  "linearizable ranges of one key by etcd's API, the same client on both, three nodes",
  'range',
  ETCD_GET,
);

export const etcdWatches: Family = {
  name: 'etcd-watch',
  about: "from a put to the event at each of 1,000 watchers, by etcd's client in Go, three nodes",
  columns: [
    { figure: 'perSecond', title: 'events/s', digits: 0 },
    { figure: 'p50Ms', title: 'p50 ms', digits: 2 },
    { figure: 'p99Ms', title: 'p99 ms', digits: 2 },
    { figure: 'serverMicros', title: 'servers us/event', digits: 2 },
  ],
  headline: 'p99Ms',
  peerOf,
  run: (bench) => {
    const { warmUpMs, measureMs } = bench.options;
    const measure: Measure<WatchPoint> = async (servers, { watchers, pauseMs }) => {
      const endpoint = await servers.leader();
      return await loadByGo(
        { endpoint, operation: 'watch', watchers, pauseMs, warmUpMs, measureMs },
        () => servers.cpuMs(),
      );
    };
    const point = { label: '20 puts/s', watchers: 1000, pauseMs: 50 };
    // At the measurement's rate, a node would take minutes to JIT-compile the code path of a put.
    const rehearsal = { label: 'rehearsal', watchers: 10, pauseMs: 0 };
    return contest(bench, 'etcd-watch', [point], entrants(bench, measure), { rehearsal });
  },
};
