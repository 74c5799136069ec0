/** The controls of a node that runs on this thread. */
import { checkKnownOptions, invalid, optionNames } from '../../base/index.ts';
import type { ConnectionTracker } from '../../connections/index.ts';
import type { MembershipChange, NodeId, NodeLogger, RaftNode } from '../../node/index.ts';
import { membersOf } from '../../server/index.ts';
import type { CertificateTexts, RenewableTls } from '../../transport/index.ts';
import { isOfSecret } from '../../wire/index.ts';
import type { NodeControls } from '../backends/backend.ts';
import type { Leaderships } from '../leaderships.ts';
import { ofProgram, processMetrics } from './process-metrics.ts';

export interface NodeContext {
  readonly address: string;
  readonly leading: Leaderships;
  readonly tls: RenewableTls | undefined;
  readonly log: NodeLogger;
  readonly connections: ConnectionTracker;
}

const TEXT_NAMES = optionNames<CertificateTexts>({ key: true, cert: true, ca: true });

/** @param node returns the current `RaftNode`, which a reinstall replaces */
export function raftControls(node: () => RaftNode, context: NodeContext): NodeControls {
  const { address, leading, tls, log, connections } = context;
  const { id } = node();
  return {
    id,
    address,
    leading,
    log,
    status: () => node().status(),
    metrics: () => [
      ...node().metrics().map(ofProgram),
      ...connections.metrics(),
      ...processMetrics(tls?.expiresAt),
    ],
    change: (change, options) => node().changeMembership(change as MembershipChange, options),
    transfer: (to, options) => node().transfer(to as NodeId | undefined, options),
    waitForLeader: (options) => node().waitForLeader(options),
    saveSnapshot: () => node().saveSnapshot(),
    certificateExpiresAt: () => tls?.expiresAt,
    renewCertificates: (next) => {
      const isAlone = membersOf(node().status()).length === 1;
      renewCertificates(tls, next, { id, address, isAlone });
    },
  };
}

export function renewCertificates(
  present: RenewableTls | undefined,
  next: CertificateTexts,
  owner: Parameters<RenewableTls['renew']>[1],
): void {
  checkKnownOptions('renewCertificates', next, TEXT_NAMES);
  if (present === undefined) {
    throw invalid('this node was started without TLS: restart it with the option `tls`');
  }
  if (isOfSecret(present)) {
    const rule = 'a node with a secret has no certificates to renew';
    throw invalid(`${rule}: restart it to replace the secret`);
  }
  present.renew(next, owner);
}
