/**
 * Which events of a range a watch receives. A filter is a number, so that watches with equal
 * filters can be grouped.
 */
import type { WatchFilter } from '../../protocol/index.ts';
import {
  causeNumber,
  isReserved,
  QUEUE_KEY_PREFIX,
  parseQueueKey,
  queueKey,
  type KeyEvent,
  type KeyRange,
  type KeyRecord,
  type RevisionEvents,
} from '../../registry/index.ts';
import type { Brand } from '../../base/index.ts';

/**
 * A bit set that selects events: puts, deletes, previous records, and then one bit for each cause
 * of a change.
 */
export type EventFilter = Brand<number, 'EventFilter'>;

const PUTS = 1;
const DELETES = 2;
const PREVIOUS = 4;
const FIRST_CAUSE = 8;
const ANY_CAUSE = 0x1fff_fff8;
const ALL_EVENTS = PUTS | DELETES | ANY_CAUSE;
/** The flag of a watch that `withBrokenLocks` has extended. */
const BROKEN_LOCKS = 0x2000_0000;

/** The events that a watch receives. */
export interface WatchSelection extends KeyRange {
  readonly filter: EventFilter;
}

export function eventFilter({ types, causes, previous }: WatchFilter): EventFilter {
  let filter = previous ? PREVIOUS : 0;
  if (types !== 'delete') filter |= PUTS;
  if (types !== 'put') filter |= DELETES;
  if (causes.length === 0) filter |= ANY_CAUSE;
  for (const cause of causes) filter |= FIRST_CAUSE << causeNumber(cause);
  return filter as EventFilter;
}

/** Whether events include the previous record of the key. */
export function wantsPrevious(filter: EventFilter): boolean {
  return (filter & PREVIOUS) !== 0;
}

/**
 * Extends a watch to broken locks. From cluster level 2 on, lock queue entries are stored under
 * reserved keys, which sort before all other keys. So the range is widened to start at the reserved
 * keys, and `shownWithLocks` filters out the unrequested events. The client receives a queue entry
 * under the key that the entry had at level 1.
 */
export function withBrokenLocks({ start, end, filter }: WatchSelection): WatchSelection {
  return { start: QUEUE_KEY_PREFIX + start, end, filter: (filter | BROKEN_LOCKS) as EventFilter };
}

/**
 * Converts an event for a watch that `withBrokenLocks` has extended. Returns undefined for an event
 * that the client did not request.
 */
function shownWithLocks({ start, end }: KeyRange, event: KeyEvent): KeyEvent | undefined {
  const { record, previous, cause } = event;
  const queueEntry =
    isReserved(record.key) && cause === 'broken' ? parseQueueKey(record.key) : undefined;
  if (queueEntry === undefined && isReserved(record.key)) return undefined;
  const key = queueEntry === undefined ? record.key : queueKey(queueEntry.name, queueEntry.session);
  const isWithin = key >= start.slice(QUEUE_KEY_PREFIX.length) && (end === undefined || key < end);
  if (!isWithin) return undefined;
  if (queueEntry === undefined) return event;
  return { ...event, record: renamed(record, key), previous: previous && renamed(previous, key) };
}

/**
 * Returns the record under another key. The value is copied, since the event may be encoded after
 * the store has reused that memory.
 */
function renamed(record: KeyRecord, key: string): KeyRecord {
  const { createRevision, modRevision, version, session, expiresAt, node, time } = record;
  const value = new Uint8Array(record.value);
  return { key, value, createRevision, modRevision, version, session, expiresAt, node, time };
}

function passes(filter: EventFilter, event: KeyEvent): boolean {
  if ((filter & (event.type === 'put' ? PUTS : DELETES)) === 0) return false;
  return (filter & (FIRST_CAUSE << causeNumber(event.cause))) !== 0;
}

/** Returns the revisions that still have events after filtering. */
export function selectEvents(
  revisions: readonly RevisionEvents[],
  selection: WatchSelection,
): readonly RevisionEvents[] {
  const { filter } = selection;
  if ((filter & ALL_EVENTS) === ALL_EVENTS) return revisions;
  const selected: RevisionEvents[] = [];
  for (const one of revisions) {
    let events = one.events.filter((event) => passes(filter, event));
    if ((filter & BROKEN_LOCKS) !== 0) {
      events = events.flatMap((event) => shownWithLocks(selection, event) ?? []);
      if (events.length > 0) selected.push({ revision: one.revision, events });
      continue;
    }
    if (events.length === one.events.length) selected.push(one);
    else if (events.length > 0) selected.push({ revision: one.revision, events });
  }
  return selected;
}
