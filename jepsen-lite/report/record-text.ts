/** Formats a run's coverage counters and settings for the report. */
import { HOLD_SITUATIONS } from '../checkers/callers/situations.ts';
import { JOB_SITUATIONS } from '../checkers/queues/situations.ts';
import { PATH_SITUATIONS } from '../checkers/write-paths.ts';
import { SITUATIONS } from '../simulation/sometimes.ts';

const SITUATION_TEXTS: Readonly<Record<string, string>> = {
  ...SITUATIONS,
  ...HOLD_SITUATIONS,
  ...JOB_SITUATIONS,
  ...PATH_SITUATIONS,
};
/** The significant digits shown for a setting that is not a whole number. */
const DIGITS = 4;

/**
 * Describes a coverage counter in words, such as `a snapshot was saved`. An unknown name is
 * returned as it is.
 */
export function situationText(name: string): string {
  return Object.hasOwn(SITUATION_TEXTS, name) ? SITUATION_TEXTS[name]! : name;
}

/** A setting in one line: `tickMs 60, slowWriteMs 600`, `0.51; 2.203`. */
export function settingText(value: unknown): string {
  if (typeof value === 'string') return value;
  if (typeof value === 'number') return numberText(value);
  if (Array.isArray(value)) return value.map(settingText).join('; ');
  if (typeof value !== 'object' || value === null) return String(value);
  const entries = Object.entries(value);
  return entries.map(([name, one]) => `${name} ${settingText(one)}`).join(', ');
}

/** Rounds only what follows the decimal point. */
function numberText(value: number): string {
  const isLarge = Math.abs(value) >= 10 ** DIGITS;
  return String(isLarge ? Math.round(value) : Number(value.toPrecision(DIGITS)));
}

/** The text with a capital letter and a full stop. */
export function sentenceOf(text: string): string {
  const whole = /[.!?]$/.test(text) ? text : `${text}.`;
  return whole.slice(0, 1).toUpperCase() + whole.slice(1);
}
