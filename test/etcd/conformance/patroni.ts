/**
 * Patroni keeps PostgreSQL available, with three nodes in place of etcd. It speaks JSON. Its
 * leases, transactions and watches decide which server leads.
 */
import { chmodSync } from 'node:fs';
import { dirname } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ProcessCluster } from '../../../jepsen-lite/real/process-cluster.ts';
import { until } from '../../support/until.ts';
import type { SuiteContext, Suite } from './suite.ts';
import { PostgresServer } from './postgres-server.ts';
import { leaderOf, withThreeNodes } from './three-nodes.ts';

const PATIENCE_MS = 60_000;
const POLL_MS = 200;
/** PostgreSQL must keep its leader this long after the leader of the nodes was killed. */
const CALM_MS = 5_000;

export const PATRONI: Suite = {
  name: 'patroni',
  packages: ['patroni', 'postgresql'],
  check: runSuite,
};

async function runSuite(context: SuiteContext): Promise<void> {
  const { directory, guard, report } = context;
  // PostgreSQL runs as its own user, which needs access to its files.
  for (const one of [dirname(directory), directory]) chmodSync(one, 0o711);
  await withThreeNodes(context, async (nodes) => {
    const common = { directory, endpoints: nodes.endpoints, guard };
    const servers: PostgresServer[] = [];
    try {
      for (const name of ['first', 'second']) {
        servers.push(await PostgresServer.start({ ...common, name }));
      }
      await failOver(nodes, servers, report);
    } catch (error) {
      report(`Patroni: ${String(error)}\n${servers.map(({ log }) => log).join('\n\n')}`, false);
    } finally {
      await Promise.all(servers.map((server) => server.stop()));
    }
  });
}

async function failOver(
  nodes: ProcessCluster,
  servers: readonly PostgresServer[],
  report: SuiteContext['report'],
): Promise<void> {
  const first = await leading(servers);
  const second = servers.find((server) => server !== first)!;
  await first.sql('create table rows (id int)');
  await until('the second server follows', async () => (await rows(second)) === 0, {
    withinMs: PATIENCE_MS,
    everyMs: POLL_MS,
  });
  for (const server of servers) server.watchOver();
  report('Patroni starts two servers of PostgreSQL, one of which leads', true);

  const leader = await leaderOf(nodes);
  await nodes.signal(leader, 'SIGKILL');
  let keepsLeader = true;
  for (const endMs = performance.now() + CALM_MS; performance.now() < endMs; await sleep(POLL_MS)) {
    keepsLeader &&= (await first.isLeader()) && !(await second.isLeader());
  }
  await first.sql('insert into rows values (1)');
  report('PostgreSQL keeps its leader when that of the nodes is killed', keepsLeader);
  nodes.startNode(leader);

  await until('the row is at both servers', async () => (await rows(second)) === 1, {
    withinMs: PATIENCE_MS,
    everyMs: POLL_MS,
  });
  await first.kill();
  const killedMs = performance.now();
  await until('the other server leads', () => second.isLeader(), {
    withinMs: PATIENCE_MS,
    everyMs: POLL_MS,
  });
  const seconds = Math.round((performance.now() - killedMs) / 1_000);
  // Patroni holds the lock a moment before PostgreSQL accepts writes.
  const isPromoted = async () => (await second.sql('select pg_is_in_recovery()')) === 'f';
  await until('the other server is promoted', isPromoted, {
    withinMs: PATIENCE_MS,
    everyMs: POLL_MS,
  });
  await second.sql('insert into rows values (2)');
  const isWhole = (await rows(second)) === 2;
  report(
    `the other server takes over ${seconds} s after the first was killed, with all rows`,
    isWhole,
  );
}

/** -1 if the server does not know the table, or does not work yet. */
function rows(server: PostgresServer): Promise<number> {
  return server.sql('select count(*) from rows').then(Number, () => -1);
}

async function leading(servers: readonly PostgresServer[]): Promise<PostgresServer> {
  let leader: PostgresServer | undefined;
  await until(
    'a server leads',
    async () => {
      for (const server of servers) if (await server.isLeader()) leader = server;
      return leader !== undefined;
    },
    { withinMs: PATIENCE_MS, everyMs: POLL_MS },
  );
  return leader!;
}
