import assert from 'node:assert/strict';
import { test } from 'node:test';
import { GrowingTimeouts } from '../../src/base/index.ts';

test('[DIAL-8] a timeout doubles after each failure, and stays raised while steps are slow', () => {
  let nowMs = 0;
  const timeouts = new GrowingTimeouts(1_000, { now: () => nowMs });
  const afterFailure = () => (timeouts.took('a', timeouts.ms('a')), timeouts.ms('a'));
  assert.deepEqual(Array.from({ length: 4 }, afterFailure), [2_000, 4_000, 8_000, 8_000]);
  assert.equal(timeouts.ms('b'), 1_000);
  nowMs += 59_000;
  timeouts.took('a', 3_000);
  nowMs += 59_000;
  timeouts.took('a', 10);
  assert.equal(timeouts.ms('a'), 8_000);
  nowMs += 1_000;
  assert.equal(timeouts.ms('a'), 1_000);
});
