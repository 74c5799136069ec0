/** Operators change limits while the nodes keep those that they were started with. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { defaultLimits, INITIAL_LIMITS } from '../../src/registry/schema/cluster-limits.ts';
import { rejected, resultOf, Rig } from './rig.ts';

test('[LEVEL-25] a limit that an operator set stays when nodes come with others', () => {
  const rig = new Rig();
  rig.raise();
  resultOf(rig.do({ type: 'changeLimits', limits: { maxSessions: 1 } }), 'done');
  resultOf(rig.do({ type: 'setLimits', limits: defaultLimits }), 'done');
  assert.equal(rig.machine.view.limits.maxSessions, 1);
  assert.equal(rig.machine.view.limits.maxKeyBytes, defaultLimits.maxKeyBytes);
  const restarted = { ...defaultLimits, maxSessions: 7 };
  resultOf(rig.do({ type: 'setLimits', limits: restarted }), 'done');
  assert.deepEqual(rig.machine.view.limits, restarted);
});

test('[LEVEL-25] limits that operators set stay when a leader proposes the old ones again', () => {
  const rig = new Rig();
  rig.raise();
  const started = { type: 'setLimits', limits: { ...INITIAL_LIMITS, maxSessions: 5 } } as const;
  resultOf(rig.do(started), 'done');
  resultOf(rig.do({ type: 'changeLimits', limits: { maxSessions: 1 } }), 'done');
  resultOf(rig.do(started), 'done');
  rig.open();
  const asked = {
    ttlMs: 10_000,
    label: '',
    metadata: new Uint8Array(0),
    trapExits: false,
  } as const;
  rejected(rig.do({ type: 'openSession', ...asked }), 'overloaded');
});
