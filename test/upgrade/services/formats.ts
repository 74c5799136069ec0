/**
 * Has each of two builds read what the other writes, for the formats whose loss a running service
 * would mostly hide. For example, a leader that misses `isSealed` only saves a second later.
 */
import assert from 'node:assert/strict';
import { existsSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type * as Recoveries from '../../../src/base/recovery.ts';
import type * as Renewals from '../../../src/embed/backends/one-machine/renewal-notes.ts';
import type * as Offers from '../../../src/transport/offer-codec.ts';
import type { Offer, OfferResponse } from '../../../src/transport/offer.ts';
import type { Build } from '../builds.ts';
import type { EmbeddedUpgradeOptions } from '../embedded/run.ts';
import type { Finding } from '../findings.ts';
import { runSteps, type NamedStep } from '../named-steps.ts';

type Formats = typeof Offers & typeof Renewals & typeof Recoveries & Build;

/** A build has the notes at one of the two paths. */
const MODULES = [
  'transport/offer-codec.js',
  'embed/service/renewal-notes.js',
  'embed/backends/one-machine/renewal-notes.js',
  'base/recovery.js',
];
const REPLICA = { id: 'web-1', address: '127.0.0.1:7400' };

/** With `stop` and `closing`, these have every field that a replica sends. */
const OFFER: Offer = {
  ...REPLICA,
  clusterId: 'c',
  zone: 'west',
  uptimeMs: 2,
  readyMs: 1,
  state: 'leaving',
  isSealed: true,
  isFilled: true,
  hasStoreFailed: true,
  release: '0.8.0',
  newestLevel: 7,
  holdsLevel: true,
  machines: [['orders', 2]],
  listed: 'fixed',
  isLeader: true,
  budget: { heapBytes: 1, totalBytes: 2 },
  abandon: 'c',
};
const RESPONSE: OfferResponse = {
  ...REPLICA,
  hasCluster: true,
  clusterId: 'c',
  known: [{ address: REPLICA.address, silentMs: 1 }],
  placement: {
    members: [{ ...REPLICA, zone: 'west', role: 'voter', state: 'leaving' }],
    removedAt: 1,
    waitsFor: 'a successor',
    lacks: 'memory',
    lacksMemory: true,
    wantedVoters: 3,
    keepsVote: true,
  },
  startId: 's',
  listsSender: true,
  mayCreate: true,
  node: {
    isLeader: false,
    voters: 1,
    lastTerm: 2,
    lastIndex: 3,
    storeId: 's',
    electorates: [[{ ...REPLICA, storeId: 's' }]],
  },
  leader: REPLICA.address,
};

async function formatsOf(build: Build): Promise<Formats> {
  const paths = MODULES.map((path) => join(build.directory, 'dist/src', path));
  const urls = paths.filter((path) => existsSync(path)).map((path) => pathToFileURL(path));
  return Object.assign({}, build, ...(await Promise.all(urls.map(({ href }) => import(href)))));
}

function offers(writer: Formats, reader: Formats): void {
  for (const stop of ['draining', 'due'] as const) {
    const offer: Offer = { ...OFFER, stop };
    assert.deepEqual(reader.decodeOffer(writer.encodeOfferMessage(offer)), offer);
  }
  for (const closing of ['sealed', 'saved'] as const) {
    const response: OfferResponse = { ...RESPONSE, placement: { ...RESPONSE.placement!, closing } };
    assert.deepEqual(reader.decodeOfferResponse(writer.encodeOfferMessage(response)), response);
  }
}

function renewals(writer: Formats, reader: Formats, directory: string): void {
  const data = mkdtempSync(join(directory, 'data-'));
  mkdirSync(join(data, 'holdfast-holder'));
  assert.ok(writer.noteRenewal(data, [17, 42], 600_000));
  const leftMs = reader.notedRenewals(data);
  const minutes = [17, 42, 99].map((session) => Math.round(leftMs(session) / 60_000));
  assert.deepEqual(minutes, [10, 10, 0]);
}

function recoveries(writer: Formats, reader: Formats): void {
  const recovery = { date: 1_893_456_000_000, keptDate: 0, keptRevision: 2 ** 50 };
  const clusterId = `${'a'.repeat(32)}-${'0'.repeat(16)}-1.${'b'.repeat(12)}-c`;
  assert.deepEqual(reader.recoveryIn(writer.withRecovery(clusterId, recovery)), { recovery });
}

export async function exchangeFormats(
  { from, to, directory }: EmbeddedUpgradeOptions,
  report: (finding: Finding) => void,
): Promise<void> {
  const stepsOf = (writer: Formats, reader: Formats): NamedStep[] =>
    Object.entries({ offers, renewals, recoveries }).map(([what, exchange]) => [
      `${reader.name} reads the ${what} of ${writer.name}`,
      async () => exchange(writer, reader, directory),
    ]);
  try {
    const [older, newer] = await Promise.all([formatsOf(from), formatsOf(to)]);
    await runSteps([...stepsOf(older, newer), ...stepsOf(newer, older)], report);
  } finally {
    rmSync(directory, { recursive: true });
  }
}
