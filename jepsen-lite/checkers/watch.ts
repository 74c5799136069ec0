/** Compares the events of watches with each other and with acknowledged writes. */
import { describeOperation } from '../history/describe.ts';
import { canonicalText } from '../history/json.ts';
import type { Operation } from '../history/operation.ts';
import { CommittedLog, putsIn, type Change } from './committed-log.ts';
import { ruleChecker, type Rule } from './rules.ts';
import type { Checker } from './verdict.ts';
import { fieldOf, numberOf } from './values.ts';
import { isWanted, segmentsOf, receivedUpTo, type Segment } from './watch-streams.ts';

interface WatchHistory {
  readonly segments: readonly Segment[];
  readonly log: CommittedLog;
  /** Operations that may have removed a key at an unknown revision. */
  readonly removals: readonly Operation[];
  readonly put: ReadonlyMap<string, ReadonlySet<string>>;
}

/** Operations that may remove a key. The note `expires` says that a value was put with a TTL. */
const REMOVALS: ReadonlySet<string> = new Set(['delete', 'expires']);
const OTHER_WRITES: ReadonlySet<string> = new Set(['increment', 'append', 'store']);

/**
 * Two watches, or a watch and a writer, never report different changes for one key and revision.
 */
const agreement: Rule<WatchHistory> = ({ log }) => log.conflict;

const inOrder: Rule<WatchHistory> = ({ segments }) => {
  for (const { watch, received } of segments) {
    let before: Operation | undefined;
    const keys = new Set<string>();
    for (const one of received) {
      const [newer, older] = [one.revision ?? 0, before?.revision ?? 0];
      if (before !== undefined && newer < older) {
        return pair(before, one, (a, b) => `watch ${watch} received ${b} after ${a}`);
      }
      if (before !== undefined && newer === older && isComplete(before) && one.f === 'event') {
        return pair(before, one, (a, b) => {
          return `watch ${watch} received ${b}, though ${a} was the last of revision ${newer}`;
        });
      }
      if (newer !== older) keys.clear();
      if (one.f === 'event' && keys.has(one.key ?? '')) {
        const message = `watch ${watch} received ${describeOperation(one)} twice`;
        return { message, operations: [one] };
      }
      keys.add(one.key ?? '');
      before = one;
    }
  }
  return undefined;
};

function isComplete({ f, output }: Operation): boolean {
  return f === 'progress' || fieldOf(output, 'last') === true;
}

function pair(
  first: Operation,
  second: Operation,
  message: (first: string, second: string) => string,
): { readonly message: string; readonly operations: readonly Operation[] } {
  const text = message(describeOperation(first), describeOperation(second));
  return { message: text, operations: [first, second] };
}

/**
 * A watch receives only the keys and types it asked for, and nothing before the requested revision.
 */
const onlyWanted: Rule<WatchHistory> = ({ segments }) => {
  for (const segment of segments) {
    for (const one of segment.received) {
      if (one.f !== 'event') continue;
      const isEarly = (one.revision ?? 0) < (segment.from ?? 0);
      if (!isEarly && isWanted(segment, one.key ?? '', String(fieldOf(one.output, 'type'))))
        continue;
      const asked = JSON.stringify(segment.begin.value);
      const [name, event] = [segment.watch, describeOperation(one)];
      const message = `watch ${name}, which asked for ${asked}, received ${event}`;
      return { message, operations: [segment.begin, one] };
    }
  }
  return undefined;
};

/** A watch receives every change it asked for, up to its last progress mark. */
const nothingMissing: Rule<WatchHistory> = ({ segments, log }) => {
  for (const segment of segments) {
    if (segment.from === undefined) continue;
    const received = new Set(segment.received.map(({ revision, key }) => `${revision} ${key}`));
    for (const change of log.between(segment.from, receivedUpTo(segment))) {
      const { key, revision, type, source } = change;
      if (!isWanted(segment, key, type) || received.has(`${revision} ${key}`)) continue;
      const later = segment.received.find((one) => (one.revision ?? 0) >= revision);
      const seen = later === undefined ? 'later events' : describeOperation(later);
      const message =
        `watch ${segment.watch} received ${seen}, but not ` +
        `${describeOperation(source)} at revision ${revision}`;
      return { message, operations: later === undefined ? [source] : [source, later] };
    }
  }
  return undefined;
};

/** Every reported value was put by a call, if the history contains all puts of the key. */
const nothingInvented: Rule<WatchHistory> = ({ segments, put }) => {
  for (const one of segments.flatMap(({ received }) => received)) {
    const values = put.get(one.key ?? '');
    if (values === undefined || fieldOf(one.output, 'type') !== 'put') continue;
    if (values.has(canonicalText(fieldOf(one.output, 'value') ?? null))) continue;
    return {
      message: `${describeOperation(one)} shows a value that was never put`,
      operations: [one],
    };
  }
  return undefined;
};

/**
 * JSON texts of the values that may have been put, by key; only for keys that nothing but `put` and
 * `cas` changes.
 */
