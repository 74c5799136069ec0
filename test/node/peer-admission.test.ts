/** Which of two nodes may use the name of a member. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PeerAdmission } from '../../src/node/members/peer-admission.ts';
import { initialMembership, type NodeId } from '../../src/raft/index.ts';
import type { PeerIdentity } from '../../src/transport/index.ts';
import { identityOf } from '../transport/support/recorder.ts';

const own = identityOf('a', { storeId: 'own' });
const first = { ...own, id: 'x' as NodeId, address: 'x:1', storeId: 'first' };
const second = { ...first, storeId: 'second' };

interface Known {
  /** The store on record. */
  readonly recorded?: string;
  /** Where the peer list has the first node. */
  readonly listed?: string | undefined;
  readonly isSilent?: boolean;
}

/** Checks peers while the first node, whose address is recorded, is connected. */
function admissionWith({ recorded = 'first', listed, isSilent = false }: Known): PeerAdmission {
  const peers = new Map(listed === undefined ? [] : [[first.id, listed]]);
  const options = { ...own, peers };
  const self = { ...own, bootstrapTerms: '', release: {} };
  const members = { [first.id]: { address: first.address, storeId: recorded } };
  return new PeerAdmission(options as never, self as never, {
    membership: () => initialMembership('', members),
    disagreement: (text) => assert.fail(text),
    isLeader: () => true,
    connected: () => first,
    isSilent: () => isSilent,
  });
}

/** Why the second node is rejected while the first is connected, if it is. */
function checked(recorded: string, isSilent = false): string | undefined {
  return admissionWith({ recorded, isSilent }).admit(second);
}

test('[NET-13] of two nodes with one name, the first stays while its store may count', () => {
  assert.match(checked('first')!, /duplicate node id/);
  assert.match(checked('')!, /duplicate node id/);
  assert.equal(checked('first', true), undefined, 'it does not answer');
  assert.equal(checked('second'), undefined, 'it was wiped, and its old connection is left');
  assert.equal(checked('given-up:first'), undefined, 'a copy of the store it was rid of runs');
});

test('[NODE-49] of copies started together, the one at the address on record goes on', () => {
  const process = (address: string, startId: string, uptimeMs: number): PeerIdentity => {
    const position = { term: 1, lastTerm: 1, lastIndex: 4 };
    return { ...first, address, start: { startId, uptimeMs, position } } as never;
  };
  const original = process(first.address, 'b', 300);
  const copy = process('x:0', 'a', 100);
  // The list may have the address that the node had before it moved.
  for (const listed of [undefined, 'x:0', 'x:9']) {
    const admission = admissionWith({ listed });
    assert.equal(admission.staysConnected(original, copy), true, listed);
    assert.equal(admission.staysConnected(copy, original), false, listed);
  }
});
