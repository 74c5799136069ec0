/**
 * The ambient inputs of a process: values that differ between nodes and are not passed as
 * arguments, such as the clock, random numbers and the environment.
 */
import crypto from 'node:crypto';
import os from 'node:os';

export type Kind = 'clock' | 'chance' | 'environment' | 'locale' | 'runtime';

/** The clock and the random numbers that a replica gets in place of those of its process. */
export interface Fakes {
  /** The fake time, in ms since 1970. */
  now(): number;
  random(): number;
}

type Arguments = readonly unknown[];

/** A function whose result is an ambient input. */
export interface Source {
  /** The name in messages, such as `Date.now()`. */
  readonly name: string;
  readonly kind: Kind;
  readonly owner: object;
  readonly key: string;
  /** Whether a call with these arguments depends on the process; by default every call does. */
  readonly isAmbient?: (given: Arguments) => boolean;
  /** Whether the other calls depend on the locale data of Node.js, which change with releases. */
  readonly usesIcu?: boolean;
  /** Returns the call's result on a replica; `real` makes the real call. */
  readonly fake?: (fakes: Fakes, real: (given: Arguments) => unknown, given: Arguments) => unknown;
}

/** The properties of `process` that differ between nodes, except for `env`. */
export const PROCESS_VALUES: readonly string[] = words(
  'pid ppid platform arch version versions argv execArgv execPath',
);

function words(text: string): readonly string[] {
  return text.split(' ');
}

/**
 * Builds a `Source` for each name in the space-separated `keys`, skipping functions that this
 * version of Node.js lacks.
 */
function sources(
  kind: Kind,
  [prefix, owner]: readonly [string, object | undefined],
  keys: string,
  more: Partial<Source> = {},
): readonly Source[] {
  if (owner === undefined) return [];
  return words(keys)
    .filter((key) => key in owner)
    .map((key) => ({ name: `${prefix}${key}()`, kind, owner, key, ...more }));
}

const { parse } = Date;
const HAS_ZONE =
  /^[+-]?\d{4,6}(-\d\d){0,2}$|\dZ$|:\d\d(\.\d+)? ?[+-]\d\d|\b(GMT|UTC?|[ECMP][SD]T)\b/i;

/**
 * Whether a date is parsed in the process's time zone: it is given as separate numbers, or as text
 * without a zone.
 */
function isLocalDate(given: Arguments): boolean {
  const [text] = given;
  if (given.length !== 1) return given.length > 1;
  return typeof text === 'string' && !HAS_ZONE.test(text) && !Number.isNaN(parse(text));
}

function lacksLocale(locale: unknown): boolean {
  return locale === undefined || (Array.isArray(locale) && locale.length === 0);
}

const NO_LOCALE: Partial<Source> = { usesIcu: true, isAmbient: ([locale]) => lacksLocale(locale) };
const NO_LOCALE_OR_ZONE: Partial<Source> = {
  usesIcu: true,
  isAmbient: ([locale, options]) => lacksLocale(locale) || Object(options).timeZone === undefined,
};

function hrtimeOf(ms: number, [since]: Arguments): readonly number[] {
  const [seconds = 0, ns = 0] = (since ?? []) as readonly number[];
  const passed = ms - seconds * 1e3 - ns / 1e6;
  return [Math.floor(passed / 1e3), Math.round((passed % 1e3) * 1e6)];
}

const NOW: Partial<Source> = { fake: (fakes) => fakes.now() };
const TEMPORAL_NOW = Object(Reflect.get(globalThis, 'Temporal')).Now as object | undefined;

/** Without a date, a `DateTimeFormat` formats the current time. */
const FORMAT_NOW: Omit<Source, 'owner' | 'key'> = {
  name: 'dateTimeFormat.format()',
  kind: 'clock',
  usesIcu: true,
  isAmbient: ([date]) => date === undefined,
  fake: (fakes, real) => real([fakes.now()]),
};

const CLOCKS: readonly Source[] = [
  ...sources('clock', ['Date.', Date], 'now', NOW),
  ...sources('clock', ['new ', globalThis], 'Date', {
    isAmbient: (given) => given.length === 0,
    fake: (fakes, real) => real([fakes.now()]),
  }),
  ...sources('clock', ['', Intl.DateTimeFormat.prototype], 'formatToParts', {
    ...FORMAT_NOW,
    name: 'dateTimeFormat.formatToParts()',
  }),
  ...sources('clock', ['performance.', performance], 'now', NOW),
  ...sources('clock', ['process.hrtime.', process.hrtime], 'bigint', {
    fake: (fakes) => BigInt(fakes.now()) * 1_000_000n,
  }),
  ...sources('clock', ['process.', process], 'hrtime', {
    fake: (fakes, _real, given) => hrtimeOf(fakes.now(), given),
  }),
  ...sources('clock', ['process.', process], 'uptime', { fake: (fakes) => fakes.now() / 1e3 }),
  ...sources('clock', ['os.', os], 'uptime', { fake: (fakes) => fakes.now() / 1e3 }),
  ...sources(
    'clock',
    ['Temporal.Now.', TEMPORAL_NOW],
    'instant plainDateISO plainDateTimeISO plainTimeISO zonedDateTimeISO',
  ),
];

