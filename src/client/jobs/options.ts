/** Validates the arguments of jobs at the caller, and fills in the defaults. */
import { backoffMs, checkKnownOptions, HoldfastError, optionNames } from '../../base/index.ts';
import { isPromise, messageOf, oneLine } from '../../base/index.ts';
import { issuesText, valueIssues } from '../../base/standard-schema.ts';
import type { StandardSchema, Validation } from '../../base/standard-schema.ts';
import { JOB_LIMITS, QUEUE_NAME } from '../../registry/schema/index.ts';
import type { AddJobCommand, JobPolicy, JobRule } from '../../registry/schema/index.ts';
import { bindContext, callGuarded } from '../../system/index.ts';
import type { Duration } from '../api/common.ts';
import type { CronOptions, JobOptions, JobRun, WorkOptions } from '../api/jobs.ts';
import { checkSchedule } from '../schedules/schedules.ts';
import { parseDuration, parseTtl } from '../values/arguments.ts';
import { jsonText } from '../values/json-text.ts';

/** How this process runs one queue or schedule. */
export interface WorkSettings {
  readonly name: string;
  /** Takes the job's data as JSON text. */
  readonly handler: (data: string, run: JobRun) => unknown;
  readonly onError: WorkOptions['onError'];
  /** Calls a function in the asynchronous context of the declaration. */
  readonly inContext: <T>(call: () => T) => T;
  readonly policy: JobPolicy;
  readonly concurrency: number;
  readonly timeoutMs: number;
  readonly drainMs: number;
  readonly retryDelayMs: (attempt: number, random: number) => number;
}

const OF_RUNS = {
  concurrency: true,
  attempts: true,
  retryDelay: true,
  timeout: true,
  drain: true,
  lostRuns: true,
  lostDelay: true,
  onError: true,
} as const;
const WORK_NAMES = optionNames<WorkOptions>({ ...OF_RUNS, limit: true });
const OF_RULES = { cron: true, timeZone: true, missed: true, overlap: true } as const;
const CRON_NAMES = optionNames<CronOptions>({ ...OF_RUNS, ...OF_RULES });
const JOB_NAMES = optionNames<JobOptions>({ key: true, delay: true, at: true, traceparent: true });
const RETRY = { firstMs: 1_000, maxMs: 3_600_000 };

export function invalid(text: string): HoldfastError {
  return new HoldfastError('invalid-argument', text);
}

export function checkName(name: unknown): string {
  if (typeof name === 'string' && QUEUE_NAME.test(name)) return name;
  const rule =
    'it must have 1 to 128 letters, digits and "_ . / -", and begin with a letter or digit';
  throw invalid(`the name '${oneLine(String(name), 140)}' of a queue or schedule: ${rule}`);
}

export function checkFunction(value: unknown, what: string): void {
  if (typeof value !== 'function') throw invalid(`${what} is ${typeof value}: give a function`);
}

export function durationOrZero(value: Duration, what: string): number {
  return value === 0 ? 0 : parseTtl(value, what);
}

function count(value: number, what: string, max = Number.MAX_SAFE_INTEGER): number {
  if (Number.isSafeInteger(value) && value >= 1 && value <= max) return value;
  const range = max === Number.MAX_SAFE_INTEGER ? 'from 1' : `from 1 to ${max}`;
  throw invalid(`${what} is ${String(value)}: it must be a whole number ${range}`);
}

export function workSettings(
  name: string,
  handler: WorkSettings['handler'],
  options: WorkOptions,
  rule?: JobRule,
): WorkSettings {
  checkKnownOptions('work', options, WORK_NAMES);
  const { concurrency = 10, limit, attempts = rule ? 3 : 10, lostRuns = 2, retryDelay } = options;
  const { timeout = rule ? '1h' : '15m', drain = '15s', lostDelay = '30s', onError } = options;
  if (onError !== undefined) checkFunction(onError, 'onError');
  const isFixed = retryDelay !== undefined && typeof retryDelay !== 'function';
  const fixedMs = isFixed ? durationOrZero(retryDelay, 'retryDelay') : undefined;
  const givenMs = (attempt: number): number | undefined =>
    typeof retryDelay === 'function' ? durationOrZero(retryDelay(attempt), 'retryDelay') : fixedMs;
  return {
    name,
    handler,
    onError,
    inContext: bindContext(<T>(call: () => T): T => call()),
    policy: {
      limit: limit === undefined ? undefined : count(limit, 'limit'),
      attempts: count(attempts, 'attempts'),
      lostRuns: count(lostRuns, 'lostRuns'),
      lostDelayMs: durationOrZero(lostDelay, 'lostDelay'),
      rule,
    },
    concurrency: count(concurrency, 'concurrency', JOB_LIMITS.batch),
    timeoutMs: parseDuration(timeout, 'timeout'),
    drainMs: durationOrZero(drain, 'drain'),
    retryDelayMs: (attempt, random) =>
      callGuarded('`retryDelay` of a job', () => givenMs(attempt)) ??
      Math.round(backoffMs(RETRY, attempt - 1) * (1 + random / 4)),
  };
}

