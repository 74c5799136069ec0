/** When a replica without a cluster may bootstrap one. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  bootstrapBlocker,
  slackMsOf,
  type BootstrapView,
} from '../../src/replica/bootstrap-rule.ts';
import { recordResult, type Neighbor } from '../../src/replica/neighbors.ts';
import { waitsFor } from '../../src/replica/readiness.ts';
import type { OfferResponse } from '../../src/transport/index.ts';

const NOW_MS = 100_000;

function neighbor(address: string, more: Partial<OfferResponse> = {}): Neighbor {
  const result = { id: address, address, hasCluster: false, clusterId: '', known: [], ...more };
  const times = { heardAtMs: NOW_MS, resultAtMs: NOW_MS, askedAtMs: NOW_MS };
  return { address, result, isAsked: false, ...times };
}

/** The replica `own` is at `b:1`. Returns 'none' without an obstacle. */
function obstacle(more: Partial<BootstrapView>, ...neighbors: Neighbor[]): string {
  const own = { id: 'own', address: 'b:1', mayCreate: true, discovered: ['b:1'] };
  const wait = bootstrapBlocker({ ...own, neighbors, nowMs: NOW_MS, ...more });
  return wait === undefined ? 'none' : waitsFor(wait);
}

test('[REPLICA-1] the lowest address bootstraps, if `create` allows it', () => {
  assert.equal(obstacle({}), 'none');
  assert.equal(obstacle({}, neighbor('c:1')), 'none');
  assert.match(obstacle({}, neighbor('c:1'), neighbor('a:1')), /^a:1 is expected to bootstrap/);
  assert.match(obstacle({ mayCreate: false }), /`create` does not allow/);
});

test('[REPLICA-1] discovery must list the replica, under any of its names', () => {
  assert.match(obstacle({ discovered: [] }), /does not list b:1.*publishNotReadyAddresses/);
  assert.match(obstacle({ discovered: ['c:1'] }, neighbor('c:1')), /does not list b:1/);
  assert.equal(obstacle({ discovered: { reason: 'ENOTFOUND' } }), 'discovery fails: ENOTFOUND');
  const alias = neighbor('a-name:1', { id: 'own', address: 'b:1' });
  assert.equal(obstacle({ discovered: ['a-name:1'] }, alias), 'none');
  assert.match(obstacle({}, neighbor('c:1', { address: 'b:1' })), /replica's address b:1, too/);
});

test('[REPLICA-1] every known address must have responded, and lately', () => {
  const other = neighbor('c:1');
  assert.match(obstacle({}, { ...other, result: undefined }), /may exist at c:1, which/);
  const result = { reason: 'ECONNREFUSED', isRejected: false };
  assert.match(obstacle({}, { ...other, result }), /may exist at c:1 \(ECONNREFUSED\)/);
  assert.equal(obstacle({}, { ...other, resultAtMs: NOW_MS - 2_500 }), 'none');
  assert.match(obstacle({}, { ...other, resultAtMs: NOW_MS - 2_501 }), /may exist at c:1/);
});

test('[DIAL-7] a long election timeout lets a bootstrap accept older responses', () => {
  const other = neighbor('c:1');
  const aged = (ms: number) => ({ ...other, resultAtMs: NOW_MS - ms });
  assert.deepEqual([400, 2_000, 60_000].map(slackMsOf), [0, 1_500, 4_000]);
  assert.equal(obstacle({ slackMs: 4_000 }, aged(6_500)), 'none');
  assert.match(obstacle({ slackMs: 4_000 }, aged(6_501)), /may exist at c:1/);
});

test('[REPLICA-5] a survivor prevents a new cluster, and the first three are named', () => {
  const survivors = ['g:1', 'c:1', 'e:1', 'd:1'].map((one) => neighbor(one, { hasCluster: true }));
  assert.match(obstacle({}, ...survivors), /^a cluster exists at c:1, d:1, e:1 and 1 more, but/);
  assert.match(obstacle({ mayCreate: false }, survivors[0]!), /^a cluster exists at g:1,/);
});

test('[REPLICA-75] a lower address that may not bootstrap holds nobody up', () => {
  assert.equal(obstacle({}, neighbor('a:1', { mayCreate: false })), 'none');
});

test('[REPLICA-76] on one machine a free port has responded, if enough replicas run', () => {
  const result = { reason: 'ECONNREFUSED', isRejected: false, isVacant: true };
  const free = { ...neighbor('c:1'), result };
  assert.match(obstacle({}, free), /may exist at c:1/);
  assert.equal(obstacle({ expected: 1 }, free), 'none');
  assert.equal(obstacle({ expected: 2 }, free), '1 of the 2 expected replicas are running');
  assert.equal(obstacle({ expected: 2 }, free, neighbor('d:1')), 'none');
});

const CLOSED = { reason: 'ECONNREFUSED', isRejected: false, isVacant: true };

/** An address with these results, of which the last has just come. */
function polled(everyMs: number, ...results: NonNullable<Neighbor['result']>[]): Neighbor {
  const one = { ...neighbor('c:1'), result: undefined };
  for (const [i, result] of results.entries()) {
    one.askedAtMs = NOW_MS - (results.length - 1 - i) * everyMs;
    recordResult(one, result);
  }
  return one;
}

test('[REPLICA-125] a port that has been closed for long enough has no replica', () => {
  const patient = { vacantAfterMs: 10_000 };
  const closed = (count: number) => Array.from({ length: count }, () => CLOSED);
  assert.equal(obstacle(patient, polled(1_000, ...closed(11))), 'none');
  assert.match(obstacle(patient, polled(1_000, ...closed(10))), /closed for 10 s counts as no/);
  assert.match(obstacle({}, polled(1_000, ...closed(99))), /must list only replicas/);
  const empty = neighbor('c:1').result!;
  const node = { isLeader: false, voters: 0, lastTerm: 0, lastIndex: 0 };
  for (const response of [
    { ...empty, node },
    { ...empty, leader: 'd:1' },
  ]) {
    const wasOpen = polled(1_000, ...closed(20), response, ...closed(10));
    assert.match(obstacle(patient, wasOpen), /may exist at c:1/);
  }
  assert.match(obstacle(patient, polled(1_000, empty, empty, ...closed(10))), /may exist at c:1/);
  const crashesAtEachStart = polled(1_000, ...closed(6), empty, ...closed(6));
  assert.equal(obstacle(patient, crashesAtEachStart), 'none');
  assert.match(obstacle(patient, polled(6_000, ...closed(11))), /may exist at c:1/);
  const renamed = { ...CLOSED, isRejected: true, differsIn: 'clusterName' } as const;
  const rejects = polled(1_000, ...closed(20).map(() => renamed));
  assert.match(obstacle(patient, rejects), /cannot change clusterName: roll it back/);
});
