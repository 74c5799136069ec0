/** Lists every setting of `serve` with its effective value and its source. */
import { defaultLimits, type StartOptions } from '../../index.ts';
import { SETTING_NAMES } from '../../settings/setting-tables.ts';
import { isSecret } from '../../settings/table.ts';
import type { Config } from './load.ts';
import type { Source } from './sources.ts';
import { checkOptions, startOptions } from './start-options.ts';

type Value = string | number | boolean | Readonly<Record<string, string>>;

const REPLICA_DEFAULTS = { voters: 3, 'hand-over': '20s' } as const;

export interface EffectiveSetting {
  readonly name: string;
  /** The effective value; null for a setting that is not in use. */
  readonly value: Value | null;
  readonly source: Source;
  /**
   * Where the value was set: the flag, the variable, or the line of the file; null for a default.
   */
  readonly place: string | null;
}

/**
 * Validates the configuration, and returns every setting with its value and source.
 * @param access the PEM texts or the secret, if they are to be checked, and a log for warnings
 * @throws HoldfastError `invalid-argument` for conflicting values
 */
export function effectiveSettings(
  { values, given }: Pick<Config, 'values' | 'given'>,
  access?: Pick<StartOptions, 'tls' | 'secret' | 'log'>,
): EffectiveSetting[] {
  const options = startOptions(values);
  const checked = checkOptions({ ...options, ...(access ?? { insecure: true }) }, given);
  const active: Readonly<Record<string, Value>> = {
    ...checked.serviceLimits,
    ...defaultLimits,
    ...checked.settings,
    ...('discover' in options
      ? REPLICA_DEFAULTS
      : { advertise: checked.address, peers: options.peers ?? {}, join: false }),
    ...Object.fromEntries(Object.entries(values).filter(([, value]) => value !== undefined)),
  };
  // Omit `verbose`, which shows up as `log-level` debug.
  return SETTING_NAMES.filter((name) => name !== 'verbose').map((name) => {
    const origin = given.get(name);
    const value = isSecret(name) && origin !== undefined ? '(secret)' : (active[name] ?? null);
    // JSON cannot represent `Infinity`.
    const printable = value === Infinity ? 'Infinity' : value;
    return {
      name,
      value: printable,
      source: origin?.source ?? 'default',
      place: origin?.place ?? null,
    };
  });
}
