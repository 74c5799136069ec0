/** Rewrites the store of a stopped node that has lost its majority, so that it can lead alone. */
import { ancestorsOfRestored, lineageOf, RECOVERED_SEED, withRecovery } from '../../base/index.ts';
import type { LogStore } from '../../log-store/index.ts';
import { initialMembership } from '../../raft/index.ts';
import type { LogIndex, Member, Membership, NodeId, Term } from '../../raft/index.ts';
import { recoveryNote } from '../../system/index.ts';
import type { Environment } from '../runtime/contract.ts';
import type { StateMachine } from '../runtime/state-machine.ts';
import { pacedChunks } from './initialize-cluster.ts';
import { newClusterId } from './shared-settings.ts';

/**
 * A recovered cluster begins at least this far above the survivor's last index and revision, in
 * case they are ahead of the clock. It must exceed the number of writes that the survivor lacks.
 */
export const LOST_WRITES = 10_000_000;

/** What a replica has of the cluster that it replaces. */
export interface Survivor {
  readonly id: NodeId;
  readonly member: Member;
  readonly clusterName: string;
  readonly clusterId: string;
  /** The newest membership; undefined if the store has no data. */
  readonly membership: Membership | undefined;
  /** The state at the end of the log. */
  readonly machine: StateMachine & {
    /** Keeps locks and jobs from new holders for `holdMs`. Returns where the state had ended. */
    beginHold(date: number): Readonly<Record<'revision' | 'time' | 'date' | 'holdMs', number>>;
    /** Returns what `beginAt` would for this state. The machine is useless afterwards. */
    intoSeed(index: number): AsyncIterable<Uint8Array>;
  };
  readonly lastIndex: number;
}

/**
 * Begins a cluster that descends from the survivor's, with this node as its only voter. As after
 * a restore, sessions have ended, and tokens exceed those of writes that the survivor lacks. The
 * new snapshot replaces the old data atomically, as one from a leader does.
 * @param store open
 */
export async function beginSuccessor(
  store: LogStore,
  { id, member, machine, ...old }: Survivor,
  environment: Environment,
): Promise<void> {
  const date = environment.date?.() ?? 0;
  const { revision, time, date: keptDate, holdMs } = machine.beginHold(date);
  const recovery = { date, keptRevision: revision, keptDate };
  const highest = Math.max(revision, old.lastIndex, lineageOf(old.clusterId).bootstrappedAt);
  const index = Math.max(Math.floor(date * 1_000), highest + LOST_WRITES) as LogIndex;
  const term = termAfter(store.getMetadata().term, environment);
  const seed = { digest: RECOVERED_SEED, ancestors: ancestorsOfRestored(old.clusterId) };
  const storeIds = new Map([[id, `${member.storeId} ${index}`]]);
  const clusterId = withRecovery(newClusterId(old.clusterName, storeIds, seed, index), recovery);
  const membership = { ...alone(old.membership, id, member), clusterId };
  const state = machine.intoSeed(index);
  await store.storeMetadata({ term, votedFor: undefined });
  await store.saveSnapshot({ index, term, time, membership }, pacedChunks(state, environment));
  await store.write({ compactThrough: index });
  const hold = `Locks and jobs wait ${Math.ceil(holdMs / 1_000)} s for their former holders to end`;
  const known = 'those known to be taken wait up to their own TTL';
  const level = revision === 0 ? 'error' : 'warn';
  environment.log(level, `${recoveryNote(recovery, date)}. ${hold}; ${known}`);
}

/** Keeps the level, the versions and the settings of a membership. */
function alone(membership: Membership | undefined, id: NodeId, member: Member): Membership {
  return { ...membership, ...initialMembership(membership?.clusterId ?? '', { [id]: member }) };
}

/** Terms are fencing tokens too, so the new one follows the date, as a new cluster's does. */
function termAfter(term: number, environment: Environment): Term {
  return Math.max(term + 1, Math.floor(environment.date?.() ?? 0)) as Term;
}
