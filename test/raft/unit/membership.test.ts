/** The steps between memberships, their bytes, and their place in the log. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { levelFor } from '../../../src/base/index.ts';
import {
  decodeMembership,
  emptyMembership,
  encodeMembership,
  initialMembership,
  bootstrapSnapshot,
  makeEntry,
  sameMembership,
} from '../../../src/raft/index.ts';
import type { Membership, MembershipTarget, NodeId } from '../../../src/raft/index.ts';
import { MembershipHistory } from '../../../src/raft/membership-history.ts';
import { finalStep, firstStep, isWellFormed } from '../../../src/raft/membership.ts';
import { at, clusterOf, fresh, ids, inTerm, membersOf, snapshotAt } from './fixtures.ts';

function target(
  voters: string[],
  learners: string[] = [],
  promotable: string[] = [],
): MembershipTarget {
  const members = membersOf([...voters, ...learners]);
  return {
    voters: ids(...voters),
    learners: ids(...learners),
    promotable: ids(...promotable),
    members,
  };
}

function lists({ voters, outgoing, learners, promotable, members }: Membership): string {
  const named = Object.keys(members).toSorted().join('');
  const parts = [voters, outgoing, learners, promotable].map((part) => part.join(''));
  return `${parts.join('/')} of ${named}`;
}

const ABC = clusterOf('a', 'b', 'c');

const steps: readonly [what: string, target: MembershipTarget, first: string, last: string][] = [
  ['a voter comes', target(['a', 'b', 'c', 'd']), 'abcd/abc// of abcd', 'abcd/// of abcd'],
  ['a voter leaves', target(['a', 'b']), 'ab/abc// of abc', 'ab/// of ab'],
  ['all are replaced', target(['x', 'y']), 'xy/abc// of abcxy', 'xy/// of xy'],
  ['a voter becomes a learner', target(['a', 'b'], ['c']), 'ab/abc/c/ of abc', 'ab//c/ of abc'],
];
for (const [what, goal, first, last] of steps) {
  test(`[RAFT-10] ${what}: by a joint step, then the final one`, () => {
    const joint = firstStep(ABC, goal);
    assert.equal(lists(joint), first);
    assert.equal(lists(finalStep(joint)), last);
    assert.equal(joint.clusterId, 'test');
    assert.throws(() => firstStep(joint, goal), /one membership change at a time/);
  });
}

test('[RAFT-10] a change that keeps the voters takes one step', () => {
  const learner = firstStep(ABC, target(['c', 'b', 'a'], ['d'], ['d']));
  assert.equal(lists(learner), 'abc//d/d of abcd');
  const moved = {
    ...membersOf(['a', 'b', 'c']),
    ['a' as NodeId]: { address: 'n:2', storeId: 'x' },
  };
  const address = firstStep(ABC, { ...target(['a', 'b', 'c']), members: moved });
  assert.equal(lists(address), 'abc/// of abc');
  assert.equal(address.members['a' as NodeId]?.address, 'n:2');
});

test('[RAFT-10] a target must give each node one role, and no other node a member record', () => {
  assert.equal(isWellFormed(target(['a', 'b'], ['c'], ['c'])), true);
  assert.equal(isWellFormed(target(['a', 'a'])), false);
  assert.equal(isWellFormed(target(['a'], ['b'], ['b', 'b'])), false);
  assert.equal(isWellFormed(target(['a'], ['a'])), false);
  assert.equal(isWellFormed(target(['a'], [], ['a'])), false);
  assert.equal(isWellFormed({ ...target(['a', 'b']), members: membersOf(['a']) }), false);
  assert.equal(isWellFormed({ ...target(['a']), members: membersOf(['a', 'b']) }), false);
});

test('[RAFT-10] ids such as __proto__ and constructor are ordinary ids', () => {
  const odd = initialMembership('odd', membersOf(['__proto__', 'constructor', 'toString']));
  assert.equal(odd.voters.length, 3);
  assert.deepEqual(Object.keys(odd.members).length, 3);
  assert.equal(sameMembership(decodeMembership(encodeMembership(odd)), odd), true);
});

const someIds = fc.uniqueArray(fc.string({ unit: 'grapheme', maxLength: 8 }), { maxLength: 6 });
const leaving = (id: string): object => (id.length > 1 ? { standsDown: true } : {});
const someMembership = fc
  .record({
    clusterId: fc.string({ unit: 'grapheme' }),
    voters: someIds,
    outgoing: someIds,
    learners: someIds,
    promoted: fc.nat(3),
    address: fc.string(),
    storeId: fc.string({ unit: 'grapheme' }),
  })
  .map(({ clusterId, voters, outgoing, learners, promoted, address, storeId }): Membership => {
    const all = [...voters, ...outgoing, ...learners];
    const members = all.map((id) => [id, { address: `${address}${id}`, storeId, ...leaving(id) }]);
    return {
      clusterId,
      voters: ids(...voters),
      outgoing: ids(...outgoing),
      learners: ids(...learners),
      promotable: ids(...learners.slice(0, promoted)),
      members: Object.fromEntries(members) as Membership['members'],
    };
  });

function reversed(membership: Membership): Membership {
  const { members, voters, outgoing, learners, promotable } = membership;
  return {
    ...membership,
    voters: voters.toReversed(),
    outgoing: outgoing.toReversed(),
    learners: learners.toReversed(),
    promotable: promotable.toReversed(),
    members: Object.fromEntries(Object.entries(members).toReversed()),
  };
}

test('[RAFT-11] equal memberships have equal bytes, which decode to the same', async () => {
  await fc.assert(
    fc.property(someMembership, (membership) => {
      const bytes = encodeMembership(membership);
      const back = decodeMembership(bytes);
      assert.deepEqual(encodeMembership(back), bytes);
      assert.deepEqual(encodeMembership(reversed(membership)), bytes);
      assert.deepEqual(back.members, membership.members);
      assert.deepEqual(new Set(back.voters), new Set(membership.voters));
      assert.deepEqual(new Set(back.outgoing), new Set(membership.outgoing));
    }),
  );
});

test('[RAFT-11] bytes that are damaged, too long or of another kind are rejected', () => {
  const bytes = encodeMembership(firstStep(ABC, target(['a', 'b'], ['d'], ['d'])));
  for (let length = 0; length < bytes.length; length++) {
    assert.throws(() => decodeMembership(bytes.subarray(0, length)), /MalformedBytes/);
  }
  assert.throws(() => decodeMembership(Uint8Array.of(...bytes, 0)), /left over/);
  assert.throws(() => decodeMembership(Uint8Array.of(1, ...bytes.subarray(1))), /version 1/);
  const newer = Uint8Array.of(99, 1, 0);
  assert.throws(() => decodeMembership(newer), { name: 'NewerFormatError' });
  const empty = encodeMembership(emptyMembership);
  assert.equal(sameMembership(decodeMembership(empty), emptyMembership), true);
});

/** Decodes the bytes of a changed membership, in which the first `from` is replaced. */
function decodeEdited(changed: Partial<Membership>, from = '', to = ''): Membership {
  const text = Buffer.from(encodeMembership({ ...ABC, ...changed })).toString('latin1');
  return decodeMembership(Buffer.from(text.replace(from, to), 'latin1'));
}

