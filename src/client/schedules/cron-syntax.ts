/**
 * Finds mistakes in cron rules, and translates the rules of other schedulers. `apply` rejects with
 * these texts, so any change needs a level, and nothing here may depend on Croner or `Intl`.
 */
import { nearestName } from '../../base/index.ts';

export const MONTHS: string[] = 'JAN FEB MAR APR MAY JUN JUL AUG SEP OCT NOV DEC'.split(' ');
const WEEKDAYS = 'SUN MON TUE WED THU FRI SAT'.split(' ');
const NICKNAMES = '@hourly @daily @midnight @weekly @monthly @yearly @annually'.split(' ');
const FIELDS: readonly (readonly [name: string, min: number, max: number, names?: string[]])[] = [
  ['second', 0, 59],
  ['minute', 0, 59],
  ['hour', 0, 23],
  ['day of the month', 1, 31],
  ['month', 1, 12, MONTHS],
  ['weekday', 0, 7, WEEKDAYS],
];
export const CRON: RegExp = /^(?:@[a-z]+|[\w*,/#?+-]+(?: [\w*,/#?+-]+){4,5})$/;
export const CRON_SHAPE = "cron has five or six fields, such as '0 2 * * *'";
const NO_YEAR = 'ends with a year, which schedules do not have';
const VALUES = '([\\d*,./]+)';
const DATE = `(?:(?:\\*-)?${VALUES}-${VALUES} )?`;
const SYSTEMD = new RegExp(
  `^(?:OnCalendar=)?(?:([a-z,.]+) )?${DATE}${VALUES}:${VALUES}(?::${VALUES})?$`,
  'i',
);

type Dialect = readonly [RegExp, defect: string, translate: (...groups: string[]) => string];

const DIALECTS: readonly Dialect[] = [
  [
    /^(?:cron\()?(\S+ \S+ (?:\? \S+ \S+|\S+ \S+ \?)) \S+$/,
    `is a rule of EventBridge: it ${NO_YEAR}`,
    fromQuartz,
  ],
  [/^((?:\S+ ){5}\S+) (?:\*|\d{4})\S*$/, `is a rule of Quartz: it ${NO_YEAR}`, fromQuartz],
  [/^((?:\S+ ){4}\S+) \d{4}\S*$/, NO_YEAR, (cron) => cron],
  [/^(.*\bH\b.*)$/, "has Jenkins' H in place of a fixed value", fromJenkins],
  [/^(?:@?every |rate\()?(\d+) ?([smhd])(?:[a-z]{2,})?\)?$/, 'is an interval', fromInterval],
  [SYSTEMD, 'is a calendar event of systemd', fromSystemd],
  [
    /^(?:OnCalendar=)?@?([a-z]+)$/i,
    'is unknown',
    (name) => nearestName(`@${name}`, NICKNAMES) ?? '',
  ],
];

/**
 * Returns what is wrong with a rule, and what to write instead. Croner may find more.
 * @param stepHint follows the defect of a step. `apply` gives none, since its texts never change.
 */
export function cronDefect(cron: string, stepHint = ''): string | undefined {
  if (NICKNAMES.includes(cron)) return undefined;
  const [, zone, rest] = /^(?:CRON_)?TZ=(\S+) (.+)$/.exec(cron) ?? [];
  if (zone) return `'${cron}' names a time zone. Write { cron: '${rest}', timeZone: '${zone}' }`;
  for (const [pattern, defect, translate] of DIALECTS) {
    const groups = pattern.exec(cron)?.slice(1);
    if (groups === undefined) continue;
    const meant = translate(...groups);
    const remedy = fieldDefect(meant) === undefined ? `. Write '${meant}'` : `; ${CRON_SHAPE}`;
    return `'${cron}' ${defect}${remedy}`;
  }
  return fieldDefect(cron, stepHint);
}

function fieldDefect(cron: string, stepHint = ''): string | undefined {
  if (!CRON.test(cron)) return CRON_SHAPE;
  if (cron.startsWith('@')) return undefined;
  const fields = cron.split(' ');
  for (const [i, field] of fields.entries()) {
    const [name, min, max, names = []] = FIELDS.at(i - fields.length)!;
    const where = `the ${name} of '${cron}'`;
    const valueOf = (text: string): number =>
      /^\d/.test(text) ? Number(text) : min + names.indexOf(text.toUpperCase());
    for (const { 0: text, index } of field.matchAll(/\/\d+|(?<![#\d])\d+|[a-z]+/gi)) {
      if (text.startsWith('/')) {
        const step = Number(text.slice(1));
        if (step < 1 || step > max - min + 1) return `${where} has no step of ${step}${stepHint}`;
      } else if (valueOf(text) < min || valueOf(text) > max) {
        if (name.includes('day') && /^(?:LW|W|(?:[a-z]{3})?L)$/i.test(text)) continue;
        const meant = nearestName(text, names);
        const defect = `${where} is ${min} to ${max}, not '${text}'`;
        if (meant === undefined) return defect;
        const mended = field.slice(0, index) + meant + field.slice(index + text.length);
        return `${defect}. Write '${fields.with(i, mended).join(' ')}'`;
      }
    }
    for (const [range, from, to] of field.matchAll(/(?<![#\d])(\d+|[a-z]{3})-(\d+|[a-z]{3})/gi)) {
      // A range of weekdays may end with Sunday.
      if (valueOf(from!) <= valueOf(to!) || (max === 7 && valueOf(to!) <= 0)) continue;
      return `${where} has the backward range ${range}. Split it into two, with a comma`;
    }
  }
  return undefined;
}

/** Quartz and EventBridge, whose rules have a `?`, count weekdays from 1 for Sunday. */
export function fromQuartz(cron: string): string {
  if (!cron.includes('?')) return cron;
  const named = cron.replaceAll(
    /(?<![/#])([1-7])(L?)(?=\S*$)/g,
    (_, day: string, last: string) => WEEKDAYS[Number(day) - 1]! + (last && '#L'),
  );
  return named.replaceAll('?', '*');
}

function fromJenkins(cron: string): string {
  const steps = cron.replaceAll(/\bH(?:\((\d+-\d+)\))?\//g, (_, range = '*') => `${range}/`);
  const fields = steps.replaceAll(/\bH\((\d+)-\d+\)/g, '$1').split(' ');
  return fields.map((field, i) => field.replaceAll(/\bH\b/g, i < 2 ? '0' : '1')).join(' ');
}

/** Only an interval that divides the next larger unit has a rule. */
function fromInterval(count: string, unit: string): string {
  if ({ s: 60, m: 60, h: 24, d: 1 }[unit]! % Number(count) !== 0) return '';
  const step = count === '1' ? '*' : `*/${count}`;
  const rules = { s: `${step} * * * * *`, m: `${step} * * * *`, h: `0 ${step} * * *` };
  return { ...rules, d: '0 0 * * *' }[unit]!;
}

function fromSystemd(weekday = '*', month = '*', day = '*', ...time: string[]): string {
  const [hour, minute, second = '0'] = time;
  // In systemd both the day and the weekday must match.
  const both = weekday !== '*' && day !== '*' ? '+' : '';
  const cron = `${second} ${minute} ${hour} ${day} ${month} ${both}${weekday.toUpperCase()}`;
  return cron
    .replaceAll('..', '-')
    .replaceAll(/\b0(?=\d)/g, '')
    .replace(/^0 /, '');
}
