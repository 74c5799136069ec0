/** Restores of etcd's own snapshots. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { test, type TestContext } from 'node:test';
import { gzipSync } from 'node:zlib';
import { MIB } from '../../src/base/index.ts';
import { codec, type Draft } from '../../src/gateways/etcd/api/index.ts';
import { records } from '../../src/gateways/etcd/snapshot/records.ts';
import { Holdfast, MemoryLogStore, restoreBackup, type RestoreOptions } from '../../src/index.ts';
import { SETTINGS } from '../embed/support/cluster.ts';
import { until } from '../support/until.ts';
import { database, PAGE_BYTES, sealed, type Entry } from './support/bolt.ts';
import { EtcdClient } from './support/client.ts';
import { bytes, text } from './support/node.ts';

const EVERYTHING = { key: Uint8Array.of(0), range_end: Uint8Array.of(0) };
const LARGE = 'x'.repeat(1_700_000);

function revision(main: number, mark = ''): Buffer {
  const key = Buffer.from(`${'\0'.repeat(8)}_${'\0'.repeat(8)}${mark}`);
  key.writeBigUInt64BE(BigInt(main));
  return key;
}

function put(at: number, key: string, value: string, more: Draft<'KeyValue'> = {}): Entry {
  const fields = { create_revision: at, mod_revision: at, version: 1, ...more };
  const stored = { key: bytes(key), value: bytes(value), ...fields };
  return [revision(at), codec.encode('KeyValue', stored)];
}

function lease(ID: bigint, TTL: number): Entry {
  return [String(ID), records.encode('Lease', { ID, TTL })];
}

function user(name: string, password: string, ...roles: readonly string[]): Entry {
  const fields = { name: bytes(name), password: bytes(password), roles: roles.map(bytes) };
  return [name, records.encode('User', fields)];
}

const SMALL = { key: [2, 3, 4, 5].map((at) => put(at, `k${at}`, 'v')), meta: [] };
const PERMISSIONS = [
  { permType: 0, key: bytes('k'), range_end: bytes('l') },
  { permType: 2, key: bytes('z'), range_end: bytes('a') },
];
const CLOSED = sealed(
  database({
    ...SMALL,
    lease: [lease(5n, 60)],
    auth: [['authEnabled', Uint8Array.of(1)]],
    authUsers: [
      user('ada', 'hash', 'reader', 'deleted'),
      user('bob', 'hash'),
      user('root', 'hash', 'root'),
      user('system:node', ''),
    ],
    authRoles: ['reader', 'root'].map((name) => {
      return [name, records.encode('Role', { name: bytes(name), keyPermission: PERMISSIONS })];
    }),
  }),
);

const invalid = (message: RegExp): object => ({ code: 'invalid-argument', message });

/** The first pieces are shorter than the signature of the file. */
function cut(all: Buffer): Buffer[] {
  return [all.subarray(0, 3), all.subarray(3, 18), all.subarray(18)];
}

function restore(
  file: Buffer | string,
  more: Partial<RestoreOptions> = {},
): ReturnType<typeof restoreBackup> {
  const source = typeof file === 'string' ? file : Readable.from(cut(file));
  const own = { id: 'a', peers: { a: '127.0.0.1:1' }, store: new MemoryLogStore() };
  return restoreBackup({ file: source, ...own, ...more });
}

async function start(t: TestContext, store: MemoryLogStore): Promise<EtcdClient> {
  const options = { id: 'a', listen: '127.0.0.1:0', store, settings: SETTINGS, etcd: true };
  const node = await Holdfast.start({ ...options, log: () => undefined });
  const etcd = new EtcdClient(node.address);
  t.after(async () => {
    etcd.close();
    await node.stop();
  });
  return etcd;
}

function written(t: TestContext, contents: Buffer): string {
  const directory = mkdtempSync(join(tmpdir(), 'holdfast-etcd-snapshot-'));
  t.after(() => rmSync(directory, { recursive: true }));
  writeFileSync(join(directory, 'etcd.db'), contents);
  return join(directory, 'etcd.db');
}