test('[RAFT-11] bytes that contradict themselves are rejected', () => {
  assert.throws(() => decodeEdited({}, '\x01c', '\x01b'), /out of order/);
  assert.throws(() => decodeEdited({}, '\x01c', '\x01d'), /do not match its voters/);
  assert.throws(() => decodeEdited({ promotable: ids('a') }), /only learners/);
  // The bytes begin with the version and the level.
  assert.throws(() => decodeEdited({ level: 2 }, '\x03\x02', '\x03\x03'), /version 3 at level 3/);
  const newer = { name: 'NewerFormatError' };
  assert.throws(() => decodeEdited({ level: 3 }, '\x04\x03', '\x04\x63'), newer);
});

test('[DURABLE-8] the seal outlasts the encoding, and changes of the members', () => {
  for (const seal of ['open', 'closed'] as const) {
    const sealed = firstStep(ABC, { ...ABC, level: 8, machineVersion: 2, seal });
    const changed = finalStep(firstStep(sealed, target(['a', 'b'])));
    const back = decodeMembership(encodeMembership(changed));
    assert.deepEqual([back.seal, back.machineVersion], [seal, 2]);
    assert.equal(sameMembership(sealed, { ...ABC, level: 8, machineVersion: 2 }), false);
  }
});

test('[RAFT-11] the encoding is the one that earlier releases wrote', () => {
  const bytes = encodeMembership(initialMembership('k', membersOf(['a'])));
  assert.deepEqual(
    [...bytes],
    [2, 1, 107, 1, 1, 97, 0, 0, 0, 1, 1, 97, 3, 97, 58, 49, 6, 100, 105, 115, 107, 45, 97, 0],
  );
});

