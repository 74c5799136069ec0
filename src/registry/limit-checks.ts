import {
  byteStringToUtf8,
  limitFields,
  MalformedBytesError,
  supports,
  type ErrorFields,
} from '../base/index.ts';
import { hasQueueShape } from './schema/lock-queue-keys.ts';
import { isReserved, MAX_NAME_BYTES } from './schema/reserved-keys.ts';
import type { LockTerms, RegistryErrorCode, RegistryError } from './schema/types.ts';
import type { ByteString } from './schema/basics.ts';
import type { RegistryLimits } from './schema/cluster-limits.ts';

const MAX_SHOWN = 80;
const PRINTABLE_FROM = 0x20;
const PRINTABLE_TO = 0x7e;

/** The hint in error messages that explains how to log in. */
export const LOG_IN = 'log in, with --user NAME or connect({ user, password })';

/**
 * Creates an error result. If the message names a limit, pass `limitFields` too: programs never
 * parse messages.
 */
export function registryError(
  code: RegistryErrorCode,
  message: string,
  fields: ErrorFields = {},
): RegistryError {
  return { type: 'error', code, message, fields };
}

/**
 * Formats a key or name for a message: as text if it is short UTF-8, otherwise with `\xNN` for
 * bytes that cannot be printed.
 */
export function show(text: ByteString): ByteString {
  if (text.length <= MAX_SHOWN && isUtf8(text)) return `"${text}"`;
  let shown = '';
  for (let at = 0; at < text.length && at < MAX_SHOWN; at++) {
    const code = text.charCodeAt(at);
    const plain = code >= PRINTABLE_FROM && code <= PRINTABLE_TO;
    shown += plain ? text.charAt(at) : `\\x${code.toString(16).padStart(2, '0')}`;
  }
  return text.length > MAX_SHOWN ? `"${shown}..."` : `"${shown}"`;
}

function isUtf8(text: ByteString): boolean {
  try {
    byteStringToUtf8(text);
    return true;
  } catch (error) {
    if (error instanceof MalformedBytesError) return false;
    throw error;
  }
}

/** The parts of the state that determine whether clients may use a key. */
interface KeyRules {
  readonly limits: RegistryLimits;
  /** The cluster's level. */
  readonly level: number;
}

/** Returns an error if clients may not write this key. */
export function checkKey(key: ByteString, rules: KeyRules): RegistryError | undefined {
  return checkEntryKey(key, rules.limits) ?? checkUnreserved(key, rules);
}

/**
 * Returns an error if clients may not delete this key or remove its TTL. An existing key may be
 * longer than the limit, if that was lowered.
 */
export function checkKnownKey(
  key: ByteString,
  rules: KeyRules,
  exists: boolean,
): RegistryError | undefined {
  return exists ? checkUnreserved(key, rules) : checkKey(key, rules);
}

function checkUnreserved(key: ByteString, { level }: KeyRules): RegistryError | undefined {
  if (isReserved(key)) {
    return registryError(
      'invalid-key',
      `key ${show(key)} is reserved: keys that begin with a zero byte are the registry's own`,
    );
  }
  if (!supports(level, 'reservedQueueKeys') && hasQueueShape(key)) {
    return registryError(
      'invalid-key',
      `key ${show(key)} is reserved: keys that end in "/" and 16 ` +
        'lowercase hex digits are lock queues, written by lock and unlock only',
    );
  }
  return undefined;
}

/**
 * Checks the name of a table, map, machine, role or user. It must not contain a zero byte, which
 * ends a name within a reserved key.
 */
export function checkName(
  what: 'table' | 'map' | 'machine' | 'role' | 'user',
  name: ByteString,
): RegistryError | undefined {
  if (name.length > 0 && name.length <= MAX_NAME_BYTES && !name.includes('\0')) return undefined;
  const rule = `1 to ${MAX_NAME_BYTES} bytes, none of them zero`;
  return registryError('invalid-argument', `a ${what}'s name has ${rule}, unlike ${show(name)}`);
}

