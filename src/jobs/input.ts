/**
 * Validates the parts of commands and queries, which any client may have written. The messages are
 * replicated results, so none comes from JavaScript's own errors.
 */
import { supports } from '../base/index.ts';
import { checkJsonLimits } from '../machine-state/json-limits.ts';
import { jobRequestFields, visitJobFields } from '../registry/index.ts';
import { JOB_LIMITS, LAST_DATE, QUEUE_NAME, RejectedCall } from '../registry/index.ts';
import type { JobPolicy, JobRule, RegistryError, RepeatRule } from '../registry/index.ts';

const MAX_DEPTH = 8;

export type Fields = Readonly<Record<string, unknown>>;

export function rejected(
  code: RegistryError['code'],
  message: string,
  details: RegistryError['fields'] = {},
): RejectedCall {
  return new RejectedCall({ type: 'error', code, message, fields: details });
}

export function malformed(what: string): RejectedCall {
  return rejected('invalid-command', `a request of jobs has an invalid ${what}`);
}

export function parse(body: Uint8Array): Fields {
  try {
    checkJsonLimits(body, 'the command', MAX_DEPTH);
    return fields(JSON.parse(Buffer.from(body.buffer, body.byteOffset, body.length).toString()));
  } catch {
    throw malformed('body');
  }
}

/** Treats a field of a later level like an unknown one, as the first release of `level` does. */
export function requestAt(level: number, body: Uint8Array): Fields {
  const request = parse(body);
  const table = jobRequestFields(text(request['type'], 'type'));
  const isStrict = supports(level, 'strictJobRequests');
  if (isStrict && !(table && supports(level, table.type))) throw tooEarly(level, 'type');
  visitJobFields(request, table ?? {}, (feature, name, holder) => {
    if (feature !== undefined && supports(level, feature)) return;
    if (isStrict) throw tooEarly(level, `field ${name}`);
    if (feature !== undefined) holder[name] = undefined;
  });
  return request;
}

function tooEarly(level: number, what: string): RejectedCall {
  const part = `the ${what.slice(0, 40).replaceAll(/[^\w ]/g, '?')} of this request of jobs`;
  return rejected('wrong-version', `${part} needs a cluster level above ${level}`);
}

export function fields(value: unknown): Fields {
  if (typeof value === 'object' && value !== null) return value as Fields;
  throw malformed('object');
}

export function whole(value: unknown, what: string, min = 0, max: number = Infinity): number {
  const number = value as number;
  if (Number.isSafeInteger(number) && number >= min && number <= max) return number;
  throw malformed(what);
}

export function text(value: unknown, what: string, max: number = JOB_LIMITS.textChars): string {
  if (typeof value === 'string' && value.length <= max) return value;
  throw malformed(what);
}

export function optionalText(value: unknown, what: string): string | undefined {
  return value === undefined ? undefined : text(value, what);
}

export function list(value: unknown, what: string): readonly unknown[] {
  if (Array.isArray(value)) return value;
  throw malformed(what);
}

export function oneOf<const T>(value: unknown, what: string, choices: readonly T[]): T {
  if (choices.includes(value as T)) return value as T;
  throw malformed(what);
}

export function queueName(value: unknown): string {
  if (typeof value === 'string' && QUEUE_NAME.test(value)) return value;
  throw malformed('name');
}

export function policyOf(value: unknown): JobPolicy {
  const { limit, attempts, lostRuns, lostDelayMs, rule, keepDoneMs, keepDeadMs } = fields(value);
  return {
    limit: limit === undefined ? undefined : whole(limit, 'limit', 1),
    attempts: whole(attempts, 'attempts', 1),
    lostRuns: whole(lostRuns, 'lostRuns', 1),
    lostDelayMs: whole(lostDelayMs, 'lostDelay', 0, LAST_DATE),
    rule: rule === undefined ? undefined : ruleOf(fields(rule)),
    keepDoneMs: keepDoneMs === undefined ? undefined : whole(keepDoneMs, 'keep', 0, LAST_DATE),
    keepDeadMs: keepDeadMs === undefined ? undefined : whole(keepDeadMs, 'keep', 0, LAST_DATE),
  };
}

export function repeatRuleOf({ cron, timeZone }: Fields): RepeatRule {
  return { cron: text(cron, 'cron'), timeZone: text(timeZone, 'timeZone') };
}

function ruleOf({ missed, overlap, ...dates }: Fields): JobRule {
  return {
    ...repeatRuleOf(dates),
    missed: oneOf(missed, 'missed', ['once', 'all', 'skip']),
    overlap: oneOf(overlap, 'overlap', ['skip', 'wait', 'allow']),
  };
}
