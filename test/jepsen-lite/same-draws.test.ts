/** CI also runs this file on the newest version of Node.js. */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { test } from 'node:test';
import { RandomSource } from '../../jepsen-lite/simulation/random.ts';

test('[KIT-791] random delays have the same bits on every version of Node.js', () => {
  const length = 100_000;
  let drawn = 0;
  const dice = new RandomSource(() => drawn++ / length);
  const delays = Array.from({ length }, (_, at) => dice.magnitude(0.1, 1 + at));
  assert.equal(
    createHash('sha256').update(delays.join()).digest('hex').slice(0, 16),
    'dbe8c40e17d1426a',
  );
});