test('[BACKUP-700] keys keep their revisions, versions and leases, which expire', async (t) => {
  const key: Entry[] = [
    put(2, 'twice', 'old'),
    put(3, 'deleted', ''),
    put(4, 'twice', 'new', { create_revision: 2, version: 2 }),
    [revision(5, 't'), codec.encode('KeyValue', { key: bytes('deleted') })],
    put(6, 'large', LARGE),
    put(7, 'leased', '', { lease: -7n }),
    put(8, 'orphan', '', { lease: 99n }),
    put(9, 'brief', '', { lease: 1n }),
    [revision(10), ''],
  ];
  const meta: Entry[] = [
    ['finishedCompactRev', revision(12)],
    ['storageVersion', '3.6.0'],
  ];
  const file = sealed(database({ key, meta, lease: [lease(1n, 2), lease(-7n, 9e9)] }));
  const store = new MemoryLogStore();
  const restored = await restore(file, { store });
  assert.deepEqual([restored.keys, restored.leases, restored.endedSessions], [5, 2, 0]);
  assert.deepEqual(restored.etcd, {
    revision: 12,
    users: 0,
    accessClosed: false,
    lostPasswords: [],
    raisedLimits: { maxValueBytes: 2 * MIB },
  });
  for (const same of [written(t, file), written(t, gzipSync(file)), gzipSync(file)]) {
    assert.equal((await restore(same)).digest, restored.digest);
  }

  const etcd = await start(t, store);
  const { kvs, header } = await etcd.call('Range', { ...EVERYTHING, key: bytes('c') });
  assert.deepEqual(
    kvs.map((kv) => [text(kv.key), kv.create_revision, kv.mod_revision, kv.version, kv.lease]),
    [
      ['large', 6, 6, 1, 0n],
      ['leased', 7, 7, 1, -7n],
      ['orphan', 8, 8, 1, 0n],
      ['twice', 2, 4, 2, 0n],
    ],
  );
  assert.ok(text(kvs[0]!.value) === LARGE && text(kvs[3]!.value) === 'new');
  assert.match(String(header!.revision), /^\d{10,14}$/);
  await assert.rejects(etcd.call('Range', { ...EVERYTHING, revision: 12 }), /compacted/);
  // The limit of values was raised above what etcd has held.
  await etcd.call('Put', { key: bytes('large'), value: bytes(LARGE + 'x'.repeat(170_000)) });
  await etcd.call('LeaseRevoke', { ID: -7n });
  const left = async (): Promise<number> =>
    (await etcd.call('Range', { ...EVERYTHING, count_only: true })).count;
  await until('both leases have taken their keys', async () => (await left()) === 3);
});

test('[BACKUP-700] the restore and the node name the setting that large values need', async (t) => {
  const key = [put(2, 'k'.repeat(5_000), 'x'.repeat(7 * MIB))];
  const store = new MemoryLogStore();
  const { etcd } = await restore(sealed(database({ key, meta: [] })), { store });
  assert.deepEqual(etcd?.raisedLimits, { maxKeyBytes: 6_144, maxValueBytes: 8 * MIB });
  assert.equal(etcd.maxCommandBytes, 9 * MIB);
  const lines: string[] = [];
  const log = (_level: string, line: string): void => void lines.push(line);
  const options = { id: 'a', listen: '127.0.0.1:0', store, settings: SETTINGS };
  const node = await Holdfast.start({ ...options, log });
  t.after(() => node.stop());
  await until('the warning', () => lines.join().includes(`maxCommandBytes=${9 * MIB}`));
});

test('[BACKUP-703] a stream that goes on after a snapshot is not read to its end', async () => {
  const zeros = Array<Buffer>(40).fill(Buffer.alloc(MIB));
  const file = Readable.from([sealed(database(SMALL)), ...zeros]);
  await assert.rejects(restore('', { file }), { code: 'corrupt-data', message: /trailing data/ });
});

