/** What a start does, for what it finds. `rejected-starts.test.ts` has real processes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ancestorsOfRestored, formatLineage, withBackup } from '../../src/base/index.ts';
import type { DirectoryView } from '../../src/stores/directory-view.ts';
import { admit, type Found, type Start } from '../../src/stores/start-rule.ts';

const FILES = { kind: 'file', path: '/data/holdfast-log' } as const;
const SQLITE = { kind: 'sqlite', path: '/data/shop.db', isEmpty: true } as const;
const NEW: DirectoryView = {
  data: '/data',
  record: {},
  inside: [],
  remembered: undefined,
  isMissing: false,
  isEmpty: true,
  hasServed: false,
  hadOtherStore: false,
  traces: undefined,
  hasCustomFiles: false,
};
const KILLED = { ...NEW, record: { kind: 'file' }, inside: [FILES] };
const LOST = { ...KILLED, hasServed: true };
const USED = { ...LOST, isEmpty: false };

const SHOP: Start = { service: 'shop' };
const LIVE: Start = { ...SHOP, stage: 'production' };
const TEST: Start = { ...SHOP, stage: 'test' };
const use = (more = {}) => ({ uses: [{ service: 'shop', place: '/data', file: '/f', ...more }] });
const at = (more: object) => ({ place: { path: '/data', ...more } });

const DIGEST = 'ab'.repeat(32);
const idOf = (hash: string, seed: string, ancestors: readonly string[]) =>
  `${hash.repeat(32)}-${seed.repeat(16)}-${formatLineage({ bootstrappedAt: 1, ancestors })}-00`;
const SOURCE = `${'1'.repeat(32)}-${'e'.repeat(16)}-00`;
const RESTORED = idOf('2', 'c', withBackup(ancestorsOfRestored(SOURCE), DIGEST));
const RESTORED_BY_0_8 = idOf('2', 'c', []).replace('c'.repeat(16), DIGEST.slice(0, 16));
const next = (id: string) => idOf('3', 'd', ancestorsOfRestored(id));
const DRILL: Start = { ...LIVE, restore: DIGEST };
const of = (...ids: string[]) => ({ clusters: ids.map((id, i) => ({ place: `place ${i}`, id })) });

/** A rejection is given by its text. */
const TABLE: Record<string, [Start, Found, string | RegExp]> = {
  'a first start': [LIVE, { folder: NEW }, 'begin'],
  'a first start after a kill': [LIVE, { folder: KILLED }, 'begin'],
  'a restart': [LIVE, { folder: USED, ...use() }, 'open'],
  'another name of a store': [{ ...LIVE, store: 'level' }, { folder: USED }, 'move'],

  'a new release folder': [LIVE, at({ isNewAndWanders: true }), /Set HOLDFAST_DATA.*full path/],
  'a new folder on a laptop': [SHOP, { ...at({ isNewAndWanders: true }), folder: NEW }, 'begin'],
  'a new release folder with backups': [
    { ...LIVE, hasBackups: true },
    { ...at({ isNewAndWanders: true }), folder: NEW },
    'begin',
  ],
  'a missing volume': [LIVE, at({ missingVolume: '/mnt' }), /\/mnt is missing or not mounted/],
  'no volume': [LIVE, at({ loss: 'they end' }), /^they end.*HOLDFAST_MAY_LOSE_DATA=true/],
  'no volume, with backups': [{ ...LIVE, hasBackups: true }, at({ loss: 'some' }), /MAY_LOSE/],
  'no volume, for a cache': [
    { ...LIVE, mayLoseData: true },
    { ...at({ loss: 'they end' }), folder: NEW },
    'begin',
  ],

  'a drill on an empty folder': [DRILL, { ...of(), folder: NEW }, 'begin'],
  'a drill on live data': [DRILL, of(SOURCE), /^place 0 .*remove `restore`/],
  'a drill on later live data': [DRILL, of(next(next(SOURCE))), /`restore`/],
  'a drill with live backups': [DRILL, of(RESTORED, SOURCE), /^place 1 .*HOLDFAST_BACKUPS/],
  "a drill with the service's first file": [
    DRILL,
    { ...of(RESTORED), beginsFrom: 's3://b' },
    /^s3:\/\/b has later data.*remove `restore`.*unset HOLDFAST_BACKUPS/,
  ],
  'a new replica of a restored service': [
    { ...DRILL, isReplica: true },
    { ...of(RESTORED), beginsFrom: 's3://b' },
    'open',
  ],
  'a new disk without `restore`': [LIVE, { ...of(RESTORED), beginsFrom: 's3://b' }, 'open'],
  'a restored service': [DRILL, of(RESTORED, next(next(RESTORED))), 'open'],
  'a service that 0.8.0 has restored': [DRILL, of(RESTORED_BY_0_8), 'open'],

  'a test on live data': [TEST, use({ isOfProduction: true }), /is a test.* used \/data/],
  'a test on live backups': [TEST, { liveBackups: 's3://b' }, /is a test.*s3:\/\/b/],
  'a test on its own data': [TEST, use(), 'open'],
  'a laptop on a copy of live data': [SHOP, use({ isOfProduction: true }), 'open'],
  'another service': [{ service: 'mail' }, use(), /data of the service shop.*delete \/f/],

  'a lost store': [
    LIVE,
    { folder: LOST },
    /holdfast-log is missing or empty.*empty the folder \/data/,
  ],
  'a lost store with backups': [{ ...LIVE, hasBackups: true }, { folder: LOST }, 'begin'],
  'a lost store of a replica': [{ ...LIVE, isReplica: true }, { folder: LOST }, 'begin'],
  'an empty instance': [{ store: SQLITE }, { folder: USED }, /data are in the file store/],
  'an empty instance of a replica': [{ store: SQLITE, isReplica: true }, { folder: USED }, /empty/],
  'a copied instance': [{ store: { ...SQLITE, isEmpty: false } }, { folder: USED }, 'open'],
  'memory on a folder with data': [{ store: 'memory' }, { folder: USED }, /--store file/],
  'a store beside the former': [{ store: SQLITE }, { beside: FILES }, /holdfast-log.*copyLogStore/],
  'the first store of a node': [{ store: SQLITE }, {}, 'begin'],

  'a holder without backups': [
    { ...LIVE, hasBackups: true },
    { holder: { pid: 7, hasBackups: false } },
    /process 7 holds the store without/,
  ],
  'forgotten backups': [LIVE, use({ hasBackups: true }), /Set HOLDFAST_BACKUPS again/],
  'backups that are turned off': [
    { ...LIVE, mayLoseData: true },
    use({ hasBackups: true }),
    'open',
  ],
  'a script without backups': [{ ...LIVE, isGuest: true }, use({ hasBackups: true }), 'open'],
};

for (const [name, [start, found, expected]] of Object.entries(TABLE)) {
  test(`[START-1] ${name}`, () => {
    if (typeof expected === 'string') return assert.equal(admit(start, found).type, expected);
    assert.throws(() => admit(start, found), { code: 'configuration-mismatch', message: expected });
  });
}