function putsOf(history: readonly Operation[]): ReadonlyMap<string, ReadonlySet<string>> {
  const puts = new Map<string, Set<string>>();
  const others = new Set<string>();
  for (const operation of history) {
    const { f, key, type } = operation;
    if (type === 'fail') continue;
    if (OTHER_WRITES.has(f)) others.add(key ?? '');
    for (const [written, value] of putsIn(operation)) {
      const values = puts.get(written) ?? new Set<string>();
      puts.set(written, values);
      values.add(canonicalText(value ?? null));
    }
  }
  for (const key of others) puts.delete(key);
  return puts;
}

/**
 * An event's `previous` matches the key's preceding change in the log. A key that is reported as
 * new was absent.
 */
const previousIsTrue: Rule<WatchHistory> = ({ segments, log, removals }) => {
  for (const segment of segments) {
    for (const one of segment.received) {
      const previous = fieldOf(one.output, 'previous');
      if (one.f !== 'event' || previous === undefined) continue;
      const before = log.before(one.key ?? '', one.revision ?? 0);
      if (before === undefined) continue;
      const isTrue =
        previous === null ? mayBeNew(segment, before, one, removals) : isLast(previous, before);
      if (isTrue) continue;
      const message =
        `${describeOperation(one)} has a wrong previous value: ` +
        `the last one was ${describeOperation(before.source)} at revision ${before.revision}`;
      return { message, operations: [before.source, one] };
    }
  }
  return undefined;
};

/**
 * Whether the key may have been removed since its last known change, without this watch receiving
 * the removal.
 */
function mayBeNew(
  { from, events }: Segment,
  before: Change,
  event: Operation,
  removals: readonly Operation[],
): boolean {
  if (before.type === 'delete') return true;
  if (from !== undefined && from <= before.revision && events === undefined) return false;
  return removals.some((removal) => mayLieBetween(removal, before.source, event));
}

/** Whether a removal of the key may have happened after the first change and before the second. */
function mayLieBetween(removal: Operation, before: Operation, after: Operation): boolean {
  if (removal.key !== after.key || removal.call > after.call) return false;
  // The time of a change is unknown if only a watch reported it.
  if (removal.f === 'expires' || before.f === 'event') return true;
  return (removal.return ?? Infinity) >= before.call;
}

/**
 * Whether `previous` matches the last known change, or is newer: the known log may lack a change
 * that no client saw.
 */
function isLast(previous: unknown, { type, revision, value }: Change): boolean {
  const received = numberOf(previous, 'revision') ?? 0;
  if (received !== revision) return received > revision;
  return type === 'put' && canonicalText(fieldOf(previous, 'value') ?? null) === value;
}

/** A key expires only if its current value was put with a TTL. */
const onlyDueExpire: Rule<WatchHistory> = ({ segments, removals }) => {
  const due = removals.filter(({ f, value }) => f === 'expires' && value !== undefined);
  if (due.length === 0) return undefined;
  const expiring = new Set(due.map(({ key, value }) => canonicalText([key, value])));
  for (const one of segments.flatMap(({ received }) => received)) {
    const previous = fieldOf(one.output, 'previous');
    if (fieldOf(one.output, 'cause') !== 'expired' || previous === undefined) continue;
    if (expiring.has(canonicalText([one.key, fieldOf(previous, 'value')]))) continue;
    const message = `${describeOperation(one)} reports as expired a key without a TTL`;
    return { message, operations: [one] };
  }
  return undefined;
};

/**
 * After a `compacted` error, `resumeFrom` is later than the revision at which the watch started.
 */
const resumesAhead: Rule<WatchHistory> = ({ segments }) => {
  for (const { ended, from, watch } of segments) {
    if (ended === undefined || fieldOf(ended.output, 'code') !== 'compacted') continue;
    const resumeFrom = numberOf(ended.output, 'resumeFrom') ?? 0;
    if (from === undefined || resumeFrom > from) continue;
    const end = describeOperation(ended);
    const message = `watch ${watch} from revision ${from} would resume at the same place: ${end}`;
    return { message, operations: [ended] };
  }
  return undefined;
};

export const watch: Checker = ruleChecker({
  name: 'watch',
  promise: 'a watch receives every change once, in order, and each revision as a whole',
  view: (history) => ({
    segments: [...segmentsOf(history).values()].flat(),
    log: new CommittedLog(history),
    put: putsOf(history),
    removals: history.filter(({ f, type }) => REMOVALS.has(f) && type !== 'fail'),
  }),
  takes: 'an event or a progress mark',
  couldFail: ({ segments }) => segments.some(({ received }) => received.length > 0),
  rules: [
    agreement,
    inOrder,
    onlyWanted,
    nothingMissing,
    nothingInvented,
    previousIsTrue,
    onlyDueExpire,
    resumesAhead,
  ],
  counts: ({ segments, log }) => ({
    changes: log.changes.length,
    watches: segments.length,
    told: segments.reduce((sum, { received }) => sum + received.length, 0),
  }),
});
