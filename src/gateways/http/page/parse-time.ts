/** Reads a time as people type it: `03:12`, `03:12:07`, `2026-12-20 03:12`, `5 min ago`. */

const UNITS: Readonly<Record<string, number>> = { s: 1000, m: 60_000, h: 3_600_000 };
const MINUTE_END_MS = 59_000;

/** A time that the user typed, in ms since 1970, or `live` to follow the present. */
export type Typed = number | 'live';

/**
 * Parses a typed time; undefined if it is invalid. A time without a date is its last occurrence
 * before `now`. `03:12` means the end of that minute, so that changes made "at 03:12" are included.
 */
export function parseTime(text: string, now: number): Typed | undefined {
  const typed = text.trim().toLowerCase();
  if (typed === '' || typed === 'now' || typed === 'live') return 'live';
  return readAgo(typed, now) ?? readClock(typed, now) ?? readDate(text.trim());
}

function readAgo(text: string, now: number): number | undefined {
  const pattern = /^[-−]?\s*(\d+(?:\.\d+)?)\s*(s|m|h)(?:ec|in|our)?(?:ond|ute)?s?(?:\s+ago)?$/;
  const match = pattern.exec(text);
  return match === null ? undefined : now - Number(match[1]) * UNITS[match[2]!]!;
}

function readClock(text: string, now: number): number | undefined {
  const match = /^(\d{1,2})[:.h](\d{2})(?:[:.](\d{2}))?(?:\.\d+)?$/.exec(text);
  if (match === null) return undefined;
  const hours = Number(match[1]);
  const minutes = Number(match[2]);
  const seconds = Number(match[3] ?? 0);
  if (hours > 23 || minutes > 59 || seconds > 59) return undefined;
  const date = new Date(now);
  date.setHours(hours, minutes, seconds, 0);
  // Subtract a calendar day instead of 24 hours, since days have 23 or 25 hours at a DST change.
  if (date.getTime() > now) date.setDate(date.getDate() - 1);
  const isMinute = match[3] === undefined;
  return Math.min(now, date.getTime() + (isMinute ? MINUTE_END_MS : 0));
}

function readDate(text: string): number | undefined {
  const pattern =
    /^\d{4}-\d{2}-\d{2}[t ]\d{2}:\d{2}(?::\d{2}(?:\.\d{1,3})?)?(?:z|[+-]\d{2}:\d{2})?$/i;
  if (!pattern.test(text)) return undefined;
  const at = Date.parse(text.replace(' ', 'T'));
  return Number.isNaN(at) ? undefined : at;
}
