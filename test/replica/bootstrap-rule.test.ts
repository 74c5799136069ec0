/** What keeps a replica without a cluster from bootstrapping one. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  doubtIn,
  existingCluster,
  isOnlyInitiator,
  slackMsOf,
  waitWithoutCluster,
  type BootstrapView,
} from '../../src/replica/bootstrap-rule.ts';
import type { Neighbor } from '../../src/replica/neighbors.ts';
import { waitsFor } from '../../src/replica/readiness.ts';
import type { OfferResponse } from '../../src/transport/index.ts';

const NOW_MS = 100_000;
const OWN = { id: 'own', address: 'b:1', clusterName: 'shop', discover: 'dns:shop:1' };

function neighbor(address: string, more: Partial<OfferResponse> = {}): Neighbor {
  const result = { id: address, address, hasCluster: false, clusterId: '', known: [], ...more };
  const times = { heardAtMs: NOW_MS, resultAtMs: NOW_MS, askedAtMs: NOW_MS };
  return { address, result, isAsked: false, ...times };
}

const OTHER = neighbor('c:1');
const CLOSED = { ...OTHER, result: { reason: 'ECONNREFUSED', isRejected: false, isVacant: true } };
const SILENT = { ...OTHER, result: { reason: 'timeout', isRejected: false } };

const aged = (ms: number) => ({ ...OTHER, resultAtMs: NOW_MS - ms });

function viewOf(more: Partial<BootstrapView>, neighbors: Neighbor[]): BootstrapView {
  return { ...OWN, discovered: ['b:1'], neighbors, nowMs: NOW_MS, ...more };
}

function doubt(more: Partial<BootstrapView>, ...neighbors: Neighbor[]): string | undefined {
  return doubtIn(viewOf(more, neighbors))?.type;
}

function message(more: Partial<BootstrapView>, ...neighbors: Neighbor[]): string {
  const view = viewOf(more, neighbors);
  return waitsFor(existingCluster(view) ?? waitWithoutCluster(view), OWN);
}

test('[REPLICA-1] discovery must list the replica, under any of its names', () => {
  assert.equal(doubt({}, OTHER), undefined);
  assert.equal(doubt({ discovered: [] }), 'unlisted');
  assert.equal(doubt({ discovered: ['c:1'] }, OTHER), 'unlisted');
  assert.equal(message({ discovered: { reason: 'ENOTFOUND' } }), 'discovery fails: ENOTFOUND');
  const alias = neighbor('a-name:1', { id: 'own', address: 'b:1' });
  assert.equal(doubt({ discovered: ['a-name:1'] }, alias), undefined);
});

test('[REPLICA-1] every known address must have responded, and lately', () => {
  assert.match(message({}, { ...OTHER, result: undefined }), /may exist at c:1, which/);
  assert.match(message({}, SILENT), /may exist at c:1 \(timeout\)/);
  assert.deepEqual([doubt({}, aged(2_500)), doubt({}, aged(2_501))], [undefined, 'silent']);
});

test('[DIAL-7] a long election timeout lets a bootstrap accept older responses', () => {
  assert.deepEqual([400, 2_000, 60_000].map(slackMsOf), [0, 1_500, 4_000]);
  assert.equal(doubt({ slackMs: 4_000 }, aged(6_500)), undefined);
  assert.equal(doubt({ slackMs: 4_000 }, aged(6_501)), 'silent');
});

test('[REPLICA-5] a survivor prevents a new cluster, and the first three are named', () => {
  const survivors = ['g:1', 'c:1', 'e:1', 'd:1'].map((one) => neighbor(one, { hasCluster: true }));
  assert.match(message({}, ...survivors), /^a cluster exists at c:1, d:1, e:1 and 1 more, but/);
});

test('[REPLICA-76] on one machine a free port has responded', () => {
  assert.deepEqual([doubt({}, CLOSED), doubt({ isLocal: true }, CLOSED)], ['silent', undefined]);
});

test('[DURABLE-6] a replica that finds no cluster advises an `init` that reaches it', () => {
  const command = /run `holdfast init --discover dns:shop:1 --cluster shop`\. If a cluster existed/;
  assert.match(message({}, OTHER), command);
  assert.match(message({}, CLOSED), command);
  assert.match(message({}, CLOSED), /no replica listens at c:1/);
  const unlisted = /does not list b:1.*`holdfast init --endpoints b:1 --cluster shop`/;
  assert.match(message({ discovered: [] }), unlisted);
});

test('[REPLICA-126] a replica with another name is not advised to run `init`', () => {
  const result = { ...CLOSED.result, isRejected: true, differsIn: 'clusterName' } as const;
  assert.match(message({}, { ...OTHER, result }), /cannot change clusterName: roll it back/);
});

const isOnly = (...all: Neighbor[]) => isOnlyInitiator(viewOf({}, all), NOW_MS - 10);

test('[DURABLE-2] an initiator has asked all others since its permission, and met no rival', () => {
  assert.ok(isOnly() && isOnly(OTHER, CLOSED) && isOnly(aged(10)));
  assert.ok(!isOnly(OTHER, aged(11)));
  assert.ok(!isOnly({ ...OTHER, result: undefined }));
  assert.ok(!isOnly(OTHER, neighbor('d:1', { mayCreate: true })));
  assert.ok(isOnly(neighbor('a-name:1', { id: 'own', mayCreate: true })));
});
