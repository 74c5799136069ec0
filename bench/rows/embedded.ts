/** Puts and gets of a service that embeds Holdfast, against those of a client of etcd. */
import { startEmbedded } from '../clusters/embedded-cluster.ts';
import { KEYS } from '../load/load-spec.ts';
import type { Figures } from '../measure/figures.ts';
import {
  contestOfLoads,
  etcd,
  inFlightPoints,
  VALUE_BYTES,
  type EtcdRequest,
  type LoadPoint,
} from './contestants.ts';
import { LOAD_COLUMNS, type Bench, type Entrant, type Family } from './family.ts';
import { ETCD_GET, ETCD_PUT } from './loads.ts';
import { etcdAsPeer } from './systems.ts';

type Operation = 'put' | 'get';

/** One process makes all calls. Most processes of a service are followers. */
const CALLERS = [
  ['file', 'follower'],
  ['file, on the leader', 'leader'],
] as const;

function entrants({ options }: Bench, operation: Operation): Entrant<LoadPoint>[] {
  const { warmUpMs, measureMs } = options;
  const load = { operation, endpoints: [], valueBytes: VALUE_BYTES, warmUpMs, measureMs };
  return CALLERS.map(([name, role]) => async () => {
    const cluster = await startEmbedded();
    await (await cluster.processOf(role)).fill(load.endpoints, KEYS);
    const measure = async ({ inFlight }: LoadPoint): Promise<Figures> => {
      const caller = await cluster.processOf(role);
      return await caller.load({ ...load, route: 'leader', inFlight }, () => cluster.cpuMs());
    };
    return { name, measure, stop: () => cluster.stop() };
  });
}

function familyOf(operation: Operation, calls: string, request: EtcdRequest): Family {
  const name = `embedded-${operation}`;
  return {
    name,
    about: `${calls} of 256 B by a follower, one of three processes that embed a replica`,
    columns: LOAD_COLUMNS,
    headline: 'perSecond',
    drawn: 'load',
    peerOf: etcdAsPeer,
    run: (bench) =>
      contestOfLoads(bench, name, inFlightPoints(bench), [
        ...entrants(bench, operation),
        ...etcd(bench, request),
      ]),
  };
}

export const embeddedPuts: Family = familyOf('put', 'durable puts', ETCD_PUT);
export const embeddedGets: Family = familyOf('get', 'linearizable gets', ETCD_GET);
