/**
 * Finds the rules of schedules that would never run. `apply` rejects with these texts, so any
 * change needs a level, and nothing here may depend on Croner or `Intl`.
 */
import { HoldfastError, nearestName } from '../base/index.ts';
import { MONTHS } from '../client/schedules/cron-syntax.ts';
import type { ScheduleRule } from '../registry/index.ts';
import { timeZones } from './time-zones.ts';

const VALUE = String.raw`(?:\d+|[a-z]{3})`;
const RANGE = `${VALUE}(?:-${VALUE})?`;
const STEPPED = String.raw`(?:[*?]|${RANGE})(?:/\d+)?|/\d+`;
const listOf = (item: string): string => `(?:${item})(?:,(?:${item}))*`;
const FIELD = new RegExp(`^${listOf(STEPPED)}$`, 'i');
const DAY_FIELD = new RegExp(`^${listOf(String.raw`${STEPPED}|LW?|\d+W`)}$`, 'i');
const WEEKDAY_FIELD = new RegExp(
  String.raw`^\+?${listOf(`${STEPPED}|${RANGE}(?:#[1-5L]|L)`)}$`,
  'i',
);
/** From the last field to the first, since seconds are optional. */
const LAST_FIELDS = [WEEKDAY_FIELD, FIELD, DAY_FIELD];
const MONTH_DAYS = [31, 29, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31];

/**
 * Checks a rule that `scheduleRule` has accepted.
 * @throws HoldfastError `invalid-value`
 */
export function checkRunnable({ cron, timeZone }: ScheduleRule): void {
  const defect = zoneDefect(timeZone) ?? (cron.startsWith('@') ? undefined : dateDefect(cron));
  if (defect !== undefined) throw new HoldfastError('invalid-value', `schedule: ${defect}`);
}

function zoneDefect(timeZone: string): string | undefined {
  if (timeZones().has(timeZone.toLowerCase())) return undefined;
  const zones = [...timeZones().values()];
  const city = `/${timeZone.split('/').at(-1)}`.toLowerCase();
  const meant =
    zones.find((one) => one.toLowerCase().endsWith(city)) ?? nearestName(timeZone, zones);
  const remedy = meant ? `Did you mean '${meant}'?` : "Write a name such as 'Europe/Berlin'";
  return `the time zone '${timeZone}' is unknown. ${remedy}`;
}

function dateDefect(cron: string): string | undefined {
  const fields = cron.split(' ').toReversed();
  const wrong = fields.find((field, i) => !(LAST_FIELDS[i] ?? FIELD).test(field));
  if (wrong !== undefined) {
    return `'${cron}' has the malformed field '${wrong}'. Write a list such as '1,3-5,*/10'`;
  }
  const [weekday, month, day] = fields as [string, string, string];
  if (/(?:[1-7]|(?<!su)[a-z])-0+\b/i.test(weekday)) {
    return `'${cron}' has a range of weekdays that ends with 0. Write 7 or SUN there`;
  }
  // A weekday matches by itself, unless a plus sign requires the day too.
  if (!/^(?:[*?]$|\+)/.test(weekday)) return undefined;
  const firstDay = Math.min(...day.split(',').map((item) => Number.parseInt(item, 10) || 1));
  const months = month.split(',').flatMap(monthsOf);
  if (months.some((one) => MONTH_DAYS[one - 1]! >= firstDay)) return undefined;
  return `'${cron}' names no date: its months have no day ${firstDay}. 'L' is a month's last day`;
}

/** Returns the months of one item of a list, from 1 for January. */
function monthsOf(item: string): number[] {
  const [range = '', step] = item.split('/');
  const bounds = /\w/.test(range) ? range.split('-').map(monthOf) : [1, 12];
  const [first = 1, last = step === undefined ? first : 12] = bounds;
  const months: number[] = [];
  for (let month = first; month <= last; month += Number(step ?? 1)) months.push(month);
  return months;
}

function monthOf(text: string): number {
  return Number(text) || MONTHS.indexOf(text.toUpperCase()) + 1;
}
