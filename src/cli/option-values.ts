/** Parses the durations and numbers that options take. */
import { parseDuration, parseTtl } from '../client/values/arguments.ts';
import { usageError } from './exit.ts';

/** Parses a duration, and returns it in ms. `name` is the option to name in the error. */
export function durationOption(name: string, text: string): number {
  return parsed(name, text, parseDuration, '365d');
}

/** `--ttl` of commands that put keys, in ms. */
export function ttlOption(text: string, name = '--ttl'): number {
  return parsed(name, text, parseTtl, '36500d');
}

function parsed(name: string, text: string, parse: typeof parseDuration, longest: string): number {
  try {
    return parse(text);
  } catch {
    throw usageError(
      `${name} takes a duration from 1ms to ${longest}, like 250ms, 10s or 5m, not '${text}'`,
    );
  }
}

/** A whole number above zero from the command line. */
export function numberOption(name: string, text: string): number {
  const value = Number(text);
  if (!/^\d+$/.test(text) || !Number.isSafeInteger(value) || value === 0) {
    throw usageError(`${name} takes a whole number above zero, not '${text}'`);
  }
  return value;
}

/** The value of `--limit` or `--count`; Infinity without the option. */
export function limitOption(name: string, text: string | undefined): number {
  return text === undefined ? Infinity : numberOption(name, text);
}

/** The value of an option that takes one of a few words. */
export function choiceOption<const Choice extends string>(
  name: string,
  choices: readonly Choice[],
  text: string,
): Choice {
  const choice = choices.find((one) => one === text);
  if (choice !== undefined) return choice;
  throw usageError(`${name} takes one of ${choices.join(', ')}, not '${text}'`);
}
