/** Quotas: limits on the number and total size of the keys under a prefix. */
import { limitFields } from '../../base/index.ts';
import type { ByteString } from '../schema/basics.ts';
import type { RegistryError } from '../schema/types.ts';
import { registryError, show } from '../limit-checks.ts';
import { ITEMS_PER_STEP, type Steps } from '../steps.ts';
import type { MvccStore } from '../store/mvcc-store.ts';
import type { QuotaTally } from '../store/quota-tallies.ts';

/** A key that a command will change, with the length of its new value; undefined: deleted. */
export interface LengthChange {
  readonly key: ByteString;
  readonly length: number | undefined;
}

/**
 * Counts the existing keys under a new quota. No other command runs between the steps, so the keys
 * do not change.
 */
export function* countKeys(store: MvccStore, prefix: ByteString): Steps<void> {
  // For the empty prefix, skip the reserved keys, which begin with a zero byte.
  let items = store.chunkFrom(prefix === '' ? '\x01' : prefix);
  while (items.length > 0) {
    let [keys, bytes] = [0, 0];
    let last: ByteString = '';
    for (const item of items) {
      last = store.keyOf(item);
      if (!last.startsWith(prefix)) break;
      const length = store.valueLengthOf(item);
      if (length === undefined) continue;
      keys++;
      bytes += last.length + length;
    }
    store.quotas.add(prefix, keys, bytes);
    if (!last.startsWith(prefix)) return;
    yield;
    items = store.chunkFrom(`${last}\0`);
  }
}

/** Returns an error if this put would exceed the quota of a prefix. */
export function checkPutQuota(
  store: MvccStore,
  key: ByteString,
  length: number,
): RegistryError | undefined {
  if (store.quotas.isEmpty) return undefined;
  const growth = growthBy(store, key, length);
  for (const tally of store.quotas.of(key)) {
    const rejection = checkQuotaGrowth(tally, growth);
    if (rejection !== undefined) return rejection;
  }
  return undefined;
}

/** Like `checkPutQuota`, for all changes of a command. Only the first change of a key counts. */
export function* checkQuota(
  store: MvccStore,
  changes: () => Iterable<LengthChange>,
): Steps<RegistryError | undefined> {
  if (store.quotas.isEmpty) return undefined;
  const growths = new Map<QuotaTally, Growth>();
  const seen = new Set<ByteString>();
  for (const { key, length } of changes()) {
    if (seen.has(key)) continue;
    seen.add(key);
    const { keys, bytes } = growthBy(store, key, length);
    for (const tally of store.quotas.of(key)) {
      const { keys: others, bytes: theirs } = growths.get(tally) ?? NO_GROWTH;
      growths.set(tally, { keys: keys + others, bytes: bytes + theirs });
    }
    if (seen.size % ITEMS_PER_STEP === 0) yield;
  }
  for (const [tally, growth] of growths) {
    const rejection = checkQuotaGrowth(tally, growth);
    if (rejection !== undefined) return rejection;
  }
  return undefined;
}

interface Growth {
  readonly keys: number;
  readonly bytes: number;
}

const NO_GROWTH: Growth = { keys: 0, bytes: 0 };

function growthBy(store: MvccStore, key: ByteString, length: number | undefined): Growth {
  const before = store.find(key)?.live?.valueLength;
  const keys = Number(length !== undefined) - Number(before !== undefined);
  return { keys, bytes: keys * key.length + (length ?? 0) - (before ?? 0) };
}

/**
 * Returns an error if the growth would exceed the quota. Changes that do not increase the usage are
 * always allowed, even above a lowered quota.
 */
function checkQuotaGrowth(
  { quota, keys, bytes }: QuotaTally,
  growth: Growth,
): RegistryError | undefined {
  const { prefix, maxKeys, maxBytes } = quota;
  const hasKeys = maxKeys === 0 || growth.keys <= 0 || keys + growth.keys <= maxKeys;
  const hasBytes = maxBytes === 0 || growth.bytes <= 0 || bytes + growth.bytes <= maxBytes;
  if (hasKeys && hasBytes) return undefined;
  const [would, may] = hasKeys
    ? [`take ${bytes + growth.bytes} bytes`, `${maxBytes}`]
    : [`be ${keys + growth.keys}`, `${maxKeys}`];
  const remedy = 'delete some, or have an admin raise it with `holdfast quota set`';
  const text = `keys that begin with ${show(prefix)} would ${would}, and their quota is ${may}`;
  const fields = hasKeys ? limitFields('quotaBytes', maxBytes) : limitFields('quotaKeys', maxKeys);
  return registryError('state-full', `${text}: ${remedy}`, fields);
}
