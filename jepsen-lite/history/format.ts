/** One line of a history file, strictly checked, since any program may have written it. */
import { isLargeInteger, largeText, parseExactly } from './large-numbers.ts';
import type { Operation } from './operation.ts';
import { jsonText } from './json.ts';

/** An error in a history, with its line, counted from 1. */
export class HistoryError extends Error {
  readonly line: number;
  readonly rule: string;

  constructor(line: number, rule: string) {
    super(`line ${line}: ${rule}`);
    this.name = 'HistoryError';
    this.line = line;
    this.rule = rule;
  }
}

type Holds = (value: unknown) => boolean;

const isText: Holds = (value) => typeof value === 'string';
const isTime: Holds = (value) => Number.isFinite(value) && Number(value) >= 0;
const isAtLeast0: Holds = (value) => Number(value) >= 0;

function optional(holds: Holds): Holds {
  return (value) => value === undefined || holds(value);
}

/** The rules for single fields, in the order in which they are checked. */
const RULES: readonly (readonly [field: string, rule: string, holds: Holds])[] = [
  ['process', 'is a whole number', Number.isSafeInteger],
  ['process', 'is not below 0', isAtLeast0],
  ['f', 'is the name of what was called', isText],
  ['f', 'is not empty', (value) => value !== ''],
  ['key', 'is text', optional(isText)],
  ['call', 'is a number of nanoseconds', Number.isFinite],
  ['call', 'is not below 0', isAtLeast0],
  ['return', 'is a number of nanoseconds, or null', (value) => value === null || isTime(value)],
  [
    'type',
    'is ok, fail or info',
    (value) => value === 'ok' || value === 'fail' || value === 'info',
  ],
  ['revision', 'is a whole number', optional(Number.isSafeInteger)],
  ['revision', 'is not below 0', optional(isAtLeast0)],
  ['error', 'is text', optional(isText)],
  ['node', 'is text', optional(isText)],
];

/** The first rule that the line breaks; undefined if it breaks none. */
function faultOf(json: unknown): string | undefined {
  if (typeof json !== 'object' || json === null || Array.isArray(json)) {
    return 'a line is one JSON object';
  }
  const line = json as Readonly<Record<string, unknown>>;
  for (const [field, rule, holds] of RULES) {
    const value = line[field];
    if (holds(value)) continue;
    if (isLargeInteger(value)) return `${field} ${rule}${largeText(value)}`;
    return `${field} ${rule}${Object.hasOwn(line, field) ? '' : ', and is missing'}`;
  }
  return timingFault(json as Operation);
}

function timingFault({
  type,
  call,
  return: end,
}: Pick<Operation, 'type' | 'call' | 'return'>): string | undefined {
  if (type === 'info') {
    return end === null ? undefined : 'return is null where type is info: its end is unknown';
  }
  if (end === null) return `return is a number where type is ${type}`;
  return end < call ? `return (${end}) is before call (${call})` : undefined;
}

/** An additional check for each operation. Returns the text of the broken rule, or undefined. */
export type LineRule = (operation: Operation) => string | undefined;

/** @throws HistoryError */
export function parseJson(text: string, line: number): unknown {
  try {
    return parseExactly(text);
  } catch (error) {
    throw new HistoryError(line, `not JSON: ${error instanceof Error ? error.message : ''}`);
  }
}

/**
 * Checks that a value is an operation; unknown fields are kept.
 * @throws HistoryError with the first rule that it breaks
 */
export function operationOf(json: unknown, line: number, rule?: LineRule): Operation {
  const operation = json as Operation;
  const fault = faultOf(json) ?? rule?.(operation);
  if (fault !== undefined) throw new HistoryError(line, fault);
  return operation.output === undefined ? { ...operation, output: null } : operation;
}

/** Formats an operation as a line, without the line break. */
export function formatLine(operation: Operation): string {
  return jsonText(operation);
}
