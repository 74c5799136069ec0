/** Checks whether a node's peer list fits the cluster that its store belongs to. */
import { HoldfastError } from '../../base/index.ts';
import type { Membership, NodeId } from '../../raft/index.ts';
import type { NodeOptions } from '../runtime/contract.ts';
import { wasBootstrappedBy } from './shared-settings.ts';

/**
 * Compares the peer list with the members in the store. After membership changes it accepts the
 * initial list, the current members, and any list in between that names another member. It throws
 * for a list that never matched the membership. Returns lines to log.
 */
export function checkConfiguration(
  options: NodeOptions,
  storeId: string,
  membership: Membership,
): string[] {
  const { id, peers } = options;
  const ids = Object.keys(membership.members) as NodeId[];
  const owner = ids.find((other) => membership.members[other]!.storeId === storeId);
  if (owner !== undefined && owner !== id) {
    const text = `this store belongs to ${owner}, not to ${id}: start it with --id ${owner}`;
    const other = `or use the data directory of node ${id}`;
    throw new HoldfastError('configuration-mismatch', `${text} (the option id), ${other}`);
  }
  if (peers.size === 0 || membership.clusterId === '') return [];
  const same = peers.size === ids.length && ids.every((other) => peers.has(other));
  if (!same && !wasBootstrappedBy(membership.clusterId, peers.keys())) {
    const changed = !wasBootstrappedBy(membership.clusterId, ids);
    const others = [...peers.keys()].filter((other) => other !== id);
    const overlaps = others.length === 0 || others.some((other) => ids.includes(other));
    const text =
      `the peer list names ${[...peers.keys()].join(', ')}, but the members of the stored ` +
      `cluster ${membership.clusterId} are ${ids.join(', ')}`;
    if (!changed || !overlaps) {
      const advice = 'correct the list, or use another data directory';
      throw new HoldfastError('configuration-mismatch', `${text}; ${advice}`);
    }
    // A peer list that names only this node counts as no list, so it gets no warning.
    const effect = 'this node uses the stored members. Update the list before its next start';
    return others.length === 0 ? [] : [`${text}; ${effect}`];
  }
  return ids.flatMap((other) => {
    const listed = peers.get(other);
    const { address } = membership.members[other]!;
    // This node's own address may differ without a warning, since it does not dial itself.
    if (other === id || listed === undefined || listed === address) return [];
    const text = `the peer list has ${other} at ${listed}, but the membership has it at ${address}`;
    return [`${text}: this node tries both addresses. Correct the list if it is out of date`];
  });
}
