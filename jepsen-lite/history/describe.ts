import type { Operation } from './operation.ts';
import { timeText } from './unit.ts';
import { jsonText } from './json.ts';

/** The names of read calls, whose empty output is shown as "nothing" rather than "ok". */
const READS: ReadonlySet<string> = new Set(['get', 'read', 'leader', 'ephemeral']);
/** At most this many characters of a value or output are shown. */
const MAX_CHARACTERS = 120;

/** An operation in words: the process, the call, its times, and the result. */
export function describeOperation(operation: Operation): string {
  const { process, call } = operation;
  const { what, outcome } = wordsOf(operation);
  return `${what} by process ${process} (${whenText(call, operation.return)}: ${outcome})`;
}

/** An operation in few words: the call and the result. */
export function describeBriefly(operation: Operation): string {
  const { what, outcome } = wordsOf(operation);
  return `${what}: ${outcome}`;
}

/** The call without its key and result: `put "7"`. */
export function describeCall({ f, value }: Operation): string {
  return value === undefined || value === null ? f : `${f} ${short(value)}`;
}

function wordsOf(operation: Operation): { readonly what: string; readonly outcome: string } {
  const { f, key, value } = operation;
  const steps = f === 'txn' ? stepsOf(operation) : undefined;
  if (steps !== undefined) {
    return { what: `txn [${steps}]`, outcome: outcomeOf({ ...operation, output: null }) };
  }
  const on = key === undefined ? '' : ` ${key}`;
  const given = value === undefined || value === null ? '' : ` ${short(value)}`;
  return { what: `${f}${on}${given}`, outcome: outcomeOf(operation) };
}

/** The steps of a transaction, with what its reads returned; undefined if it has another form. */
function stepsOf({ value, output }: Operation): string | undefined {
  const steps: unknown = output ?? value;
  if (!Array.isArray(steps) || !steps.every((step) => Array.isArray(step))) return undefined;
  return steps.map((step) => step.map((part) => wordOf(part)).join(' ')).join(', ');
}

function wordOf(part: unknown): string {
  return typeof part === 'string' ? part : short(part);
}

/**
 * Formats an operation's times. One of zero duration is a note rather than a call, and shows a
 * single time.
 */
function whenText(call: number, end: number | null): string {
  if (end === call) return `at ${timeText(call)}`;
  return `${timeText(call)} to ${end === null ? 'never' : timeText(end)}`;
}

function outcomeOf({ f, type, output, error }: Operation): string {
  if (type !== 'ok') return error ?? type;
  if (output !== undefined && output !== null) return short(output);
  return READS.has(f) ? 'nothing' : 'ok';
}

/** The value as JSON, truncated if it is long. */
export function short(value: unknown): string {
  const text = jsonText(value) ?? 'nothing';
  return text.length <= MAX_CHARACTERS ? text : `${text.slice(0, MAX_CHARACTERS)} ...`;
}
