/** When a replica without a cluster and without backups bootstraps one. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Initiative, type InitiativeParts } from '../../src/replica/initiative.ts';
import type { OfferResponse } from '../../src/transport/index.ts';

const empty = (id: string): OfferResponse => {
  return { id, address: `${id}:1`, hasCluster: false, clusterId: '', known: [] };
};

/** The replica `a`, whose discovery lists it and `b`. */
function replica() {
  const state = { nowMs: 0, bootstraps: 0 };
  const other = { address: 'b:1', result: empty('b'), resultAtMs: 0 };
  const listing = { discovered: ['a:1', 'b:1'], hasTried: true };
  const initiative = new Initiative({
    settings: { id: 'a', address: 'a:1' },
    environment: { now: () => state.nowMs },
    slot: { start: () => state.bootstraps++ },
    search: { listing, listsCluster: () => true, neighbors: { all: () => [other] } },
  } as unknown as InitiativeParts);
  /** Returns the wait at that time. With `response`, `b` has just responded. */
  const at = (nowMs: number, response?: Partial<OfferResponse>): string => {
    state.nowMs = nowMs;
    if (response)
      Object.assign(other, { result: { ...empty('b'), ...response }, resultAtMs: nowMs });
    return initiative.bootstrapIfDue(empty('a'), false).type;
  };
  return { initiative, state, listing, at };
}

test('[DURABLE-2] without `init`, no time is long enough', () => {
  const { state, at } = replica();
  const waits = [0, 2_999, 3_000, 86_400_000].map((ms) => at(ms, {}));
  assert.deepEqual(waits, ['searching', 'searching', 'needs-init', 'needs-init']);
  assert.equal(state.bootstraps, 0);
});

test('[DURABLE-2] with `init`, it bootstraps once the others have responded anew', () => {
  const { initiative, state, at } = replica();
  at(4_000, {});
  at(4_100);
  initiative.permit();
  assert.equal(at(4_200), 'needs-init');
  initiative.permit();
  assert.deepEqual([at(4_300, {}), state.bootstraps], ['bootstrapping', 1]);
});

test('[DURABLE-2] a cluster, a rival or a discovery without a first result holds `init` up', () => {
  const { initiative, state, listing, at } = replica();
  initiative.permit();
  assert.equal(at(100, { hasCluster: true, clusterId: 'c' }), 'cluster-exists');
  at(200, { mayCreate: true });
  listing.hasTried = false;
  at(300, {});
  assert.equal(state.bootstraps, 0);
});

test('[DURABLE-2] the permission lapses once `init` has ended', () => {
  const { initiative, state, at } = replica();
  initiative.permit();
  at(2_999, { mayCreate: true });
  assert.equal(initiative.isPermitted, true);
  at(3_000, {});
  assert.deepEqual([initiative.isPermitted, state.bootstraps], [false, 0]);
});
