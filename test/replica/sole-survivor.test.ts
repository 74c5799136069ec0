/** In which memberships a voter is certain to hold every committed entry. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Membership, NodeId } from '../../src/raft/index.ts';
import { partnersOf } from '../../src/replica/sole-survivor.ts';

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
