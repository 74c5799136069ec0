import { isDueAt, type KeyEntry, type KeyVersion } from '../store/key-version.ts';
import type { RegistryState } from '../state.ts';
import { ITEMS_PER_STEP, type Steps } from '../steps.ts';
import type { KeyRange } from '../schema/types.ts';
import type { ByteString, Revision } from '../schema/basics.ts';
import { indexedVersionAt } from './version-index.ts';

/**
 * After visiting this many keys, a query returns a partial result, so that other requests can run.
 */
export const MAX_QUERY_SCANNED = 100_000;

/**
 * Comparing this many bytes of values counts as much as visiting a key. Transactions are rejected
 * by this count, so changing it needs a new level.
 */
const BYTES_PER_UNIT = 64;

/**
 * Limits the work of a scan, and says which keys count as expired. The scan takes one unit for each
 * visited key, one for each newer version that is skipped on the way to the requested revision, and
 * one for every 64 bytes of values that are compared.
 */
export class ScanBudget {
  /**
   * Whether the scan is part of a command, so that all replicas must spend the same number of
   * units. If false, deleted keys cost nothing.
   */
  readonly replicated: boolean;
  /**
   * Keys that have expired by this cluster time are omitted, even if they are not deleted yet. By
   * default no key is omitted.
   */
  readonly dueAt: number;
  /** The units that were spent so far. */
  used = 0;
  readonly #units: number;

  constructor(units: number, replicated: boolean, dueAt: number = -Infinity) {
    this.#units = units;
    this.replicated = replicated;
    this.dueAt = dueAt;
  }

  get spent(): boolean {
    return this.used > this.#units;
  }

  /** Returns false when the budget is exceeded. */
  spend(units: number): boolean {
    this.used += units;
    return !this.spent;
  }

  spendOnValue(bytes: number): boolean {
    return this.spend(Math.floor(bytes / BYTES_PER_UNIT));
  }
}

/** An infinite budget, for scans that are bounded in another way. */
export const UNLIMITED: ScanBudget = new ScanBudget(Infinity, false);

/** The later versions through which a read of one key walks before it uses an index. */
const MAX_WALKED = 8;

/** A scan of many keys reads each once, so their indexes would only cost time. */
function isOfOneKey({ start, end }: KeyRange): boolean {
  return end === `${start}\0`;
}

export interface ScannedRange extends KeyRange {
  /** Whether to scan from the last key to the first. */
  readonly isBackwards?: boolean;
}

/**
 * Passes the keys of a range as of `revision` (0: now, with pending changes) to `take`, until that
 * returns false. The order is by key, reversed with `isBackwards`. When the budget is spent,
 * returns the first key that was not visited; the scan's first key is always visited. It yields
 * after every `ITEMS_PER_STEP` units of work.
 *
 * With a replicated budget, all replicas at the same log index spend the same. So a deleted key
 * counts only while it is in readable history: after that, replicas remove it at different times.
 */
export function* scanInSteps(
  { store, compaction }: RegistryState,
  range: ScannedRange,
  revision: Revision,
  budget: ScanBudget,
  take: (record: KeyVersion) => boolean,
): Steps<ByteString | undefined> {
  const asOf = revision === 0 ? store.nextRevision : revision;
  let isFirst = true;
  let stoppedAt: ByteString | undefined;
  let pausesAt = 0;
  let pausedAt: ByteString | undefined;
  const freeUpTo = budget.replicated ? compaction.compactRevision : asOf;
  // A replicated budget counts each later version, and an index must not have pending changes.
  const isPlain = budget.replicated || store.isChanging || !isOfOneKey(range);
  const maxWalked = isPlain ? Infinity : MAX_WALKED;
  const visit = (entry: KeyEntry): boolean => {
    if (budget.used >= pausesAt) {
      pausedAt = entry.key;
      return false;
    }
    const { latest } = entry;
    // Other replicas may already have purged this compacted tombstone. So it must neither cost
    // budget nor count as the first visited key.
    if (latest.deleted && latest.modRevision <= freeUpTo) {
      pausesAt--;
      return true;
    }
    let units = 1;
    let version: KeyVersion | undefined = latest;
    for (; version !== undefined && version.modRevision > asOf; units++) {
      version = units < maxWalked ? version.previous : indexedVersionAt(entry, asOf);
    }
    if (!budget.spend(units) && !isFirst) {
      stoppedAt = entry.key;
      return false;
    }
    isFirst = false;
    if (version === undefined || version.deleted) return true;
    return isDueAt(version, budget.dueAt) || take(version);
  };
  for (let { start, end } = range; ;) {
    pausesAt = budget.used + ITEMS_PER_STEP;
    pausedAt = undefined;
    const isPresent = revision === 0 || (revision === store.revision && !store.isChanging);
    const isLive = isPresent && !budget.replicated;
    if (range.isBackwards === true) store.scanBackwards({ start, end }, isLive, visit);
    else if (isLive) store.scanLive({ start, end }, visit);
    else store.scan(start, (entry) => (end === undefined || entry.key < end) && visit(entry));
    if (pausedAt === undefined) return stoppedAt;
    if (range.isBackwards === true) end = `${pausedAt as ByteString}\0`;
    else start = pausedAt;
    yield;
  }
}
