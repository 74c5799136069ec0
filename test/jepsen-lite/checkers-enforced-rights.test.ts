/** What nodes enforce: an example of each violation, and what is allowed. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { enforcedRights } from '../../jepsen-lite/checkers/enforced-rights.ts';
import type { Operation } from '../../jepsen-lite/history/operation.ts';
import { assertOk, done } from './support/operations.ts';

const MS = 1e6;

function probe(call: number, key: string, output: object, rollbacks = 0): Operation {
  const f = 'at' in output ? 'enforced-rights' : 'guest-read';
  const seen = { key, value: { rollbacks }, output: { ...output, rollbacks } };
  return done(0, f, [call, call + 1], seen);
}

function usedAt(ms: number): readonly Operation[] {
  const creation = { value: { lifetimeMs: 300 }, output: { token: 7 } };
  const use = { key: 'a', value: { token: 7 } };
  const times = { call: ms * MS, return: ms * MS + 1 };
  return [
    done(1, 'create-token', [0, 1], creation),
    { ...done(1, 'use-token', [0, 1], use), ...times },
  ];
}

function counted(output: number): Operation {
  return done(2, 'count-quota', [0, 1], { key: 'a', value: { maxKeys: 3 }, output });
}

const closed = [probe(0, 'a', { at: 5, isOpen: true }), probe(2, 'a', { at: 9, isOpen: false })];

test('[CHECK-441] rights that go back, late tokens and exceeded quotas are found', () => {
  const restored = done(3, 'restore', [0, 1], { value: { ada: [] }, output: { ada: ['read a'] } });
  const cases: readonly (readonly [readonly Operation[], RegExp])[] = [
    [[probe(4, 'a', { at: 8, isOpen: false })], /the rights that a enforces went back/],
    [[probe(4, 'a', {})], /went back: guest-read/],
    [usedAt(700), /a accepted a token at least \d+ ms after its end/],
    [[counted(4)], /more keys are stored than the quota allows/],
    [[restored], /other rights than its backup/],
  ];
  for (const [more, message] of cases) {
    const verdict = enforcedRights.check([...closed, ...more]);
    assert.match(verdict.type === 'illegal' ? verdict.message : verdict.type, message);
  }
});

test('[CHECK-441] a node may lag, and forget what an older copy of its disk lacks', () => {
  assertOk(enforcedRights, [
    ...closed,
    probe(4, 'b', { at: 5, isOpen: true }),
    probe(6, 'b', {}),
    probe(8, 'b', { at: 0, isOpen: true }),
    probe(4, 'a', { at: 5, isOpen: true }, 1),
    ...usedAt(400),
    counted(3),
  ]);
});
