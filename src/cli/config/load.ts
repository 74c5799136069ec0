/** Loads the configuration of `serve`. The precedence is: flags, environment, file, defaults. */
import type { Command } from 'commander';
import { configSchema, type ConfigValues } from '../../settings/schema.ts';
import { SETTING_NAMES } from '../../settings/setting-tables.ts';
import { PATH_NAMES } from '../../settings/table.ts';
import { unknownVariable, variableOf } from '../../settings/variable-names.ts';
import { usageError } from '../exit.ts';
import { expandedPath, pathInVariable } from '../paths.ts';
import { parsePeers } from '../peers.ts';
import { usualStoreKind } from '../store-choice.ts';
import { fromEnvironment, fromFlags, type Given, type RawValue, type Settings } from './sources.ts';

const SCHEMA = configSchema();

export interface Config {
  readonly values: ConfigValues;
  /**
   * The raw value and source of each setting that was given. All other settings have their default.
   */
  readonly given: ReadonlyMap<string, Given>;
  /** Warnings to log, about settings that have no effect or may be a mistake. */
  readonly notices: readonly string[];
}

/** @throws ExitError that names the flag, the variable, or the line of the file that is wrong */
export async function loadConfig(command: Command): Promise<Config> {
  const notices: string[] = [];
  const flags = fromFlags(command, SETTING_NAMES);
  const variables = fromEnvironment(process.env, SETTING_NAMES, (variable) => {
    notices.push(unknownVariable(variable));
  });
  const { config: named } = command.opts<{ config?: string }>();
  const path =
    named === undefined ? pathInVariable('HOLDFAST_CONFIG') : expandedPath('--config', named);
  const file =
    path === undefined || path === '' ? new Map<string, Given>() : await readConfig(path);
  return { ...checkConfig([flags, variables, file]), notices };
}

async function readConfig(path: string): Promise<Settings> {
  const { fromFile } = await import('./config-file.ts');
  return await fromFile(path, SETTING_NAMES);
}

/** Merges the sources, highest precedence first, and validates every value. */
export function checkConfig(sources: readonly Settings[]): Omit<Config, 'notices'> {
  const given: Settings = new Map(sources.toReversed().flatMap((source) => [...source]));
  const strength = (name: string): number => sources.findIndex((source) => source.has(name));
  for (const [one, other, rule] of EXCLUSIVE) {
    const first = given.get(one);
    const second = given.get(other);
    if (first === undefined || second === undefined || isOff(first) || isOff(second)) continue;
    if (strength(one) === strength(other)) {
      const names = first.source === 'file' ? ` (${one} and ${other})` : '';
      const places = `${first.place} and ${second.place}${names}`;
      const spare = one === 'discover' ? other : 'one';
      throw usageError(`${places} exclude each other: ${rule}; remove ${spare}`);
    }
    given.delete(strength(one) < strength(other) ? other : one);
  }
  const verbose = given.get('verbose');
  if (verbose !== undefined && !isOff(verbose)) {
    given.set('log-level', { ...verbose, value: 'debug' });
  }
  checkNeeded(given);
  for (const name of PATH_NAMES) {
    const one = given.get(name);
    if (typeof one?.value !== 'string') continue;
    given.set(name, { ...one, value: expandedPath(one.place, one.value) });
  }
  const data = given.get('data')?.value;
  const store = usualStoreKind(typeof data === 'string' ? data : undefined);
  const raw = [...given].map(([name, one]) => [name, valueOf(name, one)]);
  const checked = SCHEMA.safeParse({ store, ...Object.fromEntries(raw) });
  if (checked.success) return { values: withStore(checked.data, given), given };
  const faults = checked.error.issues.map(({ path: [name], message }) => {
    const { source, place } = given.get(String(name))!;
    const isNamed = source !== 'file' && place !== '--set';
    return isNamed ? `${place}: ${message}` : `${place}: ${String(name)}: ${message}`;
  });
  throw usageError(faults.join('; '));
}

/** A replica that may lose its data needs neither `data` nor `store`. */
function withStore(values: ConfigValues, given: Settings): ConfigValues {
  const mayUseMemory = values.discover !== undefined && values['may-lose-data'] === true;
  const isInMemory = mayUseMemory && !given.has('data') && !given.has('store');
  return isInMemory ? { ...values, store: 'memory' } : values;
}

const OF_REPLICAS = ['voters', 'zone', 'hand-over', 'restore'] as const;

/** A node with fixed peers needs `id` and `listen`, and must have no settings of replicas. */
function checkNeeded(given: Settings): void {
  const isReplica = given.has('discover');
  for (const name of isReplica ? [] : ['id', 'listen']) {
    if (given.has(name)) continue;
    const others = `or set ${variableOf(name)}, or '${name}' in the configuration file`;
    throw usageError(`serve needs --${name}: give the flag, ${others}`);
  }
  const stray = isReplica ? undefined : OF_REPLICAS.find((name) => given.has(name));
  if (stray === undefined) return;
  const other = stray === 'restore' ? 'fill --data with `holdfast snapshot restore`' : 'remove it';
  const rule = `use --discover instead of --id and --peers, or ${other}`;
  throw usageError(`${given.get(stray)!.place}: ${stray} applies only with --discover: ${rule}`);
}

/**
 * Mutually exclusive settings, with the reason. If both are given in different sources, the source
 * with the higher precedence wins.
 */
const EXCLUSIVE = [
  ['join', 'peers', '--peers bootstraps a cluster, --join joins an existing one'],
  ['discover', 'id', 'with --discover, nodes generate their own ids'],
  ['discover', 'peers', 'with --discover, nodes find each other'],
  ['discover', 'join', 'with --discover, nodes join automatically'],
  ['discover', 'route', 'with --discover, nodes have no fixed ids'],
  ['token', 'token-file', 'both give the join token'],
  ['verbose', 'log-level', '--verbose means --log-level debug'],
] as const;

function isOff({ value }: Given): boolean {
  return typeof value === 'string' && /^(?:false|no|off|0)$/i.test(value);
}

/**
 * Returns a setting's value for validation. `peers` and `route` become mappings if they were given
 * as text. Every other setting must be a single value.
 */
function valueOf(name: string, { value, place }: Given): RawValue {
  const isList = name === 'peers' || name === 'route';
  if (!isList && typeof value !== 'string') {
    throw usageError(`${place}: ${name}: it must be a single value, not a mapping`);
  }
  return isList && typeof value === 'string' ? parsePeers(value, place) : value;
}
