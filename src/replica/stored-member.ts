/** What the store of a replica holds at its start. */
import { createHash } from 'node:crypto';
import { HoldfastError } from '../base/index.ts';
import {
  checkComplete,
  isBlank,
  markedBy,
  type LogStore,
  type RecoveredLog,
} from '../log-store/index.ts';
import {
  checkNotOutdated,
  EMPTY_SEED_INDEX,
  isSeed,
  protectionIn,
  writeSeed,
  type Environment,
  type NodeId,
  type Protection,
} from '../node/index.ts';
import { decodeMembership, abandonedStoreId, NO_TERM } from '../raft/index.ts';
import type { LoggedMembership, Seal } from '../raft/index.ts';
import type { LogPosition } from './gate-view.ts';

/**
 * The placeholder address in a seed (a new cluster's initial state) that a replica writes for its
 * own bootstrap. Such a seed is not a restored backup, and may be discarded at the next start.
 */
export const OWN_SEED_ADDRESS = 'bootstrap.invalid:1';
/** Precedes the cluster's id in a spare's store, in place of a vote. No node has such an id. */
const SPARE_MARK = 'a spare of ';

export interface StoredMember {
  /** The id of the store's cluster; '' for a store without data. */
  readonly clusterId: string;
  /** The node id; undefined if no membership in the store names this store. */
  readonly id: string | undefined;
  /** The cluster in which a store without data was that of a spare; '' for none. */
  readonly formerClusterId: string;
  /** The last log index, if this store's node is the only voter, and would lead at once. */
  readonly soleVoterUpTo?: number | undefined;
  /** Absent for a store without data. */
  readonly log?: LogPosition;
  readonly seal?: Seal | undefined;
  readonly protection?: Protection | undefined;
}

/**
 * Reads the store, and keeps it locked. The remains of an interrupted bootstrap or join are
 * deleted: another cluster may exist by now.
 * @throws HoldfastError `configuration-mismatch` for a store with a restored backup;
 * `corrupt-data` for an incomplete copy, and for a store that is marked as out of date
 */
export async function readStoredMember(
  store: { take(): Promise<RecoveredLog>; empty(): Promise<void> },
  environment: Environment,
): Promise<StoredMember> {
  const recovered = await store.take();
  for (const line of recovered.repaired) environment.log('warn', line);
  const operation = markedBy(recovered.metadata);
  if (operation === 'copy') checkComplete(recovered);
  checkNotOutdated(recovered.metadata);
  const memberships = membershipsOf(recovered);
  const newest = memberships.at(-1);
  if (newest !== undefined && !isSeed(newest)) {
    const storeIds = [recovered.storeId, abandonedStoreId(recovered.storeId)];
    const members = memberships.flatMap((one) => Object.entries(one.members));
    const own = members.findLast(([, { storeId }]) => storeIds.includes(storeId));
    const isSole = [...newest.voters, ...newest.outgoing].every((voter) => voter === own?.[0]);
    const soleVoterUpTo = isSole ? recovered.lastIndex : undefined;
    const log = endOf(recovered, newest.clusterId);
    const { clusterId, seal } = newest;
    const protection = protectionIn(recovered.metadata);
    return { clusterId, id: own?.[0], formerClusterId: '', soleVoterUpTo, log, seal, protection };
  }
  const addresses = Object.values(newest?.members ?? {}).map(({ address }) => address);
  if (operation === 'restore' || addresses.some((address) => address !== OWN_SEED_ADDRESS)) {
    const remedy = 'empty the store, and give all replicas the backup as the option `restore`';
    const text = `this store holds a restored backup for a node with \`peers\`: ${remedy}`;
    throw new HoldfastError('configuration-mismatch', text);
  }
  if (!isBlank(recovered)) await store.empty();
  const vote = recovered.metadata.votedFor ?? '';
  const formerClusterId = vote.startsWith(SPARE_MARK) ? vote.slice(SPARE_MARK.length) : '';
  return { clusterId: '', id: undefined, formerClusterId };
}

/**
 * Call it before a start without backups.
 * @throws HoldfastError `configuration-mismatch`
 */
export function checkUnsealed(seal: Seal | undefined, mayLoseData: boolean = false): void {
  if (seal !== 'closed' || mayLoseData) return;
  const rule =
    'these data have a final backup, which would still look complete after a write without ' +
    '`backups`';
  const remedy =
    'Set HOLDFAST_BACKUPS again. To turn backups off, start a service once with ' +
    'HOLDFAST_MAY_LOSE_DATA=true and delete the old backups, or remove the option from replicas ' +
    'in a rolling deploy';
  throw new HoldfastError('configuration-mismatch', `${rule}. ${remedy}`);
}

export function endOf(
  { termRuns, snapshot, lastIndex }: RecoveredLog,
  clusterId: string,
): LogPosition {
  return { clusterId, term: termRuns.at(-1)?.term ?? snapshot?.term ?? 0, index: lastIndex };
}

/** Records the cluster in an open store without data. A node that joins overwrites the mark. */
export function markAsSpare(store: LogStore, clusterId: string): Promise<void> {
  return store.storeMetadata({ term: NO_TERM, votedFor: `${SPARE_MARK}${clusterId}` as NodeId });
}

/** Lists the memberships in a store, the oldest first. */
export function membershipsOf({ snapshot, membershipEntries }: RecoveredLog): LoggedMembership[] {
  const logged = membershipEntries.map(({ data }) => decodeMembership(data));
  return snapshot === undefined ? logged : [snapshot.membership, ...logged];
}

interface NewCluster {
  readonly id: string;
  readonly clusterName: string;
  readonly ancestors?: readonly string[];
}

/**
 * Writes an empty state as the seed (initial state) of a new cluster. The cluster's first revision,
 * fencing token and term then derive from the date, so they exceed those of any cluster that was
 * lost before.
 */
export function writeEmptySeed(
  store: LogStore,
  { id, clusterName, ancestors = [] }: NewCluster,
  state: AsyncIterable<Uint8Array>,
  environment: Environment,
): Promise<void> {
  const seed = {
    digest: createHash('sha256').digest('hex'),
    ancestors,
    clusterName,
    id: id as NodeId,
    peers: new Map([[id as NodeId, OWN_SEED_ADDRESS]]),
    index: EMPTY_SEED_INDEX,
    time: 0,
  };
  return writeSeed(store, seed, state, { newStoreId: environment.newId(), operation: 'bootstrap' });
}
