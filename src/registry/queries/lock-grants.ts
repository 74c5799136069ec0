/** The `grants` query: when sessions got their locks. */
import { QUEUE_ENTRY_UNITS } from './lock-history.ts';
import { queueEntriesAt, queueOf } from './past-locks.ts';
import { MAX_QUERY_SCANNED, ScanBudget } from './scan.ts';
import { registryError } from '../limit-checks.ts';
import type { KeyVersion } from '../store/key-version.ts';
import type { LockQueue } from '../store/lock-queue.ts';
import type { RegistryState } from '../state.ts';
import { MAX_ASKED, type PastQuery } from '../schema/past-types.ts';
import type { QueryResponse } from '../schema/query-types.ts';
import type { QueueEntryRef } from '../schema/types.ts';
import type { Revision } from '../schema/basics.ts';

export function grants(
  state: RegistryState,
  now: number,
  { holders }: Extract<PastQuery, { type: 'grants' }>,
): QueryResponse {
  if (holders.length > MAX_ASKED) {
    const rule = `at most ${MAX_ASKED} at once`;
    return registryError('invalid-argument', `the grants of ${holders.length} locks: ${rule}`);
  }
  const budget = new ScanBudget(MAX_QUERY_SCANNED, false);
  const times = holders.map((holder) => {
    const queue = state.store.locks.queue(holder.name);
    const present = queue?.granted.get(holder.session);
    const noted = present?.token === holder.token ? present.grantedAt : undefined;
    if (noted !== undefined || queue === undefined || budget.spent) return noted;
    return grantInHistory(state, queue, holder, budget);
  });
  return { type: 'grants', revision: state.store.revision, clock: state.clock.steps(now), times };
}

/**
 * Finds a grant that this replica has not applied itself, or whose holder has left. It rebuilds the
 * queue as of the session's arrival, and lets the entries leave in their original order.
 */
function grantInHistory(
  state: RegistryState,
  present: LockQueue,
  { session, token }: QueueEntryRef,
  budget: ScanBudget,
): number | undefined {
  const { compactRevision } = state.compaction;
  const isArrival = token >= (compactRevision as number);
  const start = Math.max(token, compactRevision) as Revision;
  const queue = queueOf(present.key, queueEntriesAt(state, present, start, budget).values());
  budget.spend(QUEUE_ENTRY_UNITS * (queue.granted.size + queue.waiting.size));
  const own = queue.find(session);
  if (own?.token !== token) return undefined;
  if (queue.granted.has(session)) return isArrival ? own.entry.latest.time : undefined;
  const departures = [...queue.queueEntries()].flatMap((one) => {
    const tombstone = firstDeleteAfter(state.store.find(one.entry.key)!.latest, start, budget);
    return tombstone === undefined ? [] : [{ session: one.session, tombstone }];
  });
  departures.sort((a, b) => a.tombstone.modRevision - b.tombstone.modRevision);
  for (const one of departures) queue.leave(one.session, () => undefined, one.tombstone.time);
  return own.grantedAt;
}

function firstDeleteAfter(
  latest: KeyVersion,
  revision: Revision,
  budget: ScanBudget,
): KeyVersion | undefined {
  let found: KeyVersion | undefined;
  let version: KeyVersion | undefined = latest;
  for (; version !== undefined && version.modRevision > revision; version = version.previous) {
    budget.spend(1);
    if (version.deleted) found = version;
  }
  return found;
}