export function cronSettings(
  name: string,
  when: string | CronOptions,
  handler: (run: JobRun) => unknown,
): WorkSettings {
  const given: CronOptions = typeof when === 'string' ? { cron: when } : when;
  checkKnownOptions('cron', given, CRON_NAMES);
  checkFunction(handler, `the handler of ${checkName(name)}`);
  const { cron, timeZone = 'UTC', missed = 'once', ...others } = given;
  const { overlap = missed === 'all' ? 'wait' : 'skip', ...options } = others;
  if (!['skip', 'wait', 'allow'].includes(overlap)) {
    throw invalid("overlap must be 'skip', 'wait' or 'allow'");
  }
  const rule = { ...checkSchedule({ cron, timeZone, missed }), overlap };
  const limit = overlap === 'allow' ? undefined : 1;
  return workSettings(name, (_data, run) => handler(run), { ...options, limit }, rule);
}

/** Builds the command for a new job. It does not apply the schema. */
export function addCommand(queue: string, value: unknown, options: JobOptions): AddJobCommand {
  checkKnownOptions('add', options, JOB_NAMES);
  const { key, delay, at, traceparent } = options;
  for (const [what, text] of [
    ['key', key],
    ['traceparent', traceparent],
  ]) {
    if (text === undefined || (typeof text === 'string' && text.length <= JOB_LIMITS.textChars)) {
      continue;
    }
    throw invalid(`${what} must be a string of at most ${JOB_LIMITS.textChars} characters`);
  }
  if (delay !== undefined && at !== undefined) throw invalid('a job takes delay or at, not both');
  const date = at?.getTime?.();
  if (at !== undefined && !(date! >= 0 && at.getUTCFullYear() <= 9999)) {
    throw invalid('`at` must be a valid Date of the years 1970 to 9999');
  }
  const delayMs = delay === undefined ? undefined : durationOrZero(delay, 'delay');
  return { type: 'add', queue, data: dataText(queue, value), key, delayMs, at: date, traceparent };
}

function dataText(queue: string, value: unknown): string {
  let text: string;
  try {
    text = value === undefined ? '' : jsonText(value, true);
  } catch (cause) {
    const why = `the data of a job of ${queue} is not JSON: ${messageOf(cause)}`;
    throw new HoldfastError('invalid-value', why, { cause });
  }
  if (text.length <= JOB_LIMITS.dataChars) return text;
  const rule = `the limit is ${JOB_LIMITS.dataChars}. Store it elsewhere, and pass a reference`;
  const why = `the data of a job of ${queue} has ${text.length} characters as JSON: ${rule}`;
  throw new HoldfastError('too-large', why);
}

export function parseData(text: string): unknown {
  return text === '' ? undefined : JSON.parse(text);
}

/** Passes the schema's output to `use`, at once unless the schema is asynchronous. */
export function withChecked<Out, T>(
  queue: string,
  schema: StandardSchema<unknown, Out> | undefined,
  value: unknown,
  use: (output: Out) => T,
): T | Promise<Awaited<T>> {
  if (schema === undefined) return use(value as Out);
  const checked = (outcome: Validation<Out>): T => {
    if (outcome.issues === undefined) return use(outcome.value);
    const issues = valueIssues(outcome.issues);
    throw new HoldfastError('invalid-value', `a job of ${queue}: ${issuesText(issues)}`, {
      issues,
    });
  };
  const outcome = schema['~standard'].validate(value);
  return isPromise(outcome) ? (outcome.then(checked) as Promise<Awaited<T>>) : checked(outcome);
}
