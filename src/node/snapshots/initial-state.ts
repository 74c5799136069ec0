/**
 * Each initial member saves what its own machine holds as the cluster's first state. So they
 * compare digests at the bootstrap, and the cluster's id covers the one that they have agreed on.
 */
import { createHash } from 'node:crypto';
import { HoldfastError } from '../../base/index.ts';
import { FIRST_MACHINE_VERSION, memberOf } from '../../raft/index.ts';
import type { NodeId, SnapshotMeta } from '../../raft/index.ts';
import { newClusterId } from '../bootstrap/shared-settings.ts';
import type { NodeOptions } from '../runtime/contract.ts';
import { captureState } from './state-capture.ts';

const OTHER_STATE =
  'the state machine does not have the state with which its cluster has begun, and this node has ' +
  'no snapshot yet. Put its database back, or empty its store: it then gets the state from the ' +
  'leader';

export async function digestOfState({ stateMachine, environment }: NodeOptions): Promise<string> {
  const position = { index: 0, time: 0, version: FIRST_MACHINE_VERSION };
  const { chunks, end } = captureState(stateMachine, position, environment);
  const hash = createHash('sha256');
  try {
    for await (const chunk of chunks) hash.update(chunk);
  } finally {
    await end();
  }
  return hash.digest('hex');
}

/**
 * Checks the machine of a node that has its bootstrap record, but has saved no state. It may have
 * been killed since the comparison, and lost its database.
 *
 * @param known the machine's digest, if this start has computed it
 * @throws HoldfastError `configuration-mismatch`
 */
export async function checkInitialState(
  options: NodeOptions,
  storeId: string,
  { membership, index }: SnapshotMeta,
  known?: string,
): Promise<void> {
  // Any other node gets a snapshot from the leader.
  if (memberOf(membership, options.id)?.storeId !== storeId) return;
  const members = Object.entries(membership.members);
  const storeIds = new Map(members.map(([id, member]) => [id as NodeId, member.storeId]));
  const hasBegunWith = (digest?: string): boolean =>
    membership.clusterId === newClusterId(options.clusterName, storeIds, undefined, index, digest);
  // A single node compares nothing, and neither did release 0.8.0.
  if (members.length === 1 || hasBegunWith(undefined)) return;
  if (hasBegunWith(known ?? (await digestOfState(options)))) return;
  throw new HoldfastError('configuration-mismatch', OTHER_STATE);
}
