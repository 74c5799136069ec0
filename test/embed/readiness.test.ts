/** What a node reports to probes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checksOf } from '../../src/embed/serving/readiness.ts';
import type { NodeStatus } from '../../src/node/index.ts';

function faultsOf(status: Partial<NodeStatus>, quarantined?: string): string[] {
  const whole = { role: 'follower', leader: 'b', ...status } as NodeStatus;
  const faults = checksOf(whole, quarantined).filter(({ fault }) => fault !== undefined);
  return faults.map(({ name, fault }) => `${name}: ${fault}`);
}

test('[HTTP-7] probes report each condition under which a node is ready', () => {
  assert.deepEqual(faultsOf({}), []);
  assert.deepEqual(faultsOf({ role: 'joining' }), ['member: it is joining']);
  assert.deepEqual(faultsOf({ leader: undefined }), ['leader: it knows no leader']);
  assert.deepEqual(faultsOf({ catchingUp: 'applies its log: 5%' }), [
    'log: it applies its log: 5%',
  ]);
  assert.deepEqual(faultsOf({ unhealthy: 'the disk fails' }), ['store: the disk fails']);
  assert.deepEqual(faultsOf({}, 'it is not to be trusted'), [
    'quarantine: it is not to be trusted',
  ]);
});
