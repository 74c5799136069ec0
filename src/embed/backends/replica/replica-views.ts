/** Adapts a replica for the HTTP gateway, as a member and as a spare. */
import { NEWEST_LEVEL } from '../../../base/index.ts';
import type { Check, HttpNode } from '../../../gateways/http/index.ts';
import type { Replica } from '../../../replica/index.ts';

/**
 * Reports the replica's readiness rather than its node's, so a replica stays ready without a
 * leader.
 */
function readinessOf(replica: Replica): Check[] {
  const { waitsFor } = replica.status();
  if (waitsFor !== '') return [{ name: 'replica', fault: waitsFor }];
  return [{ name: 'replica', fault: undefined, advice: replica.advice || undefined }];
}

export function memberView(node: HttpNode, replica: Replica): HttpNode {
  // Inherit from the node's view: a copy would evaluate its getters only once.
  return Object.assign(Object.create(node) as HttpNode, {
    readiness: () => readinessOf(replica),
    health: () => [...readinessOf(replica), ...node.readiness()],
  });
}

export function spareView(
  { metrics, status }: Pick<HttpNode, 'metrics' | 'status'>,
  replica: Replica,
  mayBeClosed: boolean,
): HttpNode {
  return {
    spare: { mayBeClosed },
    readiness: () => readinessOf(replica),
    health: () => [
      ...readinessOf(replica),
      { name: 'leader', fault: status().leader === '' ? 'it knows no leader' : undefined },
    ],
    level: () => NEWEST_LEVEL,
    metrics,
    status,
    members: () => Promise.resolve([]),
  };
}
