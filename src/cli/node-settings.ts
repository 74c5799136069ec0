/** Settings and limits as typed on the command line: `name=value`. */
import { ambiguousNumberError } from '../settings/ambiguous-number.ts';
import { usageError } from './exit.ts';
import { withoutValue } from './command-words.ts';

type Settings = Record<string, number | boolean>;

/**
 * Parses `name=value` pairs, without validating names or ranges. `where` is the option to name in
 * errors.
 */
export function parseSettings(pairs: readonly string[], where = '--set'): Settings {
  const settings: Settings = {};
  for (const pair of pairs) {
    const at = pair.indexOf('=');
    const text = pair.slice(at + 1).trim();
    const value = text === 'true' ? true : text === 'false' ? false : Number(text);
    if (at <= 0 || text === '' || Number.isNaN(value)) {
      const rule = 'name=number, name=true or name=false; a number takes no unit';
      const shown = /^[^=]*(secret|password|token)=/i.test(pair) ? withoutValue(pair) : pair;
      throw usageError(`${where}: '${shown}' is not ${rule}`);
    }
    const problem = ambiguousNumberError(text);
    if (problem !== undefined) throw usageError(`${where}: ${problem}`);
    settings[pair.slice(0, at).trim()] = value;
  }
  return settings;
}

/** Writes a parsed value as text again, in a form that is not ambiguous: 80.125 is `80.1250`. */
export function settingText(value: number | boolean): string {
  const text = String(value);
  return ambiguousNumberError(text) === undefined ? text : `${text}0`;
}
