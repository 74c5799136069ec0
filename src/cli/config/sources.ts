/** Collects the settings of `serve` from its flags and from the environment, as they were typed. */
import type { Command } from 'commander';
import { checkNoRemovedVariables } from '../../settings/removed.ts';
import { FLAG_NAMES, OTHER_VARIABLES } from '../../settings/table.ts';
import { ownVariables, PREFIX, variableOf, type Variables } from '../../settings/variable-names.ts';
import { usageError } from '../exit.ts';
import { parseSettings, settingText } from '../node-settings.ts';
import { unknownSetting } from './names.ts';

export type Source = 'flag' | 'environment' | 'file' | 'default';

/** A value as it was typed. Only a file can have a mapping, such as that of `peers`. */
export type RawValue = string | Readonly<Record<string, string>>;

export interface Given {
  readonly value: RawValue;
  readonly source: Source;
  /** Where the value was set: `--listen`, `HOLDFAST_LISTEN`, or `node.yaml:7`. */
  readonly place: string;
}

export type Settings = Map<string, Given>;

interface Flags extends Readonly<Record<string, unknown>> {
  readonly set?: readonly string[];
}

/** Collects the settings from flags and `--set`, as text, like those of the other sources. */
export function fromFlags(command: Command, names: readonly string[]): Settings {
  // Include the global options: the TLS flags are also global, and the parser stores them there.
  const flags = command.optsWithGlobals<Flags>();
  const settings: Settings = new Map();
  for (const name of FLAG_NAMES) {
    const value = flags[name.replaceAll(/-(\w)/g, (_, letter: string) => letter.toUpperCase())];
    if (value === undefined) continue;
    const typed = typeof value === 'string' ? value : 'true';
    settings.set(name, { value: typed, source: 'flag', place: `--${name}` });
  }
  const pairs = parseSettings(flags.set ?? []);
  const others = names.filter((name) => !isFlag(name));
  for (const [name, value] of Object.entries(pairs)) {
    if (isFlag(name)) throw usageError(`--set: '${name}' has a flag of its own: --${name}`);
    if (!others.includes(name)) throw unknownSetting('--set', name, others);
    settings.set(name, { value: settingText(value), source: 'flag', place: '--set' });
  }
  return settings;
}

function isFlag(name: string): boolean {
  return (FLAG_NAMES as readonly string[]).includes(name);
}

/**
 * Reads the settings from environment variables.
 *
 * @param ignored is called for a variable that is no setting: it may belong to a script. The
 * program has rejected a misspelt name before any command runs
 */
export function fromEnvironment(
  environment: Variables,
  names: readonly string[],
  ignored: (variable: string) => void,
): Settings {
  checkNoRemovedVariables(environment);
  const known = new Map(names.map((name) => [variableOf(name), name]));
  const settings: Settings = new Map();
  for (const [variable, value] of ownVariables(environment)) {
    const name = known.get(variable);
    if (name !== undefined) settings.set(name, { value, source: 'environment', place: variable });
    else if (!(variable in OTHER_VARIABLES)) ignored(variable);
  }
  return settings;
}

/**
 * Returns the environment without the settings of `serve`, for child nodes that get all their
 * settings as flags.
 */
export function withoutSettings(environment: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  const others = Object.entries(environment).filter(
    ([variable]) =>
      !variable.startsWith(PREFIX) || OTHER_VARIABLES[variable]?.includes('serve') === false,
  );
  return Object.fromEntries(others);
}
