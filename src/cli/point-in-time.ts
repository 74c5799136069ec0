/** The option `--at` of commands that show the state at an earlier point in time. */
import { HoldfastError, unlessThrows } from '../base/index.ts';
import { parseDuration } from '../client/values/arguments.ts';
import type { Registry, Timeline } from '../client/index.ts';
import { rejected, usageError } from './exit.ts';

/** The flag and help text of `--at`, for `command.option(...AT)`. */
export const AT = [
  '--at <time>',
  'as of a time: 03:12 (the end of that minute), 2026-12-20T03:12:00Z, or 5m for 5 minutes ago',
] as const;

const TIME_OF_DAY = /^([01]?\d|2[0-3]):([0-5]\d)(?::([0-5]\d))?$/;
/** Matches a time that is given to the minute. `SECOND` matches one given to the second. */
const MINUTE = /(^|[T ])\d+:\d\dZ?$/;
const SECOND = /:\d\d:\d\dZ?$/;
const FULL_TIME = /^\d{4}-\d\d-\d\d[T ]\d\d:\d\d/;

/**
 * The interval that a time given with `--at` covers: "03:12" lasts a minute, and "03:12:05" a
 * second.
 */
export interface TimeSpan {
  readonly from: Date;
  readonly to: Date;
}

/**
 * Parses the value of `--at`. A time of day means its latest occurrence up to `now`. Throws a usage
 * error for invalid text or a future time.
 */
export function parseTimeSpan(text: string, now: Date): TimeSpan {
  const from = timeIn(text, now);
  if (from === undefined) {
    const forms =
      'a time like 03:12 or 2026-12-20T03:12:00Z, or a duration like 5m for the time ago';
    throw usageError(`--at takes ${forms}, not '${text}'`);
  }
  if (from > now) throw usageError(`--at takes a time in the past, not '${text}'`);
  const lastsMs = MINUTE.test(text) ? 60_000 : SECOND.test(text) ? 1000 : 1;
  return { from, to: new Date(Math.min(from.getTime() + lastsMs - 1, now.getTime())) };
}

function timeIn(text: string, now: Date): Date | undefined {
  const ofDay = TIME_OF_DAY.exec(text);
  if (ofDay !== null) {
    const [, hours, minutes, seconds = '0'] = ofDay;
    const today = new Date(now);
    today.setHours(Number(hours), Number(minutes), Number(seconds), 0);
    if (today <= now) return today;
    // Subtract a calendar day instead of 24 hours, since there may have been a DST change.
    today.setDate(today.getDate() - 1);
    return today;
  }
  if (FULL_TIME.test(text)) {
    const date = new Date(text);
    return Number.isNaN(date.getTime()) ? undefined : date;
  }
  return unlessThrows(() => new Date(now.getTime() - parseDuration(text)));
}

const two = (number: number): string => String(number).padStart(2, '0');

/** Formats a date in local time. The day is omitted if it is the same as that of `now`. */
export function dateText(date: Date, now: Date = new Date()): string {
  const time = [date.getHours(), date.getMinutes(), date.getSeconds()].map(two).join(':');
  if (date.toDateString() === now.toDateString()) return time;
  return `${date.getFullYear()}-${two(date.getMonth() + 1)}-${two(date.getDate())} ${time}`;
}

/** The past interval that `--at` names, with its revision, which has not been compacted yet. */
export interface PointInTime extends TimeSpan {
  /** The latest revision at the end of the interval. */
  readonly revision: number;
  readonly timeline: Timeline;
}

/**
 * Finds the revision for `--at`; undefined without the option. "03:12" means the end of that
 * minute, as on the live page, so that every command includes what changed in it.
 */
export async function findPointInTime(
  registry: Registry,
  text: string | undefined,
): Promise<PointInTime | undefined> {
  if (text === undefined) return undefined;
  const time = parseTimeSpan(text, new Date());
  const timeline = await registry.timeline();
  try {
    return { ...time, timeline, revision: await timeline.revisionAt(time.to) };
  } catch (error) {
    if (!(error instanceof HoldfastError) || error.code !== 'compacted') throw error;
    const { date, revision } = timeline.oldest;
    const reach = `history reaches back to ${dateText(date)} only (revision ${revision})`;
    const remedy =
      '`holdfast limits set historyMs=N` keeps more from now on, as far as historyRevisions and ' +
      'historyBytes allow';
    throw rejected('compacted', `${reach}, not to ${dateText(time.to)}; ${remedy}`);
  }
}

/**
 * Warns on stderr if the responding node started after the time of `--at`, since a node does not
 * know the clients of sessions that ended before its start.
 */
export function noteUnknown(date: PointInTime | undefined): void {
  if (date === undefined || date.revision > date.timeline.knownAfter) return;
  const rule = 'Client names may be missing: the node that responded does not know the names';
  process.stderr.write(`${rule} of sessions that ended before its last start.\n`);
}
