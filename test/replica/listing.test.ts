/** When an address counts as gone. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import type { ReplicaHost } from '../../src/replica/contract.ts';
import { Listing } from '../../src/replica/listing.ts';

/** Calls discovery for a minute. It lists `a:1` only. */
async function isGoneAfterAMinute(lookUpMs: number, pauseMs: number): Promise<boolean> {
  let nowMs = 0;
  const discover = () => {
    nowMs += lookUpMs;
    return Promise.resolve(['a:1']);
  };
  const host = { environment: { now: () => nowMs }, discover } as unknown as ReplicaHost;
  const listing = new Listing(host, () => {});
  for (; nowMs < 60_000; nowMs += pauseMs) {
    listing.refresh(0);
    await turn();
  }
  assert.equal(listing.isGone('a:1'), false);
  return listing.isGone('b:1');
}

test('[REPLICA-77] an address is gone by a slow discovery too, but not by a rare one', async () => {
  assert.equal(await isGoneAfterAMinute(10, 1_000), true);
  assert.equal(await isGoneAfterAMinute(6_000, 100), true);
  assert.equal(await isGoneAfterAMinute(10, 10_000), false);
});