const CHANCES: readonly Source[] = [
  ...sources('chance', ['Math.', Math], 'random', { fake: (fakes) => fakes.random() }),
  ...sources(
    'chance',
    ['', crypto],
    'randomUUID randomBytes randomInt randomFill randomFillSync getRandomValues ' +
      'generateKeySync generateKeyPairSync generatePrimeSync',
  ),
  ...sources('chance', ['crypto.', globalThis.crypto], 'randomUUID getRandomValues'),
];

const ENVIRONMENT: readonly Source[] = [
  ...sources(
    'environment',
    ['os.', os],
    'hostname homedir tmpdir userInfo networkInterfaces cpus availableParallelism loadavg ' +
      'freemem totalmem platform arch machine type release version endianness',
  ),
  ...sources(
    'environment',
    ['process.', process],
    'cwd memoryUsage cpuUsage resourceUsage availableMemory getuid getgid geteuid getegid',
  ),
];

const LOCALES: readonly Source[] = [
  ...sources('locale', ['new ', globalThis], 'Date', {
    name: 'new Date(local time)',
    isAmbient: isLocalDate,
  }),
  ...sources('locale', ['Date.', Date], 'parse', { isAmbient: isLocalDate }),
  ...sources(
    'locale',
    ['date.', Date.prototype],
    'getFullYear getMonth getDate getDay getHours getMinutes getTimezoneOffset setFullYear ' +
      'setMonth setDate setHours setMinutes toString toDateString toTimeString',
  ),
  ...sources(
    'locale',
    ['date.', Date.prototype],
    'toLocaleString toLocaleDateString toLocaleTimeString',
    NO_LOCALE_OR_ZONE,
  ),
  ...sources('locale', ['number.', Number.prototype], 'toLocaleString', NO_LOCALE),
  ...sources('locale', ['bigint.', BigInt.prototype], 'toLocaleString', NO_LOCALE),
  ...sources(
    'locale',
    ['text.', String.prototype],
    'toLocaleLowerCase toLocaleUpperCase',
    NO_LOCALE,
  ),
  ...sources('locale', ['text.', String.prototype], 'localeCompare', {
    usesIcu: true,
    isAmbient: ([, locale]) => lacksLocale(locale),
  }),
  ...sources('locale', ['Intl.', Intl], 'DateTimeFormat', NO_LOCALE_OR_ZONE),
  ...sources(
    'locale',
    ['Intl.', Intl],
    'Collator NumberFormat PluralRules ListFormat RelativeTimeFormat Segmenter DisplayNames',
    NO_LOCALE,
  ),
  ...sources('locale', ['Temporal.Now.', TEMPORAL_NOW], 'timeZoneId'),
];

/**
 * The functions whose last digits the language leaves to the engine, and the methods of `Intl`
 * objects, which a module may have created before.
 */
const RUNTIME: readonly Source[] = [
  ...sources(
    'runtime',
    ['Math.', Math],
    'acos acosh asin asinh atan atan2 atanh cbrt cos cosh exp expm1 hypot log log10 log1p log2 ' +
      'sin sinh tan tanh',
  ),
  ...sources('runtime', ['Math.', Math], 'pow', { isAmbient: (given) => !isWholePower(given) }),
  ...sources('runtime', ['numberFormat.', Intl.NumberFormat.prototype], 'formatToParts'),
  ...sources('runtime', ['pluralRules.', Intl.PluralRules.prototype], 'select'),
  ...sources('runtime', ['listFormat.', Intl.ListFormat.prototype], 'format'),
  ...sources('runtime', ['relativeTimeFormat.', Intl.RelativeTimeFormat.prototype], 'format'),
  ...sources('runtime', ['displayNames.', Intl.DisplayNames.prototype], 'of'),
  ...sources('runtime', ['segmenter.', Intl.Segmenter.prototype], 'segment'),
];

/** The functions that are returned by a getter, rather than being plain methods. */
export const GETTERS: readonly Source[] = [
  { ...FORMAT_NOW, owner: Intl.DateTimeFormat.prototype, key: 'format' },
  ...sources('runtime', ['numberFormat.', Intl.NumberFormat.prototype], 'format'),
  ...sources('runtime', ['collator.', Intl.Collator.prototype], 'compare'),
];

function isWholePower([base, exponent]: Arguments): boolean {
  if (!Number.isInteger(base) || !Number.isInteger(exponent)) return false;
  return Number.isSafeInteger((base as number) ** (exponent as number));
}

export const SOURCES: readonly Source[] = [CLOCKS, CHANCES, ENVIRONMENT, LOCALES, RUNTIME].flat();