test('[BACKUP-701] access stays closed, and users have the passwords that are given', async (t) => {
  await assert.rejects(restore(CLOSED), invalid(/give at least the password of root/));
  await assert.rejects(restore(CLOSED, { passwords: { eve: 'x' } }), invalid(/no user 'eve'/));
  await assert.rejects(restore(CLOSED, { passwords: { root: '' } }), invalid(/must not be empty/));
  const [store, passwords] = [new MemoryLogStore(), { root: 'r', ada: 'a' }];
  const restored = await restore(CLOSED, { store, passwords });
  const expected = { revision: 5, users: 4, accessClosed: true, lostPasswords: ['bob'] };
  assert.deepEqual(restored.etcd, expected);
  assert.equal((await restore(CLOSED, { passwords })).digest, restored.digest);

  const etcd = await start(t, store);
  const key = bytes('k2');
  await assert.rejects(etcd.call('Range', { key }), /user name is empty/);
  const { token } = await etcd.call('Authenticate', { name: 'ada', password: 'a' });
  assert.equal((await etcd.call('Range', { key }, { token })).count, 1);
  await assert.rejects(etcd.call('Put', { key }, { token }), /permission denied/);
  const ofRoot = await etcd.call('Authenticate', { name: 'root', password: 'r' });
  for (const [login, ttl] of [
    [token, 0],
    [ofRoot.token, 60],
  ] as const) {
    const renewals = etcd.open('LeaseKeepAlive', { token: login });
    renewals.send({ ID: 5n });
    assert.equal((await renewals.next()).TTL, ttl);
  }
  const asBob = etcd.call('Authenticate', { name: 'bob', password: 'hash' });
  await assert.rejects(asBob, /authentication failed/);
});

test('[BACKUP-702] a damaged or cut snapshot is rejected with name and cause', async (t) => {
  const plain = database(SMALL);
  const changed = (at: number, value: number): Buffer => Buffer.from(plain).fill(value, at, at + 1);
  // Pages 2 and 3 are the leaves of the keys, and page 4 is their branch.
  const [leaf, branch] = [2 * PAGE_BYTES, 4 * PAGE_BYTES];
  const cases: readonly (readonly [contents: Buffer, cause: string, kind?: string])[] = [
    [plain.subarray(0, 40), 'it is truncated'],
    [plain.subarray(0, branch), 'it is truncated: it has 16384 bytes instead of 24608'],
    [sealed(plain).subarray(0, -1), 'it is truncated'],
    [plain, 'the SHA-256 at its end is missing', 'snapshot'],
    [sealed(plain).fill(9, leaf + 99, leaf + 100), 'the SHA-256 at its end does not match'],
    [sealed(changed(32, 3)), 'page 0: its checksum'],
    [sealed(changed(leaf, 7)), 'page 2: its header is wrong'],
    [sealed(changed(leaf + 8, 16)), 'page 2: it is neither'],
    [sealed(changed(leaf + 11, 9)), 'page 2: it claims 2307 entries'],
    [sealed(changed(leaf + 31, 1)), 'page 2: an entry goes beyond'],
    [sealed(changed(branch + 24, 4)), 'page 4: the pages do not form a tree'],
    [sealed(changed(branch + 24, 200)), 'page 200: the database has only 6 pages'],
    [sealed(database({ other: [] })), "it is a bbolt database without etcd's buckets", 'snapshot'],
    [sealed(database({ ...SMALL, key: SMALL.key.toReversed() })), 'its revisions are out of order'],
    [sealed(database({ ...SMALL, key: [put(2 ** 53, 'k', '')] })), 'is not a revision below 2^53'],
    [sealed(database({ ...SMALL, key: [put(2, 'k', '', { version: 0 })] })), 'lacks its version'],
  ];
  for (const [contents, cause, kind = 'damaged snapshot'] of cases) {
    const file = written(t, contents);
    await assert.rejects(restore(file), (error: Error & { code: string }) => {
      assert.equal(error.code, 'corrupt-data');
      assert.ok(error.message.startsWith(`'${file}': ${kind} of etcd: `), error.message);
      assert.ok(error.message.includes(cause), error.message);
      return true;
    });
    await assert.rejects(restore(contents), { code: 'corrupt-data' });
  }
});

test('[BACKUP-702] newer schemas, and keys that a cluster cannot hold, are rejected', async () => {
  const newer = sealed(database({ ...SMALL, meta: [['storageVersion', '3.7.0']] }));
  await assert.rejects(restore(newer), { code: 'wrong-version', message: /etcd 3\.7\.0/ });
  for (const key of ['\0A', 'k'.repeat(65_536)]) {
    const file = sealed(database({ ...SMALL, key: [put(2, key, '')] }));
    const message = /key .* cannot be imported: .*; change that in etcd/;
    await assert.rejects(restore(file), invalid(message));
  }
});
