/** Translates range requests to registry queries. */
import type {
  RangeQuery,
  RangeSelection,
  Revision,
  SortTarget,
} from '../../../registry/schema/index.ts';
import { etcdError, type Message } from '../api/index.ts';
import { requireKey, keyRange } from './key-ranges.ts';

const TARGETS: readonly SortTarget[] = ['key', 'version', 'createRevision', 'modRevision', 'value'];
const ORDERS = 3;
const DESCENDING = 2;

/** @throws StatusError */
export function rangeQuery(request: Message<'RangeRequest'>): RangeQuery {
  requireKey(request.key);
  const { limit, revision, keys_only: keysOnly } = request;
  const select = selection(request);
  return {
    type: 'range',
    ...keyRange(request.key, request.range_end),
    limit: Math.max(0, limit),
    keysOnly,
    revision: Math.max(0, revision) as Revision,
    ...(select === undefined ? {} : { select }),
  };
}

/** A query that counts all keys of the same range, ignoring the limit and the revision filters. */
export function countQuery(query: RangeQuery, revision: Revision): RangeQuery {
  return { ...query, revision, limit: 0, select: { ...PLAIN, countOnly: true } };
}

/** The selection that has no filter and sorts by key. */
const PLAIN: RangeSelection = {
  countOnly: false,
  sortBy: 'key',
  descending: false,
  minModRevision: 0 as Revision,
  maxModRevision: 0 as Revision,
  minCreateRevision: 0 as Revision,
  maxCreateRevision: 0 as Revision,
};

/**
 * Translates a request's sort order and revision filters. Returns undefined for an unfiltered range
 * in key order, which the registry reads fastest.
 */
function selection(request: Message<'RangeRequest'>): RangeSelection | undefined {
  const sortBy = TARGETS[request.sort_target];
  const order = request.sort_order;
  if (sortBy === undefined || order < 0 || order >= ORDERS) throw etcdError('invalidSortOption');
  const { min_mod_revision: minMod, max_mod_revision: maxMod } = request;
  const { min_create_revision: minCreate, max_create_revision: maxCreate } = request;
  const hasBounds = minMod > 0 || maxMod > 0 || minCreate > 0 || maxCreate > 0;
  const descending = order === DESCENDING;
  if (sortBy === 'key' && !descending && !hasBounds) return undefined;
  return {
    countOnly: false,
    sortBy,
    descending,
    minModRevision: bound(minMod),
    maxModRevision: bound(maxMod),
    minCreateRevision: bound(minCreate),
    maxCreateRevision: bound(maxCreate),
  };
}

function bound(revision: number): Revision {
  return Math.max(0, revision) as Revision;
}

/** Whether the result may omit keys of the range, so that a separate count is needed. */
export function leavesOut({ limit, select }: RangeQuery): boolean {
  return limit > 0 || select !== undefined;
}
