/** The arguments that both stores take. */
import { createHash } from 'node:crypto';
import { checkKnownOptions, HoldfastError, optionNames } from '../../src/base/index.ts';
import type { Registry } from '../../src/client/index.ts';

interface StoreOptions {
  readonly prefix?: string;
  readonly maxKeys?: number;
}

/** So many counters take about 4 MB of the state, and sessions at most 16 MB. */
export const DEFAULT_MAX_KEYS = 10_000;
const OPTIONS = optionNames<StoreOptions>({ prefix: true, maxKeys: true });

export function checkArgument(isValid: boolean, rule: string): void {
  if (!isValid) throw new HoldfastError('invalid-argument', rule);
}

/** Checks the arguments of the function `what`, and fills in the defaults. */
export function storeSettings(
  what: string,
  registry: Registry,
  options: StoreOptions,
  defaultPrefix: string,
): Required<StoreOptions> {
  checkArgument(
    typeof registry?.txn === 'function',
    `${what} needs a registry: give node.registry`,
  );
  checkKnownOptions(what, options, OPTIONS);
  const { prefix = defaultPrefix, maxKeys = DEFAULT_MAX_KEYS } = options;
  checkArgument(typeof prefix === 'string' && prefix !== '', 'prefix must be a non-empty string');
  checkArgument(Number.isSafeInteger(maxKeys) && maxKeys > 0, 'maxKeys must be a positive integer');
  return { prefix, maxKeys };
}

/**
 * Turns an id that a request may choose into a short part of a key, without a slash. Usual ids
 * stay readable, and others are hashed.
 */
export function keyPart(id: unknown): string {
  const text = String(id);
  if (/^[\w.:@-]{1,64}$/.test(text)) return text;
  return `#${createHash('sha256').update(text, 'utf16le').digest('base64url')}`;
}
