/** Adapts a node in this process for the HTTP gateway. */
import { FIRST_LEVEL, messageOf } from '../../base/index.ts';
import { fixedDeadline } from '../../client/time/call-deadline.ts';
import type { NodeStatus, RaftNode } from '../../node/index.ts';
import type { HttpNode, MemberReport } from '../../gateways/http/index.ts';
import { reportOf, type RunningServer } from '../../server/index.ts';
import type { RenewableTls } from '../../transport/index.ts';
import type { PageRegistries } from './page-registries.ts';
import { checksOf } from './readiness.ts';

/** The timeout for a member's status. A member that takes longer is shown as unreachable. */
const STATUS_TIMEOUT_MS = 1_000;

export function registryView(
  server: RunningServer,
  pages: PageRegistries,
): Omit<HttpNode, 'metrics'> {
  const status = (): NodeStatus => server.node.status();
  return {
    readiness: () => checksOf(status(), server.service.quarantined),
    level: () => server.registry.view.level,
    status: (login) => server.service.statusReport(login),
    members: () => membersOf(server, pages),
    get registry() {
      return pages.own.registry;
    },
    // Use a getter, since reinstalling the node replaces `server.service`.
    get logins() {
      return server.service.webLogins;
    },
    registryOf: (user) => pages.of(user),
    throughLeader: (user) => pages.throughLeader(user),
    queuesOf: ({ login }) => {
      const { view } = server.registry;
      return view.jobs?.queues().filter(({ name }) => view.mayReadQueue(login, name)) ?? [];
    },
    mayReadQueue: (login, name) => server.registry.view.mayReadQueue(login, name),
    close: () => pages.close(),
  };
}

async function membersOf(server: RunningServer, pages: PageRegistries): Promise<MemberReport[]> {
  const own = server.service.statusReport();
  const others = own.members.filter(({ id }) => id !== own.id);
  const { members } = pages.own;
  const deadline = fixedDeadline(members.environment, STATUS_TIMEOUT_MS);
  const asked = others.map(async ({ id, address }): Promise<MemberReport> => {
    try {
      return { id, address, status: await members.status(id, deadline) };
    } catch (error) {
      return { id, address, problem: messageOf(error) };
    }
  });
  return [{ id: own.id, address: own.address, status: own }, ...(await Promise.all(asked))];
}

/** The view of a node with a custom state machine. It has no registry, and serves no clients. */
export function machineView(
  node: RaftNode,
  clusterName: string,
  tls: Pick<RenewableTls, 'warning'> | undefined,
): Omit<HttpNode, 'metrics'> {
  const report = (): ReturnType<typeof reportOf> =>
    reportOf(node.status(), { revision: 0, clusterName, certificate: tls?.warning });
  return {
    readiness: () => checksOf(node.status(), undefined),
    level: () => node.status().level?.level ?? FIRST_LEVEL,
    status: report,
    members: () => {
      const own = report();
      const members = own.members.map(({ id, address }): MemberReport => {
        if (id === own.id) return { id, address, status: own };
        const problem = `${own.id} cannot ask other nodes for their status: ask ${id} over HTTP`;
        return { id, address, problem };
      });
      return Promise.resolve(members);
    },
  };
}
