/** The controls of a replica. They are the same whether it is a voter, a standby or a spare. */
import { HoldfastError } from '../../../base/index.ts';
import type { ClusterRoute } from '../../../client/cluster-route.ts';
import { systemClientEnvironment } from '../../../client/index.ts';
import type { LinkRequest } from '../../../client/link/link.ts';
import { pollForLeader, type CallOptions } from '../../../node/index.ts';
import { membersOf } from '../../../server/index.ts';
import { renewCertificates } from '../../serving/raft-controls.ts';
import type { NodeControls } from '../backend.ts';
import type { ReplicaProcess } from './replica-process.ts';

const LEADER_POLL_MS = 20;

/** @param route takes the calls that only the leader serves */
export function replicaControls(process: ReplicaProcess, route: ClusterRoute): NodeControls {
  const { id, address } = process.setup.server;
  const { log, tls } = process.listeners;
  const call = (request: LinkRequest, { timeoutMs }: CallOptions) =>
    route.call(request, timeoutMs ?? process.setup.registry.requestTimeoutMs);
  return {
    id,
    address,
    log,
    leading: process.leaderships,
    registry: () => (process.served?.server.registry ?? process.emptyRegistry).view,
    status: () => process.status(),
    metrics: () => process.metrics(),
    change: (change, options) => call({ type: 'member', change }, options),
    transfer: (to, options) => call({ type: 'transfer', to: to ?? '' }, options),
    waitForLeader: (options) => waitForLeader(process, options),
    async saveSnapshot() {
      if (process.served !== undefined) return await process.served.node.saveSnapshot();
      const remedy = 'use a voter (see `holdfast status`)';
      const text = `${id} is a spare replica, with no data to save: ${remedy}`;
      throw new HoldfastError('invalid-argument', text);
    },
    certificateExpiresAt: () => tls?.expiresAt,
    renewCertificates(next) {
      const known = [...membersOf(process.status()), ...process.replica.status().replicas];
      const isAlone = known.every((one) => one.address === address);
      renewCertificates(tls, next, { id, address, isReplica: true, isAlone });
    },
  };
}

function waitForLeader(process: ReplicaProcess, options: CallOptions): Promise<string> {
  const { id, settings } = process.setup.server;
  const environment = systemClientEnvironment;
  return pollForLeader({
    id,
    environment,
    deadlineMs: environment.now() + (options.timeoutMs ?? settings.requestTimeoutMs),
    intervalMs: LEADER_POLL_MS,
    leader: () => {
      const { leader, role } = process.status();
      if (role === 'stopped') throw new HoldfastError('stopped', `${id} is not running`);
      return leader;
    },
  });
}
