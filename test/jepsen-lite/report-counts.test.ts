/** A run on real processes has one count for each thing that happened. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Fault } from '../../jepsen-lite/faults/fault.ts';
import { FaultInjector, type InjectorParts } from '../../jepsen-lite/real/injector.ts';
import { nothing } from '../../jepsen-lite/real/operator-effect.ts';
import { Operator, type OperatorParts } from '../../jepsen-lite/real/operator.ts';
import { faultCounts, withFaultCounts } from '../../jepsen-lite/report/coverage.ts';
import { untestedOf } from '../../jepsen-lite/report/untested.ts';
import type { InjectedFault, RunRecord } from '../../jepsen-lite/simulation/run-record.ts';
import {
  REAL_SITUATIONS,
  SITUATIONS_OF_FAULTS,
  Sometimes,
} from '../../jepsen-lite/simulation/sometimes.ts';
import { HoldfastError } from '../../src/index.ts';
import { sampleRecord } from './support/sample-record.ts';

const atOnce = { atMs: 0, forMs: 0 } as const;
const PAUSE: Fault = { type: 'pause', node: 'a', ...atOnce };
const TRANSFER: Fault = { type: 'transfer', to: 'b', ...atOnce };
const MEMBERSHIP: Fault = { type: 'membership', node: 'a', how: 'demote', ...atOnce };

const injected = (fault: Fault, targets: readonly string[]): InjectedFault => {
  return { fault, targets, fromMs: 0, toMs: 0 };
};

function recordWith(faults: readonly InjectedFault[]): RunRecord {
  const sometimes = withFaultCounts(new Sometimes(REAL_SITUATIONS).counts(), faults);
  const possibleFaults = ['pause', 'transfer', 'membership', 'partition'] as const;
  return { ...sampleRecord({ operations: 9 }), harness: 'real', faults, possibleFaults, sometimes };
}

test('[KIT-308] a fault and its situation have one count', () => {
  const faults = [PAUSE, TRANSFER, TRANSFER].map((fault) => injected(fault, ['a']));
  const record = recordWith([...faults, injected(TRANSFER, []), injected(MEMBERSHIP, [])]);
  const { processPaused, leadershipTransferred, membershipChanged } = record.sometimes;
  assert.deepEqual([processPaused, leadershipTransferred, membershipChanged], [1, 2, 0]);
  for (const [type, count] of faultCounts(record)) {
    assert.equal(record.sometimes[SITUATIONS_OF_FAULTS[type]!], count, type);
  }
});

test('[KIT-308] a fault that did not happen is named once, and whether it was drawn', () => {
  const drawn = injected(MEMBERSHIP, []);
  const groups = untestedOf(recordWith([injected(PAUSE, ['a']), drawn, drawn]));
  const itemsOf = (title: string) => groups.find((group) => group.title === title)?.items;
  assert.deepEqual(itemsOf('Faults that never acted'), [
    'transfers of leadership',
    'changes of membership (drawn 2×, without effect)',
    'partitions',
  ]);
  const text = itemsOf('Situations that never occurred')!.join('\n');
  assert.match(text, /^two leaders /m);
  assert.doesNotMatch(text, /process was paused|membership changed|leadership was transferred/);
});

const members = ['a', 'b', 'c'].map((id) => ({ id, role: id === 'c' ? 'learner' : 'voter' }));
const observer = { leader: () => ({ id: 'a', members }) };

/** An operator of a cluster that `a` leads, in which `c` is a learner. */
function operatorOf(transfer: () => Promise<void>): Operator {
  const parts = {
    observer,
    supervisor: { initialMembers: ['a', 'b', 'c'], stop: () => undefined },
    access: { members: () => Promise.resolve({ transfer }), close: () => Promise.resolve() },
  };
  return new Operator(parts as unknown as OperatorParts);
}

const OUTCOMES = [
  [() => Promise.resolve(), { targets: ['a', 'b'], note: undefined }],
  [
    () => Promise.reject(new HoldfastError('no-leader', 'no node leads')),
    nothing('the cluster rejected it: no-leader'),
  ],
  [
    () => Promise.reject(new HoldfastError('timeout', 'no answer', { outcome: 'unknown' })),
    { targets: ['a', 'b'], note: 'its outcome is not known' },
  ],
] as const;

test('[KIT-308] a transfer counts if the cluster carried it out', async () => {
  for (const [transfer, expected] of OUTCOMES) {
    const operator = operatorOf(transfer);
    const parts = { operator, observer, now: () => 7 } as unknown as InjectorParts;
    const effect = await new FaultInjector(parts).inject(TRANSFER, () => undefined);
    await operator.stop();
    assert.deepEqual(effect, { ...expected, fromMs: 7 });
  }
});

test('[KIT-308] a change that is not possible has its reason', () => {
  const operator = operatorOf(() => Promise.resolve());
  assert.deepEqual(operator.transfer('a'), nothing('a leads already'));
  const { type, node, how } = MEMBERSHIP;
  const effect = operator.changeMembership({ type, node, how, ...atOnce }, 'a');
  assert.deepEqual(effect, nothing('c is no voter'));
});
