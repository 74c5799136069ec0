/** When the replicas have too few copies of the data. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ReplicaSummary } from '../../src/base/index.ts';
import type { Environment } from '../../src/node/index.ts';
import { hasEnoughCopies, lackOfCopies, lackOfVoters } from '../../src/replica/copies.ts';
import { Notices } from '../../src/replica/notices.ts';

function replicas(...states: readonly (ReplicaSummary['state'] | 'spare')[]): ReplicaSummary[] {
  return states.map((state, at) => {
    const named = { id: `r${at}`, address: `r${at}:1`, zone: '' };
    return state === 'spare'
      ? { ...named, role: state, state: 'up' }
      : { ...named, role: 'voter', state };
  });
}

test('[BUSY-4] only members that are up to date and stay replace a copy', () => {
  const placement = { removedAt: 1, waitsFor: '', lacks: '', wantedVoters: 3 };
  for (const third of ['up', 'filling', 'leaving', 'unreachable'] as const) {
    const members = replicas('up', 'up', third);
    assert.equal(hasEnoughCopies({ ...placement, members }), third === 'up', third);
  }
});

test('[BUSY-5] a cluster should have a copy on each replica, up to its wanted voters', () => {
  assert.equal(lackOfCopies(replicas('up'), 3), '');
  assert.equal(lackOfCopies(replicas('up', 'up', 'leaving', 'spare'), 3), '');
  assert.match(lackOfCopies(replicas('up', 'filling'), 3), /only 1 of 2 copies/);
  assert.match(lackOfCopies(replicas('up', 'spare', 'unreachable'), 3), /only 1 of 3 copies/);
});

test('[BUSY-5] the leader warns after a whole minute with too few copies', () => {
  let seconds = 0;
  const warnedAt: number[] = [];
  const environment: Partial<Environment> = {
    now: () => 1_000 * seconds,
    log: () => void warnedAt.push(seconds),
  };
  const notices = new Notices(environment as Environment, { address: 'a:1', clusterName: 'shop' });
  for (; seconds < 300; seconds++) {
    const leads = seconds < 100 || seconds >= 120;
    if (leads) notices.copies(seconds === 50 ? '' : 'too few');
  }
  assert.deepEqual(warnedAt, [180]);
});

const waitOf = (wantedVoters: number, ...roles: ReplicaSummary['role'][]) => {
  const members = roles.map((role) => ({ ...replicas('up')[0]!, role }));
  return lackOfVoters({ removedAt: 0, waitsFor: '', lacks: '', wantedVoters, members })?.type;
};

test('[DURABLE-6] more replicas are advised only while a sole voter lacks them', () => {
  assert.equal(waitOf(3, 'voter', 'standby'), 'needs-voters');
  assert.equal(waitOf(3, 'voter', 'standby', 'standby'), undefined);
  assert.equal(waitOf(3, 'voter', 'voter'), undefined);
  assert.equal(waitOf(1, 'voter'), undefined);
});
