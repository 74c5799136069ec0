/** In which memberships a voter is certain to hold every committed entry. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Membership, NodeId } from '../../src/raft/index.ts';
import { Absence } from '../../src/replica/doubts.ts';
import { partnersOf } from '../../src/replica/recovery-rule.ts';

/** Each letter is a node, and `s` is the survivor. */
function partners(voters: string, outgoing = '', storeId = 'own'): string {
  const members = { s: { address: 's:1', storeId: 'own' } };
  const membership = { voters: voters.split(''), outgoing: outgoing.split(''), members };
  return partnersOf(membership as unknown as Membership, 's' as NodeId, storeId).join('');
}

test('[REPLICA-77] a survivor may go on only if no quorum can do without it', () => {
  assert.equal(partners('sa'), 'a');
  assert.equal(partners('s', 'sa'), 'a');
  assert.equal(partners('sa', 's'), 'a');
  assert.equal(partners('sa', 'sb'), 'ab');
  for (const [voters = '', outgoing] of [
    ['sab'],
    ['a', 'sa'],
    ['sa', 'a'],
    ['sa', 'sab'],
    ['ab'],
  ]) {
    assert.equal(partners(voters, outgoing), '');
  }
  assert.equal(partners('sa', '', 'another store'), '');
});

test('[REPLICA-77] a frozen replica is in doubt until it has known a leader for a while', () => {
  const absence = new Absence();
  const doubtsAt = (seconds: number, hasLeader: boolean): boolean => {
    absence.tick(seconds * 1_000, hasLeader);
    return absence.isInDoubt;
  };
  assert.deepEqual([doubtsAt(100, true), doubtsAt(115, false)], [false, false]);
  assert.deepEqual(
    [doubtsAt(140, true), doubtsAt(142, false), doubtsAt(160, false)],
    [true, true, true],
  );
  assert.deepEqual([doubtsAt(165, true), doubtsAt(170, true)], [true, false]);
});
