/** Data of released versions is read. Data of later ones counts as neither damaged nor empty. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { after, test } from 'node:test';
import { crc32 } from 'node:zlib';
import { LevelLogStore } from '../../adapters/level/index.ts';
import { SqliteLogStore } from '../../adapters/sqlite/index.ts';
import { NEWEST_LEVEL } from '../../src/base/index.ts';
import {
  FileLogStore,
  Holdfast,
  HoldfastError,
  MemoryLogStore,
  type Entry,
  type LogIndex,
  type LogStore,
  type Term,
} from '../../src/index.ts';
import { encodeRecord, decodeRecord } from '../../src/log-store/index.ts';
import { notifyVersions } from '../../src/node/disk/restore.ts';
import { initialMembership, encodeMembership, decodeMembership } from '../../src/raft/index.ts';
import {
  decodeQueryResponse,
  encodeQuery,
  RegistryStateMachine,
} from '../../src/registry/index.ts';
import { versionOfLevel } from '../../src/registry/schema/codec/format.ts';
import { SETTINGS } from './support/cluster.ts';

interface Expected {
  readonly clusters: Readonly<
    Record<string, { state: { revision: number; records: { createRevision: number }[] } }>
  >;
}

const fixtures = resolve('test/compat/data');
const scratch = mkdtempSync(join(tmpdir(), 'holdfast-formats-'));
after(() => rmSync(scratch, { recursive: true, force: true }));

/** The registry as restored from this store: its snapshot, then its log. */
async function replayed(store: LogStore): Promise<RegistryStateMachine> {
  const registry = new RegistryStateMachine();
  const { snapshot, lastIndex, firstIndex } = await store.open({ newStoreId: 'unused' });
  if (snapshot !== undefined && snapshot.index > 0) {
    const reader = (await store.openSnapshot())!;
    const restorer = registry.restorer();
    for (let at = 0; at < reader.size;) {
      const chunk = await reader.read(at, 100_000);
      restorer.push(chunk);
      at += chunk.length;
    }
    restorer.finish();
    await reader.close();
  }
  if (snapshot !== undefined) notifyVersions(registry, snapshot);
  const from = Math.max(firstIndex, (snapshot?.index ?? 0) + 1) as LogIndex;
  for (const { type, data, ...at } of await store.slice(from, lastIndex, 1e9)) {
    if (type === 'command') registry.apply(data, at);
    if (type !== 'membership') continue;
    notifyVersions(registry, { ...at, membership: decodeMembership(data) });
  }
  await store.close();
  return registry;
}

for (const release of readdirSync(fixtures).filter((name) => /^\d/.test(name))) {
  test(`[LEVEL-2] data written by release ${release} can be read`, async () => {
    const from = join(fixtures, release);
    const { clusters }: Expected = JSON.parse(readFileSync(join(from, 'expected.json'), 'utf8'));
    const directory = mkdtempSync(join(scratch, 'data-'));
    execFileSync('tar', ['-xzf', join(from, 'data.tar.gz'), '-C', directory]);
    const stores = {
      'one-sqlite': new SqliteLogStore({ path: join(directory, 'one-sqlite/a.db') }),
      'one-level': new LevelLogStore({ path: join(directory, 'one-level/a') }),
      'only-log': new SqliteLogStore({ path: join(directory, 'only-log/a.db') }),
      'one-file': new FileLogStore({ path: join(directory, 'one-file/a') }),
    };
    for (const [name, store] of Object.entries(stores)) {
      // Release 0.1.0 had no stores of files.
      if (!(name in clusters)) continue;
      const { revision, records } = clusters[name]!.state;
      const registry = await replayed(store);
      assert.equal(registry.view.revision, revision, name);
      const range = { start: '\x01', end: undefined, limit: 0, keysOnly: true } as const;
      const query = encodeQuery({ type: 'range', ...range, revision: 0 as never });
      const response = decodeQueryResponse(registry.query(query));
      assert.ok(response.type === 'range');
      const created = response.views.map(({ record }) => record!.createRevision);
      assert.deepEqual(
        created,
        records.map(({ createRevision }) => createRevision),
        name,
      );
    }
  });
}

