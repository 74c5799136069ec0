/** Runs a query for a range, in steps between which commands may be applied. */
import { checkBounds, MAX_PAGE_BYTES } from './key-limits.ts';
import { countAtRevision } from './counts.ts';
import { dueTimeOf, resolveRevision } from './revision-times.ts';
import { checkRange, inKeyOrder, readRange } from './ranges.ts';
import { registryError } from '../limit-checks.ts';
import { MAX_QUERY_SCANNED, ScanBudget } from './scan.ts';
import type { RegistryState } from '../state.ts';
import type { Steps } from '../steps.ts';
import type { QueryResponse } from '../schema/query-types.ts';
import type { RangeQuery } from '../schema/types.ts';

/**
 * Runs a range query as of its first step. The result is valid until the next command. Steps must
 * run between commands, never during an unfinished one. A caller that abandons the generator must
 * call `return`, which unpins history.
 */
export function* runRangeQuery(
  state: RegistryState,
  time: number,
  asked: RangeQuery,
): Steps<QueryResponse> {
  const rejection = checkRange(state, asked) ?? checkBounds(state, asked);
  if (rejection !== undefined) return rejection;
  const { revision } = state.store;
  const query = { ...asked, revision: resolveRevision(state, asked.revision) };
  const budget = new ScanBudget(MAX_QUERY_SCANNED, false, dueTimeOf(state, query.revision));
  const pin = { compactRevision: query.revision };
  state.compaction.pin(pin);
  try {
    if (query.select?.countOnly === true) {
      return { type: 'count', revision, ...(yield* countAtRevision(state, query, budget)) };
    }
    const allowance = { bytes: MAX_PAGE_BYTES, budget, atLeastOne: true };
    const { views, more, next } = yield* readRange(state, query, allowance);
    if (next === undefined || inKeyOrder(query)) {
      return { type: 'range', revision, time, views, more, next };
    }
  } finally {
    state.compaction.unpin(pin);
  }
  return registryError(
    'too-large',
    `a sorted range may visit ${MAX_QUERY_SCANNED} keys at most (every 64 bytes of sorted ` +
      'values count as another key): narrow it, or read it in key order',
  );
}
