/**
 * The value of a dated timer, a schedule or a dead letter: one line of JSON, then the bytes of the
 * machine's command or effect. Texts in the header are byte strings.
 */
import { bytesToByteString, byteStringToBytes, MalformedBytesError } from '../../base/index.ts';
import type { ByteString } from './basics.ts';

/** The latest date of a timer or a job: the end of the year 9999, in ms since 1970. */
export const LAST_DATE = 253_402_300_799_999;
/** With `missed: 'skip'`, a run that is later than this is skipped. */
export const MISSED_MS = 60_000;

/** What happens to runs of a schedule whose date passed while the cluster could not run them. */
export type MissedRuns = 'once' | 'all' | 'skip';

export interface ScheduleRule {
  readonly cron: ByteString;
  readonly timeZone: ByteString;
  readonly missed: MissedRuns;
  readonly overlap?: 'skip' | 'wait';
}

/** The metadata of a dated timer, a schedule or a dead letter. Dates are ms since 1970. */
export interface TimerHeader {
  /** The schedule's name, for a schedule or one of its failed runs. */
  readonly schedule?: ByteString;
  /** Set only for a schedule. */
  readonly rule?: ScheduleRule;
  /** The next run of a schedule is the first one after this date. */
  readonly after?: number;
  /** The earlier rule. It is kept until `rule` has a date, and returns if it has none. */
  readonly previous?: { readonly rule: ScheduleRule; readonly after: number } | undefined;
  /** For `overlap`: the date of the last run, and how many effects it requested. */
  readonly lastRun?: readonly [due: number, effects: number] | undefined;
  /** The date at which the timer was originally due. Postponing does not change it. */
  readonly due?: number;
  readonly isEffect?: true;
  /** The number of failed attempts; `error` is the last one's error. */
  readonly attempts?: number;
  readonly error?: ByteString;
  /** The date at which the timer or effect became a dead letter. */
  readonly failedAt?: number;
}

export interface TimerRecord {
  readonly header: TimerHeader;
  readonly body: Uint8Array;
}

const NEWLINE = 0x0a;

/** Returns the timer id of a schedule. No other timer id begins with `@`. */
export function scheduleId(name: ByteString): ByteString {
  return `@${name}`;
}

export function encodeTimer({ header, body }: TimerRecord): Uint8Array {
  const line = byteStringToBytes(`${JSON.stringify(header)}\n`);
  const value = new Uint8Array(line.length + body.length);
  value.set(line);
  value.set(body, line.length);
  return value;
}

/** Decodes a timer's record. The body is a copy, since the store reuses the memory of values. */
export function decodeTimer(value: Uint8Array): TimerRecord {
  const end = value.indexOf(NEWLINE);
  if (end === -1) throw new MalformedBytesError('a timer without a header');
  const header = JSON.parse(bytesToByteString(value.subarray(0, end))) as TimerHeader;
  return { header, body: new Uint8Array(value.subarray(end + 1)) };
}

/** A dead letter from level 5 on, without its error text, which each replica's own code words. */
export function comparedLetter(value: Uint8Array): Uint8Array | undefined {
  const { header, body } = decodeTimer(value);
  if (Object.keys(header)[0] !== 'failedAt') return undefined;
  return encodeTimer({ header: { ...header, error: '' }, body });
}
