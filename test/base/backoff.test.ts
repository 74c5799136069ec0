import assert from 'node:assert/strict';
import { test } from 'node:test';
import { backoffMs, jitteredBackoffMs } from '../../src/base/index.ts';

const BACKOFF = { firstMs: 20, maxMs: 500 };
const jittered = (retry: number): number[] =>
  [0, 0.5, 1].map((random) => jitteredBackoffMs(BACKOFF, retry, random));

void test('[NET-16] delays double up to the longest, and stay there', () => {
  const delays = [0, 1, 2, 3, 4, 5, 6, 5000].map((retry) => backoffMs(BACKOFF, retry));
  assert.deepEqual(delays, [20, 40, 80, 160, 320, 500, 500, 500]);
  assert.equal(backoffMs({ firstMs: 0, maxMs: 500 }, 5000), 0);
});

void test('[NET-16] jitter gives between half and all of the delay', () => {
  assert.deepEqual(jittered(0), [10, 15, 20]);
  assert.deepEqual(jittered(1), [20, 30, 40]);
  assert.deepEqual(jittered(9), [250, 375, 500]);
});
