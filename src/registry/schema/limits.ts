/** Resolves, compares and checks the limits of a cluster. */
import { mapSettings, POSITIVE_INTEGER, supports, unknownOptions } from '../../base/index.ts';
import {
  CLUSTER_LIMIT_TABLE,
  defaultLimits,
  INITIAL_LIMITS,
  isUnused,
  LIMIT_NAMES,
  type RegistryLimits,
} from './cluster-limits.ts';

/** The limits that a node started with `overrides` wants for a cluster of this level. */
export function limitsAt(level: number, overrides: Partial<RegistryLimits>): RegistryLimits {
  const wanted = {
    ...(supports(level, 'largerDefaultLimits') ? defaultLimits : INITIAL_LIMITS),
    ...overrides,
  };
  return mapSettings(CLUSTER_LIMIT_TABLE, ({ feature, initial }, name) =>
    feature === undefined || supports(level, feature) ? wanted[name] : initial,
  );
}

export function sameLimits(one: RegistryLimits, other: RegistryLimits): boolean {
  return LIMIT_NAMES.every((name) => one[name] === other[name]);
}

/**
 * The limits as text, one per line, which nodes compare with each other. Unused limits that older
 * releases do not know are omitted.
 */
export function limitsText(limits: RegistryLimits): string {
  return LIMIT_NAMES.filter((name) => !isUnused(name, limits))
    .map((name) => `limits.${name}=${limits[name]}`)
    .toSorted()
    .join('\n');
}

/**
 * Returns the defaults with `overrides` applied. Throws a `RangeError` that names the limit when
 * one is not a whole number of at least 1.
 */
export function resolveLimits(overrides: Partial<RegistryLimits> = {}): RegistryLimits {
  checkNamedLimits(overrides);
  const limits = { ...defaultLimits, ...overrides };
  const fault = limitsFault(limits);
  if (fault !== undefined) throw new RangeError(fault);
  return limits;
}

/** Throws a `RangeError` when a limit is unknown or not a whole number of at least 1. */
export function checkNamedLimits(some: Partial<RegistryLimits>): void {
  const unknown = Object.keys(some).filter((name) => !Object.hasOwn(CLUSTER_LIMIT_TABLE, name));
  if (unknown.length > 0) {
    const rule = unknownOptions(unknown, LIMIT_NAMES);
    throw new RangeError(`limits: ${rule}; \`holdfast limits list\` shows all`);
  }
  const fault = numberFault(some);
  if (fault !== undefined) throw new RangeError(fault);
}

function numberFault(some: Partial<RegistryLimits>): string | undefined {
  for (const [name, value] of Object.entries(some)) {
    if (!POSITIVE_INTEGER.includes(value)) {
      return `limits.${name} must be ${POSITIVE_INTEGER.text}, not ${value}`;
    }
  }
  return undefined;
}

/**
 * The first rule that the limits break, if any. Options, commands and snapshots are checked by it.
 */
export function limitsFault(limits: RegistryLimits): string | undefined {
  const fault = numberFault(limits);
  if (fault !== undefined) return fault;
  if (limits.minSessionTtlMs > limits.maxSessionTtlMs) {
    return 'limits.minSessionTtlMs must not be above limits.maxSessionTtlMs';
  }
  for (const name of LIMIT_NAMES) {
    const { max = Infinity } = CLUSTER_LIMIT_TABLE[name];
    if (limits[name] > max) return `limits.${name} must not be above ${max}`;
  }
  return undefined;
}
