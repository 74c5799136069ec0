/**
 * Jepsen records two events for each call: its `invoke`, and then its `ok`, `fail` or `info`. These
 * become one operation.
 */
import { HistoryError } from '../format.ts';
import { canonicalText } from '../json.ts';
import type { Operation } from '../operation.ts';
import { nameOf } from './edn.ts';
import type { Event } from './events.ts';
import { withTransactions } from './steps.ts';

/** The time assumed between two events that have no timestamp. */
const STEP_NS = 1e6;
/**
 * Calls whose `ok` value is always their result. For other calls, a value equal to the argument is
 * only an echo.
 */
const READS: ReadonlySet<string> = new Set(['read', 'get', 'txn']);
/** Calls that have no argument, in the order in which they are asked whether values are pairs. */
const WITHOUT_ARGUMENT: readonly (readonly string[])[] = [
  ['read'],
  ['get', 'acquire', 'release', 'lock', 'unlock'],
];

export interface LocatedOperation {
  readonly operation: Operation;
  /** The line of the operation's `invoke` event. */
  readonly line: number;
}

interface Call {
  readonly event: Event;
  readonly at: number;
  /** The call's index among all calls. */
  readonly position: number;
}

/**
 * Returns the operations of clients, in the order of their calls.
 * @throws HistoryError for the first event that breaks a rule
 */
export function pairEvents(all: Iterable<Event>): LocatedOperation[] {
  const events = withTransactions(ofClients([...all]));
  return operationsOf(haveTuples(events) ? events.map(withoutTuple) : events);
}

/** Leaves out the nemesis, and gives each client that has a name a number that is unused. */
function ofClients(events: readonly Event[]): Event[] {
  let last = events.reduce(
    (max, { process }) => (Number.isInteger(process) ? Math.max(max, Number(process)) : max),
    -1,
  );
  const numbers = new Map<string, number>();
  return events.flatMap((event) => {
    if (Number.isInteger(event.process)) return event;
    const name = nameOf(event.process);
    if (name === 'nemesis') return [];
    if (event.type === 'invoke' && !numbers.has(name)) numbers.set(name, ++last);
    // Without a call it keeps its name, for the message that rejects it.
    return { ...event, process: numbers.get(name) ?? name };
  });
}

function operationsOf(events: readonly Event[]): LocatedOperation[] {
  const open = new Map<unknown, Call>();
  const operations: LocatedOperation[] = [];
  let now = 0;
  for (const event of events) {
    // Force times to increase in file order: recorded times may be equal, or slightly too early.
    now = Math.max(now + 1, event.time ?? now + STEP_NS);
    const call = open.get(event.process);
    const who = `process ${String(event.process)}`;
    if (event.type === 'invoke') {
      if (call !== undefined) {
        const rule = `${who} calls before its operation in line ${call.event.line} has ended`;
        throw new HistoryError(event.line, rule);
      }
      const begun = { event, at: now, position: operations.length };
      open.set(event.process, begun);
      operations.push({ operation: ended(begun), line: event.line });
    } else if (call !== undefined) {
      // An event without `:f` counts as a `txn`, and may end any call.
      if (event.type !== 'info' && event.f !== call.event.f && event.f !== 'txn') {
        const begun = `its call in line ${call.event.line} is a :${call.event.f}`;
        throw new HistoryError(event.line, `${who} ends a :${event.f}, but ${begun}`);
      }
      open.delete(event.process);
      operations[call.position] = { operation: ended(call, event, now), line: call.event.line };
    } else if (event.type !== 'info') {
      throw new HistoryError(event.line, `${who} has no open call that could be :${event.type}`);
    }
  }
  return operations;
}

/** Builds the operation for a call and its ending event. Without one, the outcome is unknown. */
function ended({ event, at }: Call, end?: Event, now = at): Operation {
  const { process, f, key } = event;
  const type = end === undefined || end.type === 'invoke' ? 'info' : end.type;
  const value = type === 'ok' ? writtenValue(f, event.value, end!.value) : event.value;
  const error = type === 'ok' ? undefined : end?.error;
  return {
    process: process as number,
    f,
    ...(key !== undefined && { key }),
    value,
    call: at,
    return: type === 'info' ? null : now,
    type,
    output: type === 'ok' ? resultOf(f, value, end!.value) : null,
    ...(error !== undefined && error !== null && { error: nameOf(error) }),
  };
}

/** A client may learn what it has written only from the response, as with a generated id. */
function writtenValue(f: string, called: unknown, result: unknown): unknown {
  if (result === null) return called;
  switch (f) {
    case 'write':
    case 'put':
      return result;
    case 'cas':
      return isTuple(result) ? result : called;
    case 'add':
      // A flag says whether the element was new.
      return typeof result === 'boolean' ? called : result;
    case 'append':
      // Another result may be the whole list.
      return called ?? result;
    default:
      return called;
  }
}

function resultOf(f: string, called: unknown, result: unknown): unknown {
  if (READS.has(f)) return result;
  // A transfer without sufficient funds is a `fail`, so an `ok` only echoes the call in some form.
  if (f === 'transfer') return result === false ? false : null;
  return canonicalText(called) === canonicalText(result) ? null : result;
}

/**
 * Whether values have the form `[key value]`, as in Jepsen's multi-key tests. All reads are then
 * invoked with `[key nil]`. In a test without reads, so are the calls of locks.
 */
function haveTuples(events: readonly Event[]): boolean {
  for (const names of WITHOUT_ARGUMENT) {
    const calls = events.filter(({ type, f }) => type === 'invoke' && names.includes(f));
    if (calls.length > 0) return calls.every(({ value }) => isTuple(value) && value[1] === null);
  }
  return false;
}

function withoutTuple(event: Event): Event {
  if (event.f === 'txn' || !isTuple(event.value)) return event;
  const [key, value] = event.value;
  return { ...event, key: nameOf(key), value };
}

function isTuple(value: unknown): value is readonly [unknown, unknown] {
  return Array.isArray(value) && value.length === 2;
}
