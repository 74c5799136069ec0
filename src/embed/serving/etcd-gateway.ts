/** Connects the etcd gateway to a node, which serves it on its own port. */
import { connectionOf } from '../../connections/index.ts';
import type { EtcdNode } from '../../gateways/etcd/index.ts';
import type { NodeStatus } from '../../node/index.ts';
import { clientOn, GatewayBackpressure, type RunningServer } from '../../server/index.ts';

function conditionOf(status: NodeStatus): ReturnType<EtcdNode['condition']> {
  const { role, removed, leader, catchingUp } = status;
  if (role === 'joining' || role === 'stopped' || removed === true) return 'outside';
  if (leader !== undefined) return catchingUp === undefined ? 'current' : 'behind';
  // Without a leader, ignore `catchingUp`: after a restart it stays set until a leader is found,
  // which may never happen.
  return status.appliedIndex < status.commitIndex ? 'behind' : 'leaderless';
}

/**
 * Adapts the node for the etcd server. Always uses the current service: a reinstall replaces it.
 */
export function etcdView(server: RunningServer, usesTls: boolean, version: string): EtcdNode {
  // One backpressure state per socket, shared by gRPC and JSON: a proxy may send both over one
  // connection.
  const backlogs = new WeakMap<object, GatewayBackpressure>();
  return {
    usesTls,
    version,
    condition: () => conditionOf(server.node.status()),
    get isQuarantined() {
      return (server.service.quarantined ?? server.registry.view.divergence) !== undefined;
    },
    limits: () => ({
      maxTxnOps: server.registry.view.limits.maxTxnOps,
      maxCommandBytes: server.service.limits.maxCommandBytes,
    }),
    stateBytes: () => {
      const { heapBytes, valueBytes } = server.registry.memory;
      return Math.ceil(heapBytes + valueBytes);
    },
    openReader: (revisions) => server.registry.view.openReader(revisions),
    watchWindowBytes: server.service.limits.watchWindowBytes,
    level: () => server.registry.view.level,
    revision: () => server.registry.view.revision,
    compactRevision: () => server.registry.view.compactRevision,
    takeoverRevision: () => server.registry.view.takeoverRevision,
    status: () => server.service.statusReport(),
    shownLease: (session) => server.registry.view.shownLease(session),
    get logins() {
      return server.service.webLogins;
    },
    openChannel: (events) => server.service.openChannel(events),
    admit: (socket) => {
      const connection = connectionOf(socket);
      const rejection = connection.admit();
      if (rejection !== undefined) return rejection;
      // Read now, since a closed socket no longer has its address.
      const client = clientOn(socket);
      const create = () => new GatewayBackpressure(connection, server.service.limits);
      const backlog = backlogs.getOrInsertComputed(socket, create);
      return {
        connection,
        get isGuest() {
          return server.service.webLogins.isGuest(socket);
        },
        channelsFor: (login, software) => {
          const named = { ...client, software };
          return (events) => server.service.openGatewayChannel(events, named, backlog, login);
        },
      };
    },
  };
}
