/** When a survivor goes on alone. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Initiative, type InitiativeParts } from '../../src/replica/initiative.ts';
import type { OfferResponse } from '../../src/transport/index.ts';

const CLUSTER = 'aaaaaaaaaaaaaaaa-00';

/** Returns what `a`, one of two voters, does in 3 s. From `overtakenAtMs` on, `s` has more log. */
function actions(overtakenAtMs: number): string[] {
  const done: string[] = [];
  let nowMs = 0;
  const voters = ['a', 'b'].map((id) => ({ id, address: `${id}:1`, storeId: id }));
  const responseOf = (id: string, lastTerm: number): OfferResponse => ({
    id,
    address: `${id}:1`,
    startId: id,
    known: [],
    hasCluster: true,
    clusterId: CLUSTER,
    stance: 'manual',
    node: {
      isLeader: false,
      voters: 2,
      lastTerm,
      lastIndex: 9,
      storeId: id,
      electorates: [voters],
    },
  });
  const standby = (): OfferResponse => responseOf('s', nowMs >= overtakenAtMs ? 2 : 1);
  const membership = { voters: ['a', 'b'], outgoing: [], members: { a: { storeId: 'a' } } };
  const parts = {
    settings: { id: 'a', address: 'a:1', isEphemeral: true },
    environment: { now: () => nowMs, log: () => undefined },
    slot: {
      status: () => ({ membership, storeId: 'a', term: 1 }),
    },
    search: {
      listing: { discovered: ['a:1', 's:1'], isGone: () => false },
      listsCluster: () => true,
      neighbors: {
        all: () => [{ address: 's:1', result: standby(), resultAtMs: nowMs }],
        responses: () => [standby()],
      },
    },
    cluster: {
      hasCluster: true,
      hasData: true,
      mayRecover: false,
      continueAlone: () => done.push('soleVoter'),
    },
  };
  const initiative = new Initiative(parts as unknown as InitiativeParts);
  for (; nowMs <= 3_000; nowMs += 500) {
    initiative.recoverIfDue({ ...responseOf('a', 1), ...initiative.intent() }, true);
  }
  return done;
}

test('[REPLICA-77] a survivor that learns late that it lacks writes does not go on', () => {
  assert.deepEqual(actions(Infinity), ['soleVoter']);
  assert.deepEqual(actions(3_000), []);
});

/** Returns when a lone spare recovers, from the loss of its leader. */
const recoversAtMs = (vacantAfterMs: number): number => {
  let [nowMs, recoveries] = [0, 0];
  const listing = { discovered: ['p:1'], isGone: () => true };
  const initiative = new Initiative({
    settings: { id: 'p', address: 'p:1', isEphemeral: true, vacantAfterMs },
    environment: { now: () => nowMs },
    slot: { status: () => undefined },
    search: { listing, neighbors: { all: () => [], responses: () => [] } },
    cluster: { hasCluster: true, hasData: false, mayRecover: true, recover: () => recoveries++ },
  } as unknown as InitiativeParts);
  const own = { id: 'p', address: 'p:1', startId: 'p', known: [], clusterId: CLUSTER };
  for (; ; nowMs += 1_000) {
    initiative.tick(nowMs <= 100_000);
    if (nowMs > 100_000) initiative.recoverIfDue({ ...own, hasCluster: true }, true);
    if (recoveries > 0 || nowMs > 900_000) return nowMs - 100_000;
  }
};

test('[REPLICA-123] a spare waits for as long as members may restart on their disks', () => {
  assert.deepEqual([10_000, 75_000, 360_000].map(recoversAtMs), [10_000, 75_000, 75_000]);
});
