/** The readiness checks: whether a node can serve clients. */
import type { Check } from '../../gateways/http/index.ts';
import type { NodeStatus } from '../../node/index.ts';

/**
 * Returns the readiness checks of a node, each with its fault if it fails. `quarantined` is the
 * reason for the node's quarantine, if any.
 */
export function checksOf(status: NodeStatus, quarantined: string | undefined): readonly Check[] {
  const { role, leader, unhealthy, catchingUp, machineFault } = status;
  const isMember = role !== 'joining' && role !== 'stopped';
  return [
    { name: 'member', fault: isMember ? undefined : `it is ${role}` },
    { name: 'leader', fault: leader === undefined ? 'it knows no leader' : undefined },
    { name: 'log', fault: catchingUp === undefined ? undefined : `it ${catchingUp}` },
    { name: 'machines', fault: machineFault && `it ${machineFault}` },
    { name: 'store', fault: unhealthy },
    { name: 'quarantine', fault: quarantined },
  ];
}
