/** Watches that report expired keys: only keys with a TTL may expire. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { watch } from '../../jepsen-lite/checkers/watch.ts';
import type { Operation } from '../../jepsen-lite/history/operation.ts';
import { done, seen } from './support/operations.ts';

/** A key is put with a TTL, put again without one, and expires after the given value. */
function expiredAfter(value: string, revision: number): readonly Operation[] {
  const watching = { value: { watch: 'w' } };
  const reported = (output: object, at: number, time: number): Operation =>
    seen(1, 'event', time, {
      ...watching,
      key: 'a',
      output: { last: true, ...output },
      revision: at,
    });
  const previous = { value, revision };
  return [
    seen(1, 'watch', 0, { value: { watch: 'w', from: 1 } }),
    seen(2, 'expires', 1, { key: 'a', value: 'brief' }),
    done(2, 'put', [2, 3], { key: 'a', value: 'brief', revision: 1 }),
    reported({ type: 'put', value: 'brief', previous: null }, 1, 4),
    ...(revision === 1
      ? []
      : [
          done(2, 'put', [5, 6], { key: 'a', value: 'lasting', revision: 2 }),
          reported(
            { type: 'put', value: 'lasting', previous: { value: 'brief', revision: 1 } },
            2,
            7,
          ),
        ]),
    reported({ type: 'delete', cause: 'expired', previous }, revision + 1, 8),
  ];
}

test('[CHECK-19] a watch: only a key with a TTL may expire', () => {
  assert.equal(watch.check(expiredAfter('brief', 1)).type, 'ok');
  const verdict = watch.check(expiredAfter('lasting', 2));
  assert.ok(verdict.type === 'illegal');
  assert.match(verdict.message, /reports as expired a key without a TTL$/);
});