/** Checks the key of an entry in a map or table, where no keys are reserved. */
export function checkEntryKey(
  key: ByteString,
  { maxKeyBytes }: RegistryLimits,
): RegistryError | undefined {
  if (key.length === 0) return registryError('invalid-key', 'a key must not be empty');
  if (key.length <= maxKeyBytes) return undefined;
  return registryError(
    'too-large',
    `key of ${key.length} bytes: the limit is ${maxKeyBytes} (maxKeyBytes)`,
    limitFields('maxKeyBytes', maxKeyBytes),
  );
}

export function checkValue(value: Uint8Array, limits: RegistryLimits): RegistryError | undefined {
  if (value.length <= limits.maxValueBytes) return undefined;
  return registryError(
    'too-large',
    `value of ${value.length} bytes: the limit is ${limits.maxValueBytes} (maxValueBytes)`,
    limitFields('maxValueBytes', limits.maxValueBytes),
  );
}

/** Checks the length of a label, reason, node name or metadata; `what` names it in the message. */
export function checkLabel(
  what: string,
  label: { readonly length: number },
  limits: RegistryLimits,
): RegistryError | undefined {
  if (label.length <= limits.maxLabelBytes) return undefined;
  return registryError(
    'too-large',
    `${what} of ${label.length} bytes: the limit is ${limits.maxLabelBytes} (maxLabelBytes)`,
    limitFields('maxLabelBytes', limits.maxLabelBytes),
  );
}

export function checkTtl(ttlMs: number, limits: RegistryLimits): RegistryError | undefined {
  if (Number.isInteger(ttlMs) && ttlMs >= 0 && ttlMs <= limits.maxTtlMs) return undefined;
  return registryError(
    'invalid-argument',
    'ttl must be a whole number of ms from 0 (never expires) to ' +
      `${limits.maxTtlMs} (maxTtlMs), not ${ttlMs}`,
    limitFields('maxTtlMs', limits.maxTtlMs),
  );
}

/** Returns an error if a session's TTL is out of range. `longest` names the limit that caps it. */
export function checkSessionTtl(
  ttlMs: number,
  limits: RegistryLimits,
  longest: 'maxSessionTtlMs' | 'maxTtlMs',
): RegistryError | undefined {
  const { minSessionTtlMs } = limits;
  const max = limits[longest];
  if (Number.isInteger(ttlMs) && ttlMs >= minSessionTtlMs && ttlMs <= max) return undefined;
  return registryError(
    'invalid-argument',
    'session ttl must be a whole number of ms from ' +
      `${minSessionTtlMs} (minSessionTtlMs) to ${max} (${longest}), not ${ttlMs}`,
    ttlMs < minSessionTtlMs
      ? limitFields('minSessionTtlMs', minSessionTtlMs)
      : limitFields(longest, max),
  );
}

export function checkTerms(terms: LockTerms, limits: RegistryLimits): RegistryError | undefined {
  const { mode, permits, limit, delayMs } = terms;
  const { maxLockDelayMs } = limits;
  const fits = mode === 'semaphore' ? permits >= 1 && permits <= limit : permits + limit === 0;
  if (!fits) {
    return registryError(
      'invalid-argument',
      mode === 'semaphore'
        ? `permits must be from 1 to the limit, not ${permits} of ${limit}`
        : `a lock held ${mode} has no permits and no limit`,
    );
  }
  if (Number.isInteger(delayMs) && delayMs >= 0 && delayMs <= maxLockDelayMs) return undefined;
  return registryError(
    'invalid-argument',
    `lock-delay must be a whole number of ms from 0 to ${maxLockDelayMs} (maxLockDelayMs), ` +
      `not ${delayMs}`,
    limitFields('maxLockDelayMs', maxLockDelayMs),
  );
}
