/**
 * Jepsen records two events for each call: its `invoke`, and then its `ok`, `fail` or `info`. These
 * become one operation.
 */
import { HistoryError } from '../format.ts';
import type { Operation } from '../operation.ts';
import { nameOf } from './edn.ts';
import type { Event } from './events.ts';

/** The time assumed between two events that have no timestamp. */
const STEP_NS = 1e6;
/**
 * Calls whose `ok` value is always their result. For other calls, a value equal to the argument is
 * only an echo.
 */
const READS: ReadonlySet<string> = new Set(['read', 'get', 'txn']);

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
  const events = [...all].filter(({ process }) => Number.isInteger(process));
  return operationsOf(haveTuples(events) ? events.map(withoutTuple) : events);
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
  const { process, f, key, value } = event;
  const type = end === undefined || end.type === 'invoke' ? 'info' : end.type;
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

function resultOf(f: string, called: unknown, result: unknown): unknown {
  if (READS.has(f)) return result;
  // A transfer without sufficient funds is a `fail`, so an `ok` only echoes the call in some form.
  if (f === 'transfer') return result === false ? false : null;
  return JSON.stringify(called) === JSON.stringify(result) ? null : result;
}

/**
 * Whether values have the form `[key value]`, as in Jepsen's multi-key tests. All reads are then
 * invoked with `[key nil]`.
 */
function haveTuples(events: readonly Event[]): boolean {
  const reads = events.filter(({ type, f }) => type === 'invoke' && f === 'read');
  return reads.length > 0 && reads.every(({ value }) => isTuple(value) && value[1] === null);
}

function withoutTuple(event: Event): Event {
  if (!isTuple(event.value)) return event;
  const [key, value] = event.value;
  return { ...event, key: nameOf(key), value };
}

function isTuple(value: unknown): value is readonly [unknown, unknown] {
  return Array.isArray(value) && value.length === 2;
}
