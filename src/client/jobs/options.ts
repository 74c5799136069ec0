/** Validates the arguments of jobs at the caller, and fills in the defaults. */
import { backoffMs, checkKnownOptions, invalid, oneLine, optionNames } from '../../base/index.ts';
import { JOB_LIMITS, QUEUE_NAME } from '../../registry/schema/index.ts';
import type {
  AddJobCommand,
  AddKeyedCommand,
  JobPolicy,
  JobRule,
} from '../../registry/schema/index.ts';
import { bindContext, callGuarded } from '../../system/index.ts';
import type { Duration } from '../api/common.ts';
import type { CronOptions, JobOptions, JobRun, KeepOptions, WorkOptions } from '../api/jobs.ts';
import { checkSchedule } from '../schedules/schedules.ts';
import { parseDuration, parseTtl } from '../values/arguments.ts';
import type { DataSchema } from './data.ts';

/** How this process runs one queue or schedule. */
export interface WorkSettings {
  readonly name: string;
  readonly schema: DataSchema;
  readonly handler: (data: unknown, run: JobRun) => unknown;
  readonly onError: WorkOptions['onError'];
  /** Calls a function in the asynchronous context of the declaration. */
  readonly inContext: <T>(call: () => T) => T;
  readonly policy: JobPolicy;
  readonly concurrency: number;
  readonly timeoutMs: number;
  /** Whether the user has set `timeout`, which then ends a run. */
  readonly hasOwnTimeout: boolean;
  readonly retryForMs: number;
  readonly drainMs: number;
  readonly retryDelayMs: (attempt: number, error: unknown, random: number) => number;
}

const OF_RUNS = {
  concurrency: true,
  attempts: true,
  retryDelay: true,
  retryFor: true,
  keep: true,
  timeout: true,
  drain: true,
  lostRuns: true,
  lostDelay: true,
  onError: true,
} as const;
const WORK_NAMES = optionNames<WorkOptions>({ ...OF_RUNS, limit: true });
const OF_RULES = { cron: true, timeZone: true, missed: true, overlap: true } as const;
const CRON_NAMES = optionNames<CronOptions>({ ...OF_RUNS, ...OF_RULES });
const KEEP_NAMES = optionNames<KeepOptions>({ done: true, dead: true });
const OF_KEYS = { key: true, replace: true, cron: true, timeZone: true } as const;
const JOB_NAMES = optionNames<JobOptions>({ ...OF_KEYS, delay: true, at: true, traceparent: true });
const RETRY = { firstMs: 1_000, maxMs: 3_600_000 };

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
  { name, schema, handler }: Pick<WorkSettings, 'name' | 'schema' | 'handler'>,
  options: WorkOptions,
  rule?: JobRule,
): WorkSettings {
  checkKnownOptions('work', options, WORK_NAMES);
  const { concurrency = 10, limit, lostRuns = 2, retryDelay, retryFor, keep = {} } = options;
  const { attempts = retryFor === undefined ? (rule ? 3 : 10) : Number.MAX_SAFE_INTEGER } = options;
  checkKnownOptions('keep', keep, KEEP_NAMES);
  const { timeout = rule ? '1h' : '15m', drain = '15s', lostDelay = '30s', onError } = options;
  if (onError !== undefined) checkFunction(onError, 'onError');
  const isFixed = retryDelay !== undefined && typeof retryDelay !== 'function';
  const fixedMs = isFixed ? durationOrZero(retryDelay, 'retryDelay') : undefined;
  const givenMs = (attempt: number, error: unknown): number | undefined => {
    const delay = typeof retryDelay === 'function' ? retryDelay(attempt, error) : undefined;
    return delay === undefined ? fixedMs : durationOrZero(delay, 'retryDelay');
  };
  return {
    name,
    schema,
    handler,
    onError,
    inContext: bindContext(<T>(call: () => T): T => call()),
    policy: {
      limit: limit === undefined ? undefined : count(limit, 'limit'),
      attempts: count(attempts, 'attempts'),
      lostRuns: count(lostRuns, 'lostRuns'),
      lostDelayMs: durationOrZero(lostDelay, 'lostDelay'),
      rule,
      keepDoneMs: durationOrZero(keep.done ?? 0, 'keep.done') || undefined,
      keepDeadMs: keep.dead === undefined ? undefined : durationOrZero(keep.dead, 'keep.dead'),
    },
    concurrency: count(concurrency, 'concurrency', JOB_LIMITS.batch),
    timeoutMs: parseDuration(timeout, 'timeout'),
    hasOwnTimeout: options.timeout !== undefined,
    retryForMs: retryFor === undefined ? Infinity : parseTtl(retryFor, 'retryFor'),
    drainMs: durationOrZero(drain, 'drain'),
    retryDelayMs: (attempt, error, random) =>
      callGuarded('`retryDelay` of a job', () => givenMs(attempt, error)) ??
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
  const work = { name, schema: undefined, handler: (_: unknown, run: JobRun) => handler(run) };
  return workSettings(work, { ...options, limit }, rule);
}

export function checkText(text: unknown, what: string): string {
  if (typeof text === 'string' && text.length <= JOB_LIMITS.textChars) return text;
  throw invalid(`${what} must be a string of at most ${JOB_LIMITS.textChars} characters`);
}

/** Builds the command for a new job, as yet without its data. */
export function addCommand(
  queue: string,
  options: JobOptions,
  traceparent: string | undefined,
): AddJobCommand | AddKeyedCommand {
  checkKnownOptions('add', options, JOB_NAMES);
  const { key, delay, at, replace = false, cron, timeZone } = options;
  if (key !== undefined) checkText(key, 'key');
  if (traceparent !== undefined) checkText(traceparent, 'traceparent');
  if (delay !== undefined && at !== undefined) throw invalid('a job takes delay or at, not both');
  const date = at?.getTime?.();
  if (at !== undefined && !(date! >= 0 && at.getUTCFullYear() <= 9999)) {
    throw invalid('`at` must be a valid Date of the years 1970 to 9999');
  }
  const isPast = typeof delay === 'number' && delay < 0;
  const delayMs = delay === undefined || isPast ? undefined : durationOrZero(delay, 'delay');
  const job = { type: 'add', queue, data: '', key, delayMs, at: date, traceparent } as const;
  if (typeof replace !== 'boolean') throw invalid('replace must be true or false');
  if (cron === undefined && timeZone !== undefined) throw invalid('timeZone needs the option cron');
  if (cron === undefined && !replace) return job;
  if (key === undefined) throw invalid(`${replace ? 'replace' : 'cron'} needs a key for the job`);
  const checked = cron === undefined ? cron : checkSchedule({ cron, timeZone: timeZone ?? 'UTC' });
  const rule = checked && { cron: checked.cron, timeZone: checked.timeZone };
  return { ...job, type: 'addKeyed', key, replace, rule };
}
