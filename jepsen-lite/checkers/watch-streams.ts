/**
 * The events that each watch received. A watch notes the following, each with its name in
 * `value.watch`:
 * - `watch`: it begins, with `{ from?, prefix?, key?, events? }`; again after it ended and was
 *   resumed;
 * - `watch-started`: it receives everything after this revision (when `from` was not given);
 * - `event`: a key's change `{ type, value, previous?, last? }` at a revision. `previous` is `{
 *   value, revision }`, null for a key that was absent, and missing if it is not known. `last` says
 *   that it is the last event of its revision;
 * - `progress`: it has received everything up to this revision;
 * - `watch-ended`: `{ code, resumeFrom }` of the error.
 */
import type { Operation } from '../history/operation.ts';
import { byCall, fieldOf, nameOf, numberOf, textFieldOf } from './values.ts';

/**
 * One uninterrupted stretch of a watch, from a `watch` note to its end. Resuming starts a new
 * segment.
 */
export interface Segment {
  readonly watch: string;
  readonly begin: Operation;
  /** The first revision that the watch requested; undefined until it is known. */
  from: number | undefined;
  readonly prefix: string;
  readonly key: string | undefined;
  readonly events: string | undefined;
  /** Events and progress marks, in the order received. */
  readonly received: Operation[];
  ended: Operation | undefined;
}

/** The segments of each watch, in order. */
export function segmentsOf(history: readonly Operation[]): ReadonlyMap<string, readonly Segment[]> {
  const watches = new Map<string, Segment[]>();
  for (const operation of byCall(history)) {
    const watch = nameOf(operation.value, 'watch');
    if (watch === undefined) continue;
    const segments = watches.get(watch) ?? [];
    watches.set(watch, segments);
    if (operation.f === 'watch') segments.push(segmentOf(watch, operation));
    const segment = segments.at(-1);
    if (segment !== undefined) note(segment, operation);
  }
  return watches;
}

function segmentOf(watch: string, begin: Operation): Segment {
  const { value } = begin;
  return {
    watch,
    begin,
    from: numberOf(value, 'from'),
    prefix: textFieldOf(value, 'prefix') ?? '',
    key: textFieldOf(value, 'key'),
    events: textFieldOf(value, 'events'),
    received: [],
    ended: undefined,
  };
}

function note(segment: Segment, operation: Operation): void {
  const { f, revision } = operation;
  if (f === 'event' || f === 'progress') segment.received.push(operation);
  if (f === 'watch-started' && revision !== undefined) segment.from ??= revision + 1;
  if (f === 'watch-ended') segment.ended = operation;
}

/** Whether the watch asked for changes of this key and type. */
export function isWanted(segment: Segment, key: string, type: string): boolean {
  if (segment.key !== undefined && key !== segment.key) return false;
  if (segment.events !== undefined && type !== segment.events) return false;
  return key.startsWith(segment.prefix);
}

/**
 * The revision up to which the watch must have received everything it asked for; the one before
 * `from` if none is certain.
 */
export function receivedUpTo(segment: Segment): number {
  let upTo = (segment.from ?? Infinity) - 1;
  for (const { f, revision, output } of segment.received) {
    if (revision === undefined) continue;
    // A revision that is not marked as complete may have further events.
    const complete = f === 'progress' || fieldOf(output, 'last') === true;
    upTo = Math.max(upTo, complete ? revision : revision - 1);
  }
  return upTo;
}
