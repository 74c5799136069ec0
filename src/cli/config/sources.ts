/** Collects the settings of `serve` from its flags and from the environment, as they were typed. */
import type { Command } from 'commander';
import { nearestName } from '../../base/index.ts';
import { usageError } from '../exit.ts';
import { parseSettings, settingText } from '../node-settings.ts';
import { FLAG_NAMES } from './flags.ts';
import { PREFIX, unknownSetting, variableOf } from './names.ts';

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
 * Matches the `HOLDFAST_` variables that are not settings of `serve`: `HOLDFAST_CONFIG`, and those
 * of other commands and of tests.
 */
const OTHERS = new RegExp(
  '^HOLDFAST_(?:CONFIG|ENDPOINTS|USER(?:_TOKEN_FILE)?|PASSWORD_FILE|' +
    'LOCK_(?:NAME|SESSION|TOKEN|MARKS)|CONFORMANCE_LONG)$',
);
/**
 * Matches the variables that Kubernetes sets in every pod when a service is called `holdfast` or
 * `holdfast-...`.
 */
const OF_SERVICES = /_(?:SERVICE_HOST|SERVICE_PORT(?:_\w+)?|PORT(?:_\d+_(?:TCP|UDP|SCTP)\w*)?)$/;

/**
 * Reads the settings from environment variables. An empty variable counts as unset, as in
 * `HOLDFAST_ADVERTISE=${ADDRESS:-}`.
 *
 * @param ignored is called for a variable that resembles no setting: it may belong to a script
 * @throws ExitError for a misspelt name
 */
export function fromEnvironment(
  environment: Readonly<Record<string, string | undefined>>,
  names: readonly string[],
  ignored: (variable: string) => void,
): Settings {
  const known = new Map(names.map((name) => [variableOf(name), name]));
  const short = [...known.keys(), 'HOLDFAST_SECRET'].map((variable) =>
    variable.slice(PREFIX.length),
  );
  const settings: Settings = new Map();
  for (const [variable, value = ''] of Object.entries(environment)) {
    const name = known.get(variable);
    // The secret is no setting, so that nothing can print it. `secretOption` reads it.
    if (value === '' || variable === 'HOLDFAST_SECRET') continue;
    if (name !== undefined) {
      settings.set(name, { value, source: 'environment', place: variable });
      continue;
    }
    if (!variable.startsWith(PREFIX) || OTHERS.test(variable) || OF_SERVICES.test(variable)) {
      continue;
    }
    const meant = nearestName(variable.slice(PREFIX.length), short);
    if (meant !== undefined) {
      const remedy = `did you mean ${PREFIX}${meant}?`;
      const rule = 'Rename the variable if it is not for Holdfast';
      throw usageError(`there is no setting ${variable}; ${remedy} ${rule}`);
    }
    ignored(variable);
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
      !variable.startsWith(PREFIX) || (OTHERS.test(variable) && variable !== 'HOLDFAST_CONFIG'),
  );
  return Object.fromEntries(others);
}
