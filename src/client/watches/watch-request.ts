/** Converts the options of `watch` to a request, and the events in a response to public items. */
import { invalid } from '../../base/index.ts';
import type { WatchFilter } from '../../protocol/index.ts';
import {
  type ByteString,
  FIRST_CLIENT_KEY,
  type KeyEvent,
  type RevisionEvents,
} from '../../registry/schema/index.ts';
import { knownOptions } from '../values/option-names.ts';
import { wholeNumber } from '../values/arguments.ts';
import { toReadRecord, encodeKey, prefixRange } from '../values/records.ts';
import type { WatchCause, WatchEvent, WatchOptions, WatchProgress } from '../api/watches.ts';

/** The valid values of the option `causes`. The `Record` type ensures that none is missing. */
const CAUSES: Readonly<Record<WatchCause, true>> = {
  request: true,
  expired: true,
  sessionEnded: true,
  broken: true,
};

/** What a watch observes: its key range and filter. These stay the same across reconnects. */
export interface WatchSubject {
  readonly start: ByteString;
  readonly end: ByteString | undefined;
  readonly filter: WatchFilter;
  /**
   * Whether `start` names a lock queue entry, which the watch follows under whichever key it is
   * stored.
   */
  readonly isPlace?: boolean;
}

/** @throws HoldfastError `invalid-argument` or `invalid-key` for invalid options */
export function watchSubject(
  options: Omit<WatchOptions, 'progress'>,
): WatchSubject & { readonly from: number } {
  knownOptions('watch', options);
  const from = wholeNumber(options.from ?? 0, 'from');
  return { ...watchRange(options), from, filter: watchFilter(options) };
}

function watchRange({ key, prefix, start, end }: WatchOptions): Omit<WatchSubject, 'filter'> {
  const ranged = start !== undefined || end !== undefined;
  if ([key !== undefined, prefix !== undefined, ranged].filter(Boolean).length > 1) {
    throw invalid('a watch takes key, prefix, or start and end: only one of these');
  }
  if (key !== undefined) {
    const encoded = encodeKey(key);
    return { start: encoded, end: `${encoded}\0` };
  }
  if (ranged) {
    const first = start === undefined ? FIRST_CLIENT_KEY : encodeKey(start, 'start');
    const before = end === undefined ? undefined : encodeKey(end, 'end');
    if (before === undefined || before > first) return { start: first, end: before };
    throw invalid('the end of a watch range must be after its start, in byte order');
  }
  return prefixRange(prefix);
}

function watchFilter({ events, causes, previous }: WatchOptions): WatchFilter {
  if (events !== undefined && events !== 'put' && events !== 'delete') {
    throw invalid(`events is '${String(events)}': use put or delete, or omit it for both`);
  }
  if (causes !== undefined && !(Array.isArray(causes) && causes.length > 0)) {
    throw invalid('causes must be a list of at least one cause');
  }
  for (const cause of causes ?? []) {
    if (Object.hasOwn(CAUSES, cause)) continue;
    throw invalid(`causes has '${String(cause)}': use ${Object.keys(CAUSES).join(', ')}`);
  }
  const named = [...new Set(causes ?? [])];
  return { types: events ?? 'all', causes: named, previous: previous !== false };
}

/**
 * Appends the items that a watch yields for one revision. A revision without events is a progress
 * mark.
 */
export type AppendItems<Item> = (items: Item[], revision: RevisionEvents) => void;

type Items = (WatchEvent | WatchProgress)[];

export function appendEvents(items: Items, { revision, events }: RevisionEvents): void {
  const lastIndex = events.length - 1;
  events.forEach((event, i) => items.push(watchEvent(event, revision, i === lastIndex)));
}

export function appendEventsAndProgress(items: Items, one: RevisionEvents): void {
  if (one.events.length === 0) items.push({ type: 'progress', revision: one.revision });
  else appendEvents(items, one);
}

function watchEvent(event: KeyEvent, revision: number, last: boolean): WatchEvent {
  const record = toReadRecord(event.record, undefined);
  const previous =
    event.previous === undefined ? undefined : toReadRecord(event.previous, undefined);
  return {
    type: event.type,
    revision,
    key: record.key,
    record,
    previous,
    cause: event.cause,
    last,
  };
}
