/** Schedule rules: `apply` checks their syntax, and the leader computes their dates. */
import { Cron } from 'croner';
import { HoldfastError, optionNames, checkKnownOptions } from '../../base/index.ts';
import { messageOf, nearestName, NEWEST_LEVEL, supports } from '../../base/index.ts';
import type { MissedRuns, ScheduleRule } from '../../registry/schema/index.ts';
import { CRON, CRON_SHAPE, cronDefect, fromQuartz } from './cron-syntax.ts';

/** When a schedule runs. */
export interface ScheduleOptions {
  /**
   * Minute, hour, day of the month, month and weekday, such as `0 2 * * *`; with six fields,
   * seconds come first. `@hourly`, `@daily`, `@weekly`, `@monthly` and `@yearly` work too.
   */
  readonly cron: string;
  /** A name such as `Europe/Berlin`; `UTC` by default. */
  readonly timeZone?: string;
  /**
   * How to handle runs that were missed during an outage. `once`, the default: one run for all of
   * them. `all`: each of them, in order. `skip`: omit runs that are more than a minute late.
   */
  readonly missed?: MissedRuns;
  /**
   * What a run does while effects of the last one are pending. `allow`, the default: it runs.
   * `skip`: it is omitted. `wait`: it runs when they have ended. Requires cluster level 5.
   */
  readonly overlap?: 'allow' | 'skip' | 'wait';
}

const FIRST_NAMES = { cron: true, timeZone: true, missed: true } as const;
const NAMES = optionNames<ScheduleOptions>({ ...FIRST_NAMES, overlap: true });
const MISSED: readonly MissedRuns[] = ['once', 'all', 'skip'];
const MAX_RULE_CHARS = 256;
const TIME_ZONE = /^[A-Za-z][\w/+-]*$/;
const NUMBERED_QUARTZ_WEEKDAY = /\? \S+ (?:\S*,)?[1-7]\S*$/;
const STEP_HINT = ': a step counts within its field, so it is 1 to 60 for minutes, for example';
const MAX_CACHED_RULES = 1000;

/**
 * Checks the rule of a schedule before it is proposed, and returns it with its defaults. It uses
 * the time zone data of this process, so call it at the start of a program or in a command's
 * schema, and never in `apply`.
 * @throws HoldfastError `invalid-argument` with the defect, and the rule to write if there is one
 */
export function checkSchedule(when: string | ScheduleOptions): ScheduleRule {
  try {
    const rule = scheduleRule(when, NEWEST_LEVEL, STEP_HINT);
    const { cron, timeZone } = rule;
    if (NUMBERED_QUARTZ_WEEKDAY.test(cron)) {
      const plain = cron.replaceAll('?', '*');
      const remedy = `Write '${fromQuartz(cron)}', or '${plain}' if Monday is 1`;
      throw invalid(`'${cron}' looks like a rule of Quartz, where Sunday is 1. ${remedy}`);
    }
    // Rules have no year, so one that has any date also has a future one.
    nextRun(cron, timeZone, 0);
    return rule;
  } catch (error) {
    const prefix = error instanceof HoldfastError ? '' : 'schedule: ';
    throw new HoldfastError('invalid-argument', prefix + messageOf(error));
  }
}

/**
 * Validates a schedule's options, and fills in the defaults. It checks only the syntax, so that
 * `apply` stays deterministic: nodes may differ in time zone data and cron library.
 * @throws HoldfastError `invalid-value`
 */
export function scheduleRule(
  options: string | ScheduleOptions,
  level: number,
  stepHint = '',
): ScheduleRule {
  const given = typeof options === 'string' ? { cron: options } : options;
  const names = supports(level, 'scheduleOverlap') ? NAMES : optionNames(FIRST_NAMES);
  checkKnownOptions('schedule', given, names);
  const { timeZone = 'UTC', missed = 'once', overlap = 'allow' } = given;
  const cron = typeof given.cron === 'string' ? given.cron.trim().replaceAll(/\s+/g, ' ') : '';
  if (cron.length > MAX_RULE_CHARS) throw invalid(CRON_SHAPE);
  const defect = supports(level, 'checkedSchedules') ? cronDefect(cron, stepHint) : undefined;
  if (defect !== undefined || !CRON.test(cron)) throw invalid(defect ?? CRON_SHAPE);
  if (
    typeof timeZone !== 'string' ||
    timeZone.length > MAX_RULE_CHARS ||
    !TIME_ZONE.test(timeZone)
  ) {
    throw invalid("timeZone is a name such as 'Europe/Berlin'");
  }
  if (!MISSED.includes(missed)) throw invalid("missed is 'once', 'all' or 'skip'");
  if (overlap === 'allow') return { cron, timeZone, missed };
  if (overlap === 'skip' || overlap === 'wait') return { cron, timeZone, missed, overlap };
  throw invalid("overlap is 'allow', 'skip' or 'wait'");
}

function invalid(rule: string): HoldfastError {
  return new HoldfastError('invalid-value', `schedule: ${rule}`);
}

/** Caches the last result of `nextRun` for each rule, since many schedules tend to share a rule. */
const lastRuns = new Map<string, { readonly after: number; readonly due: number }>();

/** Returns the first run after a date. Throws for a rule that is invalid, or has no further run. */
export function nextRun(cron: string, timeZone: string, after: number): number {
  const rule = `${cron} ${timeZone}`;
  const last = lastRuns.get(rule);
  if (last !== undefined && last.after <= after && after < last.due) return last.due;
  checkTimeZone(timeZone);
  // By default Croner would skip or repeat a run of `0 2,14 * * *` at a daylight saving change.
  // `sloppyRanges` allows `0/5`.
  const options = { timezone: timeZone, fixedTimeRule: 'no-wildcard', sloppyRanges: true } as const;
  const due = new Cron(cron, options).nextRun(new Date(after))?.getTime();
  if (due === undefined) throw new Error(`'${cron}' names no date in the future`);
  if (lastRuns.size >= MAX_CACHED_RULES) lastRuns.clear();
  lastRuns.set(rule, { after, due });
  return due;
}

const knownZones = new Set<string>();

function checkTimeZone(timeZone: string): void {
  if (knownZones.has(timeZone)) return;
  try {
    knownZones.add(new Intl.DateTimeFormat('en', { timeZone }).resolvedOptions().timeZone);
  } catch {
    const zones = Intl.supportedValuesOf('timeZone');
    const city = `/${timeZone.split('/').at(-1)}`.toLowerCase();
    const meant =
      zones.find((one) => one.toLowerCase().endsWith(city)) ?? nearestName(timeZone, zones);
    const remedy = meant ? `Did you mean '${meant}'?` : "Write a name such as 'Europe/Berlin'";
    throw new Error(`the time zone '${timeZone}' is unknown. ${remedy}`);
  }
}
