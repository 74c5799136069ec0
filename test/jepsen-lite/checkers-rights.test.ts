/** Rights of users: an example of each violation, and what is allowed. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { rights } from '../../jepsen-lite/checkers/rights.ts';
import type { Operation } from '../../jepsen-lite/history/operation.ts';
import { assertOk, done, open, seen } from './support/operations.ts';

const READ = { user: 'ada', needs: ['read a'] };
const WRITE = { user: 'ada', needs: ['write a'] };

function assertFound(history: readonly Operation[], text: string): void {
  for (const inSomeOrder of [history, history.toReversed()]) {
    const verdict = rights.check(inSomeOrder);
    const message = verdict.type === 'illegal' ? verdict.message : JSON.stringify(verdict);
    assert.ok(message.includes(text), message);
  }
}

/** Ada has these rights from the revision on. */
function change(
  revision: number,
  [call, end]: readonly [number, number],
  may: readonly string[],
): Operation {
  return done(0, 'change-rights', [call, end], {
    value: { at: 0, rights: { ada: may } },
    revision,
  });
}

const given = change(10, [0, 1], ['read a', 'write a']);
const taken = change(20, [10, 11], []);
const denied = { type: 'fail', error: 'denied' } as const;

test('[CHECK-440] whatever is accepted without its right is found', () => {
  const since = 'which ada did not have since revision 20: change-rights ';
  const cases: readonly Operation[] = [
    done(1, 'put', [10, 12], { key: 'a', value: WRITE, revision: 21 }),
    done(1, 'local-list', [30, 31], { key: 'a', value: READ, revision: 25 }),
    // Without a revision, the time of the call shows that the right was revoked.
    done(1, 'get', [12, 13], { key: 'a', value: READ }),
    seen(1, 'event', 12, { key: 'a', value: READ, revision: 21 }),
  ];
  for (const found of cases) {
    const [permission] = (found.value as typeof READ).needs;
    assertFound([given, taken, found], `needs the right "${permission}", ${since}`);
  }
});

test('[CHECK-440] a rejection in spite of all rights is found', () => {
  const rejected = done(1, 'put', [2, 3], { key: 'a', value: WRITE, ...denied });
  assertFound([given, rejected], 'was rejected, though ada had all permissions');
});

test('[CHECK-440] a node that lags may reject a local read', () => {
  const accepted = done(1, 'put', [2, 3], { key: 'a', value: WRITE, revision: 11 });
  const rejected = done(1, 'local-list', [4, 5], { key: 'a', value: READ, ...denied });
  assertOk(rights, [given, accepted, rejected]);
});

test('[CHECK-440] what crosses a change of rights may be accepted or rejected', () => {
  const again = change(30, [20, 21], ['read a']);
  assertOk(rights, [
    given,
    taken,
    done(1, 'put', [9, 12], { key: 'a', value: WRITE, revision: 19 }),
    done(2, 'put', [9, 12], { key: 'a', value: WRITE, ...denied }),
    // This event was sent before the right was revoked.
    seen(3, 'event', 15, { key: 'a', value: READ, revision: 19 }),
    again,
    // A watch of past revisions is authorized by the current rights.
    seen(3, 'event', 22, { key: 'a', value: READ, revision: 25 }),
  ]);
});

test('[CHECK-440] a change of unknown outcome may count until the next one', () => {
  const maybe = open(0, 'change-rights', 12, { value: { at: 20, rights: { ada: ['read a'] } } });
  const list = done(1, 'list', [14, 15], { key: 'a', value: READ, revision: 24 });
  assertOk(rights, [given, taken, maybe, list]);
  const next = change(30, [20, 21], []);
  const late = done(1, 'list', [24, 25], { key: 'a', value: READ, revision: 31 });
  assertFound([given, taken, maybe, next, late], 'did not have since revision 30');
});
