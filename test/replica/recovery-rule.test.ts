/** Which survivor of a lost majority goes on, and what the others say meanwhile. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Membership, NodeId } from '../../src/raft/index.ts';
import { Absence, Abstention } from '../../src/replica/doubts.ts';
import type { Neighbor } from '../../src/replica/neighbors.ts';
import { waitsFor } from '../../src/replica/readiness.ts';
import { partnersOf, recoveryBlocker, type SurvivorView } from '../../src/replica/recovery-rule.ts';
import type { NodePosition, OfferResponse, OfferResult } from '../../src/transport/index.ts';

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

const NOW_MS = 100_000;
const CLUSTER = 'aaaaaaaaaaaaaaaa-00';
const SILENT = { reason: 'timeout', isRejected: false };

/** A replica of a cluster whose voters are a, b and c. With `lastIndex` 0 it is a spare. */
function survivor(
  id: string,
  lastIndex: number,
  more: Partial<OfferResponse> = {},
  position: Partial<NodePosition> = {},
): OfferResponse {
  const voters = ['a', 'b', 'c'].map((one) => ({ id: one, address: `${one}:1`, storeId: one }));
  const log = { isLeader: false, voters: 3, lastTerm: 1, lastIndex };
  const node = lastIndex ? { ...log, storeId: id, electorates: [voters], ...position } : undefined;
  const own = { id, address: `${id}:1`, startId: id, known: [], node };
  return { ...own, hasCluster: true, clusterId: CLUSTER, stance: 'recovers', ...more };
}

/** Returns 'acts', or what `own` waits for. Discovery lists all but the addresses in `gone`. */
function decision(
  own: OfferResponse,
  others: readonly OfferResult[],
  gone = false,
  expected = 1,
): string {
  const neighbors = others.map((result, i): Neighbor => {
    const times = { heardAtMs: NOW_MS, resultAtMs: NOW_MS, askedAtMs: NOW_MS };
    return {
      address: 'id' in result ? result.address : `x${i}:1`,
      result,
      isAsked: false,
      ...times,
    };
  });
  const { id, address } = own;
  const base = { id, address, mayCreate: true, discovered: [address], neighbors, nowMs: NOW_MS };
  const view: SurvivorView = {
    ...base,
    expected,
    own,
    isGone: () => gone,
    listsCluster: () => !gone,
  };
  const outage = recoveryBlocker(view);
  return outage ? waitsFor({ type: 'leaderless', clusterId: 'C', outage }) : 'acts';
}

test('[REPLICA-123] of all survivors, only the one with the newest log recovers', () => {
  const all = [survivor('a', 7), survivor('s', 9), survivor('t', 9), survivor('p', 0)];
  const decisions = all.map((own) => decision(own, all));
  assert.deepEqual(
    decisions.map((one) => /^acts$|\S+ is about to recover/.exec(one)?.[0]),
    ['s:1 is about to recover', 'acts', 's:1 is about to recover', 's:1 is about to recover'],
  );
  assert.match(decision(survivor('s', 9), [survivor('a', 7, {}, { lastTerm: 2 })]), /a:1 is about/);
  assert.equal(decision(survivor('p', 0), [survivor('q', 0)]), 'acts');
});

test('[REPLICA-123] a silent address blocks a recovery until discovery has dropped it', () => {
  const waits = decision(survivor('a', 7), [SILENT]);
  assert.match(waits, /waits for b at b:1, c at c:1\. .* by itself\. .*: x0:1 \(timeout\)$/);
  assert.doesNotMatch(waits, /holdfast recover/);
  assert.equal(decision(survivor('a', 7), [SILENT], true), 'acts');
});

test('[REPLICA-123] a recovery waits for as many replicas as `expect` demands', () => {
  assert.match(decision(survivor('a', 7), [], false, 2), /but 1 of the 2 expected replicas/);
  assert.equal(decision(survivor('a', 7), [survivor('p', 0)], false, 2), 'acts');
  assert.equal(decision(survivor('a', 7, { stance: 'continues' }), [], false, 2), 'acts');
});

test('[REPLICA-123] nobody recovers while a leader serves, can be elected, or is coming', () => {
  const own = survivor('s', 9);
  const cases: [OfferResponse[], RegExp][] = [
    [[survivor('a', 7, {}, { isLeader: true })], /^the leader, at a:1, has not/],
    [[survivor('a', 7, { leader: 'b:1' })], /^the leader, at b:1, has not/],
    [[survivor('a', 7), survivor('b', 8)], /can elect b:1$/],
    [[survivor('a', 7, {}, { voters: 0 })], /a:1 is loading/],
    [[survivor('a', 0, { clusterId: '' })], /a:1 is loading/],
    [[survivor('a', 7, { clusterId: 'bbbbbbbbbbbbbbbb-00' })], /a:1 belongs to another cluster$/],
  ];
  for (const [others, expected] of cases) assert.match(decision(own, others), expected);
  const emptied = survivor('b', 3, {}, { storeId: 'new' });
  assert.equal(decision(own, [survivor('a', 7), emptied]), 'acts');
  const outsider = survivor('x', 99, { clusterId: 'bbbbbbbbbbbbbbbb-00' });
  assert.equal(decision(own, [outsider], true), 'acts');
  const successor = `bbbbbbbbbbbbbbbb-0000000000000000-z.${CLUSTER.slice(0, 12)}-00`;
  assert.match(decision(own, [{ ...outsider, clusterId: successor }], true), /another cluster/);
});

test('[REPLICA-123] a survivor with data whose options or release forbid it needs a person', () => {
  for (const stance of ['manual', undefined] as const) {
    assert.match(decision(survivor('s', 9), [survivor('a', 7, { stance })]), /holdfast recover/);
    assert.match(decision(survivor('a', 7, { stance }), []), /waits for b at .*holdfast recover/);
    assert.equal(decision(survivor('s', 9), [survivor('p', 0, { stance })]), 'acts');
  }
});

test('[REPLICA-77] the survivor of two goes before a standby with a longer log', () => {
  const [voter, standby] = [survivor('a', 7, { stance: 'continues' }), survivor('s', 9)];
  assert.equal(decision(voter, [{ ...standby, stance: 'manual' }]), 'acts');
  assert.match(decision(standby, [voter]), /a:1 is about to recover/);
});

test('[REPLICA-123] a spare waits for a survivor with data that abstains', () => {
  const waits = decision(survivor('p', 0), [survivor('a', 7, { stance: 'abstains' })]);
  assert.match(waits, /recovers the cluster by itself/);
});

test('[REPLICA-124] a replica that abstains holds nobody up, and keeps its word', () => {
  assert.equal(decision(survivor('a', 7), [survivor('s', 9, { stance: 'abstains' })]), 'acts');
  const allAbstain = decision(survivor('a', 7, { stance: 'abstains' }), [SILENT]);
  assert.match(allAbstain, /by itself\. These must respond.*\(timeout\)$/);
  const abstention = new Abstention();
  for (const seconds of [0, 4, 10, 14, 18]) abstention.hindered(seconds * 1_000, 10_000);
  abstention.responded(18_000);
  assert.deepEqual([abstention.abstains(18_000), abstention.mayAct(18_000)], [false, true]);
  abstention.hindered(20_000, 10_000);
  abstention.responded(24_000);
  assert.deepEqual([abstention.abstains(24_000), abstention.abstains(25_000)], [true, false]);
  assert.deepEqual([abstention.mayAct(38_999), abstention.mayAct(39_000)], [false, true]);
});
