/**
 * Measures the cost of authorization: a user with access closed, against an anonymous user with it
 * open.
 */
import { randomUUID } from 'node:crypto';
import { connect, type HoldfastClient } from '../../src/client/index.ts';
import { BenchCluster } from '../clusters/bench-cluster.ts';
import { ClientProcess } from '../load/client-handle.ts';
import { KEY_PREFIX, KEYS, type Login } from '../load/load-spec.ts';
import type { Contestant } from '../measure/rounds.ts';
import type { DurableStore } from '../options.ts';
import {
  contestOfLoads,
  inFlightPoints,
  stopBoth,
  VALUE_BYTES,
  type LoadPoint,
} from './contestants.ts';
import { LOAD_COLUMNS, type Bench, type Family } from './family.ts';

const IN_FLIGHT = [100, 1000];
const NODES = 3;

/** Adds a user who may read and write the keys of the loads only. Returns an admin. */
async function addUsers(
  endpoints: readonly string[],
  { user, password }: Login,
): Promise<HoldfastClient> {
  await using guest = await connect({ endpoints });
  const { access } = guest.registry;
  await access.addUser('admin', { password, roles: ['root'] });
  await access.addRole(user);
  await access.grant(user, { to: ['read', 'write'], prefix: KEY_PREFIX });
  await access.addUser(user, { password, roles: [user] });
  return await connect({ endpoints, user: 'admin', password });
}

/** Both contestants share the processes: two clusters differ by more than authorization costs. */
async function contest(
  bench: Bench,
  name: string,
  operation: 'put' | 'get',
  store: DurableStore,
): Promise<void> {
  const { warmUpMs, measureMs, profileDirectory } = bench.options;
  const cluster = await BenchCluster.start({ store, nodes: NODES, profileDirectory });
  const client = new ClientProcess();
  try {
    const { endpoints } = cluster;
    const user = { user: 'loads', password: randomUUID() };
    await client.fill(endpoints, KEYS);
    await using admin = await addUsers(endpoints, user);
    const { access } = admin.registry;
    const load = { operation, endpoints, valueBytes: VALUE_BYTES, warmUpMs, measureMs };
    const as = (login: Login | undefined): Contestant<LoadPoint> => ({
      name: `${store} ${login === undefined ? 'open' : 'closed'}`,
      measure: async ({ inFlight }) => {
        await (login === undefined ? access.disableAuth() : access.enableAuth());
        return await client.load({ ...load, route: 'leader', inFlight, login }, () =>
          cluster.cpuMs(),
        );
      },
      stop: async () => undefined,
    });
    const entrants = [undefined, user].map((login) => async () => as(login));
    await contestOfLoads(bench, name, inFlightPoints(bench, IN_FLIGHT), entrants);
  } finally {
    await stopBoth(client, cluster);
  }
}

function family(operation: 'put' | 'get', about: string): Family {
  const name = `${operation}-closed`;
  return {
    name,
    about: `${about}: a user with rights on one prefix, against a guest while access is open`,
    columns: LOAD_COLUMNS,
    headline: 'perSecond',
    peerOf: (contestant) =>
      contestant.endsWith(' closed') ? contestant.replace(' closed', ' open') : undefined,
    run: async (bench) => {
      for (const store of bench.options.stores) await contest(bench, name, operation, store);
    },
  };
}

export const closedPuts: Family = family('put', 'durable puts');
export const closedGets: Family = family('get', 'linearizable gets');
