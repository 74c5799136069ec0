/** Numbers, times and users' text in a readable form. */
import type { ClientView, Text } from './data.ts';

const SECOND = 1000;
const MINUTE = 60 * SECOND;
const HOUR = 60 * MINUTE;
const DAY = 24 * HOUR;

/** A span of time in words, such as `8 s`, `12 min` or `3 h 20 min`. */
export function durationText(ms: number): string {
  if (ms < SECOND) return 'under 1 s';
  if (ms < 2 * MINUTE) return `${Math.floor(ms / SECOND)} s`;
  if (ms < 2 * HOUR) return `${Math.floor(ms / MINUTE)} min`;
  if (ms < 2 * DAY) {
    const minutes = Math.floor((ms % HOUR) / MINUTE);
    return `${Math.floor(ms / HOUR)} h${minutes === 0 ? '' : ` ${minutes} min`}`;
  }
  return `${countText(Math.floor(ms / DAY))} days`;
}

/** Formats how long ago `at` was. A future time, caused by clock skew, is shown as "now". */
export function agoText(at: number, now: number): string {
  return now - at < SECOND ? 'now' : `${durationText(now - at)} ago`;
}

/** A measured latency, such as `0.84 ms`; `–` when nothing was measured. */
export function latencyText(ms: number | null): string {
  if (ms === null) return '–';
  if (ms >= SECOND) return `${(ms / SECOND).toFixed(1)} s`;
  return `${ms >= 10 ? ms.toFixed(0) : ms >= 1 ? ms.toFixed(1) : ms.toFixed(2)} ms`;
}

/** The time of day at this computer, such as `03:12:07`. */
export function clockText(at: number): string {
  const date = new Date(at);
  return [date.getHours(), date.getMinutes(), date.getSeconds()].map(twoDigits).join(':');
}

/** The time of day; with the date when it was on another day. */
export function pointInTimeText(at: number, now: number): string {
  const day = dayText(at);
  return day === dayText(now) ? clockText(at) : `${day} ${clockText(at)}`;
}

function dayText(at: number): string {
  const date = new Date(at);
  return `${date.getFullYear()}-${twoDigits(date.getMonth() + 1)}-${twoDigits(date.getDate())}`;
}

function twoDigits(value: number): string {
  return String(value).padStart(2, '0');
}

/** A number with thin spaces between thousands. */
export function countText(value: number): string {
  return String(Math.round(value)).replace(/\B(?=(\d{3})+(?!\d))/g, '\u2009');
}

/** The most characters of a log index that is shown in full: nine digits and two separators. */
const POSITION_LENGTH = 11;

/**
 * Formats a log index, and shortens a long one to its last digits. After a restore, indexes have 16
 * digits, of which only the last ones differ between nodes.
 */
export function positionText(index: number): string {
  const text = countText(index);
  return text.length <= POSITION_LENGTH ? text : `…${text.slice(-POSITION_LENGTH)}`;
}

export function plural(count: number, one: string, many = `${one}s`): string {
  return `${countText(count)} ${count === 1 ? one : many}`;
}

export function bytesText(bytes: number): string {
  if (bytes < 1024) return `${bytes} B`;
  const units = ['KiB', 'MiB', 'GiB', 'TiB'];
  let value = bytes / 1024;
  let unit = 0;
  while (value >= 1000 && unit < units.length - 1) {
    value /= 1024;
    unit++;
  }
  return `${value < 10 ? value.toFixed(1) : value.toFixed(0)} ${units[unit]}`;
}

/** Bidirectional control characters, which could disguise the text after them by reordering it. */
const DIRECTIONS = /[\u202a-\u202e\u2066-\u2069]/g;
const RIGHT_TO_LEFT = /[\u0590-\u08ff\ufb1d-\ufdff\ufe70-\ufefc]|[\ud802\ud803\ud83a\ud83b]/;
// oxlint-disable-next-line no-control-regex
const CONTROLS = /[\u0000-\u001f\u007f-\u009f\u2028\u2029]/g;
const CONTROL_NAMES: Readonly<Record<string, string>> = {
  '\0': 'NUL',
  '\t': 'TAB',
  '\n': 'LF',
  '\r': 'CR',
  '\u001b': 'ESC',
};

/**
 * Formats user-supplied text for one line. Control characters appear by name, such as `‹NUL›` and
 * `‹LF›`. Right-to-left text is isolated, so that it does not reorder adjacent text.
 */
export function lineText(text: string): string {
  const visible = text.replace(CONTROLS, controlName).replace(DIRECTIONS, controlName);
  return RIGHT_TO_LEFT.test(visible) ? `\u2068${visible}\u2069` : visible;
}

function controlName(character: string): string {
  const code = character.charCodeAt(0).toString(16).toUpperCase().padStart(4, '0');
  return `‹${CONTROL_NAMES[character] ?? `U+${code}`}›`;
}

/** The start of a value in one line. White space is collapsed, since it is only layout. */
export function previewText(text: string): string {
  return lineText(text.replace(/\s+/g, ' ').trim());
}

/** Formats a key or name for one line. Bytes that are not UTF-8 appear as `0x…`. */
export function nameText(name: Text): string {
  if (typeof name !== 'string') return `0x${name.hex}`;
  return name === '' ? '(empty)' : lineText(name);
}

/**
 * Describes a client, such as `nightly.js on host db-3, pid 4711`. etcd clients send no pid (0).
 */
export function clientText({ name, host, pid }: ClientView): string {
  const program = name === '' ? 'a program' : lineText(name);
  return `${program} on host ${lineText(host)}${pid === 0 ? '' : `, pid ${pid}`}`;
}
