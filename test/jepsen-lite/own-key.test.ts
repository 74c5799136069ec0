/** A key that only one client writes: each way in which it can differ from the written state. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { OwnKey } from '../../jepsen-lite/workloads/own-key.ts';
import type { RegistryRecord } from '../../src/index.ts';

const FIRST = {
  key: 'k',
  createRevision: 5,
  modRevision: 5,
  version: 1,
  session: undefined,
  untilClusterTime: undefined,
  clusterTime: 100,
};
type Changes = Partial<Omit<RegistryRecord, 'text' | 'value'>> & { readonly value?: string };

function record({ value = 'a', ...changes }: Changes = {}): RegistryRecord {
  return { ...FIRST, ...changes, text: () => value } as unknown as RegistryRecord;
}

/** A new key, with a TTL of 50 ms if it is `brief`. */
function made(brief = false): OwnKey {
  const key = new OwnKey('k');
  const expiresAt = brief ? 150 : undefined;
  key.wrote(record({ untilClusterTime: expiresAt }), {
    type: 'put',
    value: 'a',
    ttlMs: brief ? 50 : undefined,
  });
  return key;
}

const SECOND = { value: 'b', modRevision: 7, version: 2, clusterTime: 140 };

test('[CHECK-34] the value that the writer left is accepted, and so is the end of its TTL', () => {
  const key = made();
  key.read(record(), 1_000);
  key.wrote(record(SECOND), { type: 'put', value: 'b' });
  key.readBefore(record());
  key.removed(record(SECOND));
  key.read(undefined, 140);
  key.wrote(record({ createRevision: 9, modRevision: 9 }), { type: 'put', value: 'a' });
  const brief = made(true);
  brief.read(undefined, 100);
  const again = { createRevision: 8, modRevision: 8, clusterTime: 150 };
  brief.wrote(record(again), { type: 'put', value: 'a' });
});

const WRONG: readonly (readonly [what: string, message: RegExp, act: () => void])[] = [
  ['another value', /in a read it is/, () => made().read(record({ value: 'b' }), 100)],
  ['a write done twice', /"version":3/, () => write(made(), { version: 3 })],
  ['a key that begins anew', /"createRevision":7/, () => write(made(), { createRevision: 7 })],
  ['a TTL that stays', /"expiresAt":150/, () => write(made(true), { untilClusterTime: 150 })],
  ['a revision that goes back', /revision 4 follows 5/, () => write(made(), { modRevision: 4 })],
  ['a key that vanished', /though it was not removed/, () => made().read(undefined, 100)],
  [
    'a key that outlives its TTL',
    /was due before/,
    () => {
      made(true).read(record({ untilClusterTime: 150 }), 150);
    },
  ],
  [
    'one that went too early',
    /"version":1/,
    () => {
      write(made(true), { version: 1, createRevision: 7 });
    },
  ],
  [
    'a past that changed',
    /in the past/,
    () => {
      const key = made();
      write(key, {});
      key.readBefore(record({ value: 'b' }));
    },
  ],
  ['another that was deleted', /when it was deleted/, () => made().removed(record(SECOND))],
];

function write(key: OwnKey, changes: Changes): void {
  key.wrote(record({ ...SECOND, ...changes }), { type: 'put', value: 'b' });
}

for (const [what, message, act] of WRONG) {
  test(`[CHECK-34] its writer notices ${what}`, () => {
    assert.throws(act, message);
  });
}

test('[CHECK-34] an increment keeps TTL and session, and a session may take its key along', () => {
  const kept = { value: '3', session: 9, untilClusterTime: 600 };
  const counted = (changes: Changes): OwnKey => {
    const key = new OwnKey('k');
    key.wrote(record(kept), { type: 'put', value: '3', ttlMs: 500, ephemeral: true });
    key.wrote(record({ ...kept, ...SECOND, ...changes }), { type: 'increment', by: 4 });
    return key;
  };
  counted({ value: '7' }).read(undefined, 140);
  assert.throws(() => counted({ value: '7', untilClusterTime: undefined }), /after a write/);
  assert.throws(() => counted({ value: '7', session: undefined }), /after a write/);
  counted({
    value: '4',
    version: 1,
    createRevision: 7,
    session: undefined,
    untilClusterTime: undefined,
  });
});
