/** What a replica without a leader says about the others. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { outageOf } from '../../src/replica/outage.ts';
import { survivorsAround } from '../../src/replica/peer-view.ts';
import { needsPerson, waitsFor } from '../../src/replica/readiness.ts';
import type { NodePosition, OfferResponse } from '../../src/transport/index.ts';

const CLUSTER = 'aaaaaaaaaaaaaaaa-00';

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
  return { ...own, hasCluster: true, clusterId: CLUSTER, ...more };
}

/** Returns what the standby `s` waits for. */
function waitBeside(others: readonly OfferResponse[], areListed = true): string {
  const times = { heardAtMs: 0, resultAtMs: 0, askedAtMs: 0, isAsked: false };
  const neighbors = others.map((result) => ({ address: result.address, result, ...times }));
  const own = { id: 's', address: 's:1', clusterName: 'shop' };
  const view = { ...own, discovered: [], neighbors, nowMs: 0, listsCluster: () => areListed };
  const outage = outageOf(survivorsAround(view, survivor('s', 9)), CLUSTER);
  const wait = { type: 'leaderless', clusterId: 'C', outage } as const;
  const text = waitsFor(wait, own);
  assert.equal(needsPerson(wait), text.includes('holdfast recover'));
  return text;
}

test('[REPLICA-126] [DURABLE-6] a lost majority is named, with the whole command', () => {
  const text = waitBeside([survivor('a', 7)]);
  assert.match(text, /waits for b at b:1, c at c:1\. Start them on their disks/);
  assert.match(text, /`holdfast recover --endpoints s:1,a:1 --cluster shop`/);
  const emptied = survivor('b', 3, {}, { storeId: 'new' });
  assert.match(waitBeside([survivor('a', 7), emptied]), /waits for b at b:1, c at c:1/);
});

test('[REPLICA-126] nobody advises `recover` while a leader serves, or is coming', () => {
  const cases: [OfferResponse[], RegExp][] = [
    [[survivor('a', 7, {}, { isLeader: true })], /^the leader, at a:1, has not/],
    [[survivor('a', 7, { leader: 'b:1' })], /^the leader, at b:1, has not/],
    [[survivor('a', 7), survivor('b', 8)], /can elect b:1$/],
    [[survivor('a', 7, {}, { voters: 0 })], /a:1 is loading/],
    [[survivor('a', 0, { clusterId: '' })], /a:1 is loading/],
    [[survivor('a', 7, { clusterId: 'bbbbbbbbbbbbbbbb-00' })], /a:1 belongs to another cluster$/],
  ];
  for (const [others, expected] of cases) assert.match(waitBeside(others), expected);
  const outsider = survivor('x', 99, { clusterId: 'bbbbbbbbbbbbbbbb-00' });
  assert.match(waitBeside([outsider], false), /holdfast recover/);
  const successor = `bbbbbbbbbbbbbbbb-0000000000000000-z.${CLUSTER.slice(0, 12)}-00`;
  assert.match(waitBeside([{ ...outsider, clusterId: successor }], false), /another cluster/);
});