function isNewer(error: unknown): boolean {
  assert.ok(error instanceof HoldfastError, String(error));
  assert.equal(error.code, 'wrong-version', error.message);
  assert.match(
    error.message,
    /written by a newer release .*start this node with .*Nothing was chan/,
  );
  return true;
}

test('[LEVEL-1] a store of a later layout is rejected and left unchanged', async () => {
  const path = join(scratch, 'later.db');
  const sqlite = new SqliteLogStore({ path });
  await sqlite.open({ newStoreId: 'x' });
  await sqlite.close();
  const header = readFileSync(path);
  header.writeUInt32BE(9, 60);
  writeFileSync(path, header);
  await assert.rejects(sqlite.open({ newStoreId: 'x' }), isNewer);
  assert.ok(readFileSync(path).equals(header));
  const directory = join(scratch, 'later');
  const level = new LevelLogStore({ path: directory });
  await level.open({ newStoreId: 'x' });
  await level.close();
  const marker = join(directory, 'HOLDFAST');
  writeFileSync(marker, readFileSync(marker, 'utf8').replace('layout 3', 'layout 12'));
  await assert.rejects(level.open({ newStoreId: 'x' }), isNewer);
});

test('[LEVEL-1] records of a later release are not reported as damage', () => {
  const entry = { index: 1 as LogIndex, term: 1 as Term, time: 0, type: 'command' } as const;
  const record = encodeRecord({ ...entry, data: Uint8Array.of(1), recorded: undefined }).slice();
  for (const [at, value] of [
    [8, 2],
    [9, 7],
  ] as const) {
    const later = record.slice();
    later[at] = value;
    assert.throws(() => decodeRecord(later), /fails its checksum/);
    new DataView(later.buffer).setUint32(0, crc32(later.subarray(4)), true);
    assert.throws(() => decodeRecord(later), /release \S+ knows only up to/);
  }
  const membership = { ...initialMembership('c', {}), level: 2 };
  assert.deepEqual(decodeMembership(encodeMembership(membership)), membership);
  const bytes = encodeMembership(membership).slice();
  assert.deepEqual([...bytes.subarray(0, 2)], [3, 2], 'version and level come first');
  bytes[1] = 70;
  assert.throws(() => decodeMembership(bytes), /its cluster has level 70, but release/);
});

async function startedOn(store: LogStore): Promise<void> {
  const options = { id: 'a', listen: '127.0.0.1:0', clusterName: 'formats', settings: SETTINGS };
  const node = await Holdfast.start({ ...options, store });
  await node.registry.put('k', 'v', { timeout: '10s' });
  await node.stop();
}

test('[LEVEL-1] a log with entries of a later release is rejected and left unchanged', async () => {
  const store = new MemoryLogStore();
  await startedOn(store);
  const last = (await entriesOf(store)).at(-1)!;
  const index = (last.index + 1) as LogIndex;
  const membership = encodeMembership({ ...initialMembership('c', {}), level: 2 }).slice();
  membership[1] = 70;
  const raised = { ...last, index, type: 'membership', data: membership } as const;
  await store.open({ newStoreId: 'unused' });
  await store.write({ entries: [{ ...raised, recorded: undefined }] });
  await store.close();
  const before = await entriesOf(store);
  await assert.rejects(startedOn(store), isNewer);
  assert.deepEqual(await entriesOf(store), before);
});

test('[LEVEL-1] a node stops when it has to apply a command of a later release', async () => {
  const store = new MemoryLogStore();
  await startedOn(store);
  const last = (await entriesOf(store)).findLast(({ type }) => type === 'command')!;
  const index = ((await entriesOf(store)).at(-1)!.index + 1) as LogIndex;
  const data = last.data.slice();
  data[0] = versionOfLevel(NEWEST_LEVEL + 1);
  await store.open({ newStoreId: 'unused' });
  await store.write({ entries: [{ ...last, index, data, recorded: undefined }] });
  await store.close();
  const options = { id: 'a', listen: '127.0.0.1:0', clusterName: 'formats', settings: SETTINGS };
  const node = await Holdfast.start({ ...options, store });
  isNewer(await node.stopped);
});

async function entriesOf(store: LogStore): Promise<readonly Entry[]> {
  const { firstIndex, lastIndex } = await store.open({ newStoreId: 'unused' });
  const entries = await store.slice(firstIndex, lastIndex, 1e9);
  await store.close();
  return entries;
}