test('[RAFT-120] from its level on a membership names the election timeout, and keeps it', () => {
  const { voters, learners, promotable, members } = ABC;
  const same = { voters, learners, promotable, members };
  const named = firstStep(ABC, {
    ...same,
    level: levelFor('sharedElectionTimeout'),
    electionTimeoutMs: 400,
  });
  assert.equal(decodeMembership(encodeMembership(named)).electionTimeoutMs, 400);
  const versioned = { ...named, machineVersion: 7 };
  assert.equal(sameMembership(decodeMembership(encodeMembership(versioned)), versioned), true);
  assert.equal(sameMembership(named, { ...named, electionTimeoutMs: 500 }), false);
  assert.equal(finalStep(firstStep(named, target(['a', 'b']))).electionTimeoutMs, 400);
  const early = { ...ABC, level: levelFor('sharedElectionTimeout') - 1, electionTimeoutMs: 400 };
  assert.throws(() => encodeMembership(early), /no common timeout/);
});

function membershipEntry(index: number, membership: Membership): ReturnType<typeof makeEntry> {
  return makeEntry(at(index), inTerm(1), 0, 'membership', encodeMembership(membership));
}

test('[RAFT-71] [RAFT-72] a membership is active from its index until it is truncated', () => {
  const AB = finalStep(firstStep(ABC, target(['a', 'b'])));
  const history = new MembershipHistory({
    ...fresh(ABC),
    lastIndex: at(9),
    membershipEntries: [
      membershipEntry(4, firstStep(ABC, target(['a', 'b']))),
      membershipEntry(7, AB),
    ],
  });
  const active = [0, 3, 4, 6, 7, 9].map((index) => history.at(at(index)).voters.length);
  const outgoing = [0, 3, 4, 6, 7, 9].map((index) => history.at(at(index)).outgoing.length);
  assert.deepEqual(
    [active, outgoing],
    [
      [3, 3, 2, 2, 2, 2],
      [0, 0, 3, 3, 0, 0],
    ],
  );
  assert.equal(history.truncateFrom(at(8)), false);
  assert.equal(history.truncateFrom(at(7)), true);
  assert.equal(history.index, 4);
  assert.equal(history.truncateFrom(at(2)), true);
  assert.equal(sameMembership(history.current, ABC), true);
});

test('[RAFT-71] compaction keeps the active membership; a snapshot brings its own', () => {
  const AB = finalStep(firstStep(ABC, target(['a', 'b'])));
  const history = new MembershipHistory(fresh(ABC));
  history.push(at(4), AB);
  history.compactThrough(at(3));
  assert.equal(sameMembership(history.at(at(3)), ABC), true);
  history.compactThrough(at(5));
  assert.equal(sameMembership(history.at(at(5)), AB), true);
  history.push(at(9), ABC);
  history.install(snapshotAt(7, 1, AB), true);
  assert.equal(history.index, 9);
  history.install(snapshotAt(8, 1, AB), false);
  assert.equal(history.index, 8);
  assert.equal(sameMembership(history.current, AB), true);
});

test('[RAFT-71] a node without a snapshot has an empty membership', () => {
  const history = new MembershipHistory({ ...fresh(ABC), snapshot: undefined });
  assert.equal(history.current, emptyMembership);
  assert.equal(bootstrapSnapshot(ABC).index, 0);
});

test('memberships differ if any one of their lists or members does', () => {
  const one = { ...clusterOf('a', 'b', 'c', 'd'), voters: ids('a', 'b'), learners: ids('c') };
  const moved = { ...one.members, d: { address: 'elsewhere:1', storeId: 'disk-d' } };
  const changes: readonly Partial<Membership>[] = [
    { clusterId: 'other' },
    { voters: ids('a', 'd') },
    { outgoing: ids('a') },
    { learners: ids('d') },
    { promotable: ids('c') },
    { members: membersOf(['a', 'b', 'c', 'd', 'e']) },
    { members: moved },
  ];
  assert.equal(sameMembership(one, { ...one }), true);
  for (const change of changes) {
    assert.equal(sameMembership(one, { ...one, ...change }), false, JSON.stringify(change));
  }
});
