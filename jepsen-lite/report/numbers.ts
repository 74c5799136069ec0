/** Numbers and times in a readable form, for the page and its script. */
import { areTicksShown } from '../history/unit.ts';

/**
 * Formats a time with a precision that suits the view's width `spanMs`: `12.3 s` for a minute,
 * `12.34500 s` for a few milliseconds.
 */
export function timeText(ms: number, spanMs: number): string {
  if (areTicksShown()) return ticksText(ms);
  if (spanMs >= 50_000) return `${(ms / 1000).toFixed(1)} s`;
  if (spanMs >= 2_000) return `${(ms / 1000).toFixed(2)} s`;
  if (spanMs >= 20) return `${(ms / 1000).toFixed(3)} s`;
  return `${(ms / 1000).toFixed(5)} s`;
}

export function durationText(ms: number): string {
  if (areTicksShown()) return ticksText(ms);
  if (ms >= 10_000) return `${(ms / 1000).toFixed(1)} s`;
  if (ms >= 1_000) return `${(ms / 1000).toFixed(2)} s`;
  if (ms >= 10) return `${ms.toFixed(0)} ms`;
  if (ms >= 1) return `${ms.toFixed(1)} ms`;
  return `${(ms * 1000).toFixed(0)} µs`;
}

/** A number with thin spaces between thousands. */
export function countText(value: number): string {
  return String(Math.round(value)).replace(/\B(?=(\d{3})+(?!\d))/g, '\u2009');
}

/** A value of the history as text, truncated to a maximum length. */
export function valueText(value: unknown, maxLength = 60): string {
  const text = value === undefined ? '' : JSON.stringify(value);
  return text.length > maxLength ? `${text.slice(0, maxLength - 1)}…` : text;
}

/**
 * Formats a count with its noun, such as `1 run` or `12000 runs`. Unlike `plural`, it uses no thin
 * spaces, for terminals and scripts.
 */
export function counted(count: number, one: string, many = `${one}s`): string {
  return `${count} ${count === 1 ? one : many}`;
}

export function plural(count: number, one: string, many = `${one}s`): string {
  return `${countText(count)} ${count === 1 ? one : many}`;
}

export function secondsText(ms: number, digits = 3): string {
  return areTicksShown() ? ticksText(ms) : `${(ms / 1000).toFixed(digits)} s`;
}

function ticksText(ticks: number): string {
  return String(Number(ticks.toFixed(3)));
}
