/** The forms in which Jepsen's tests record a transaction. All become a `txn` with plain steps. */
import { canonicalText } from '../json.ts';
import type { Event } from './events.ts';

type Step = readonly [what: string, key: unknown, value?: unknown];

/** The first parts by which a list of steps is recognized. */
const STEP_NAMES: ReadonlySet<unknown> = new Set(['r', 'read', 'w', 'write', 'append']);

/**
 * Converts the events of transactions. Some tests call one `:read` or `:write` if all its steps are
 * of that kind, so the value of its call decides. Tests of independent keys pair it with a key.
 */
export function withTransactions(events: readonly Event[]): Event[] {
  const inTransaction = new Set<unknown>();
  return events.map((event) => {
    const { type, process, f, value } = event;
    if (type === 'invoke') {
      if (f === 'txn' || isSteps(value) || isKeyed(value)) inTransaction.add(process);
      else inTransaction.delete(process);
    }
    if (!inTransaction.has(process)) return event;
    return { ...event, f: 'txn', value: isKeyed(value) ? withinKey(...value) : value };
  });
}

function isStep(step: unknown): step is Step {
  return Array.isArray(step) && step.length === 3 && STEP_NAMES.has(step[0]);
}

function isSteps(value: unknown): value is readonly Step[] {
  return Array.isArray(value) && value.length > 0 && value.every(isStep);
}

function isKeyed(value: unknown): value is readonly [key: unknown, steps: readonly Step[]] {
  return Array.isArray(value) && value.length === 2 && isSteps(value[1]);
}

/** Gives the steps keys that those of no other independent key have: `[1,"x"]`. */
function withinKey(outer: unknown, steps: readonly Step[]): Step[] {
  return steps.map(([what, key, value]) => [what, canonicalText([outer, key]), value]);
}
