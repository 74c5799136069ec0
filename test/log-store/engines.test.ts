/** Duties that SQLite and LevelDB leave to the system, and that the adapters take over. */
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { open } from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import Database from 'better-sqlite3';
import { ClassicLevel } from 'classic-level';
import { NewFiles } from '../../adapters/level/new-files.ts';
import { lacksDescriptors } from '../../src/base/index.ts';
import {
  assertLog,
  assertRejects,
  chunksOf,
  entries,
  entry,
  snapshotMeta,
} from '../../src/log-store/conformance/rig.ts';
import { createLevel, createSqlite } from './stores.ts';
import { withRig } from './with-rig.ts';

/** A method that is called with its object by `Reflect.apply`. */
type Method = (this: unknown, ...all: unknown[]) => unknown;
type Synced = (error: Error | null) => void;

/** Calls back before the sync of each directory. */
function onDirectorySync(t: TestContext, notify: () => void): void {
  const { fsync } = fs;
  t.mock.method(fs, 'fsync', (file: number, done: Synced) => {
    if (fs.fstatSync(file).isDirectory()) notify();
    fsync(file, done);
  });
  syncBuiltinESMExports();
  t.after(() => {
    t.mock.restoreAll();
    syncBuiltinESMExports();
  });
}

test('[LOG-500] level: a new log file has its name on the disk in time', async (t) => {
  await withRig(createLevel, async (rig, directory) => {
    const path = join(directory, 'log');
    const logs = (): string[] => fs.readdirSync(path).filter((name) => name.endsWith('.log'));
    let synced: string[] = [];
    const seen = new Set<string>();
    onDirectorySync(t, () => {
      synced = logs();
    });
    const store = await rig.open(directory);
    for (let at = 1; at <= 40; at++) {
      await store.write({ entries: [entry(at, { data: new Uint8Array(1_000_000).fill(at) })] });
      const newest = logs().toSorted().at(-1)!;
      seen.add(newest);
      assert.ok(synced.includes(newest), `${newest} was not synced`);
    }
    assert.ok(seen.size > 1, 'LevelDB has begun a new log file');
  });
});

function modesIn(path: string): string[] {
  const all = fs.readdirSync(path, { recursive: true, encoding: 'utf8' });
  return ['.', ...all].map((name) => {
    const stats = fs.statSync(join(path, name));
    const wanted = stats.isDirectory() ? 0o700 : 0o600;
    return (stats.mode & 0o777) === wanted ? '' : `${name} ${(stats.mode & 0o777).toString(8)}`;
  });
}

test('[LOG-501] only the owner may read the files of a store, whatever the umask', async () => {
  for (const create of [createSqlite, createLevel]) {
    await withRig(create, async (rig, directory) => {
      const path = join(directory, 'made');
      fs.mkdirSync(path, { mode: 0o700 });
      fs.mkdirSync(join(path, 'log'), { mode: 0o755 });
      if (create === createSqlite) fs.rmdirSync(join(path, 'log'));
      const store = await rig.open(path);
      for (let at = 1; at <= 20; at++) {
        await store.write({ entries: [entry(at, { data: new Uint8Array(1_000_000) })] });
      }
      await store.saveSnapshot(snapshotMeta(3), chunksOf());
      await store.write({ entries: [entry(21)] });
      assert.deepEqual(modesIn(path).filter(Boolean), []);
    });
  }
});

test('[LOG-502] on macOS a sync reaches the disk behind the cache of the drive', async (t) => {
  await withRig(createSqlite, async (rig, directory) => {
    const asked: string[] = [];
    const pragma = Reflect.get(Database.prototype, 'pragma') as Method;
    t.mock.method(Database.prototype, 'pragma', function (this: Database.Database, text: string) {
      asked.push(text);
      return pragma.call(this, text, { simple: true });
    });
    await rig.open(directory);
    assert.ok(asked.includes('fullfsync = ON'));
    const { platform } = process;
    Object.defineProperty(process, 'platform', { value: 'darwin' });
    t.after(() => Object.defineProperty(process, 'platform', { value: platform }));
    let syncs = 0;
    onDirectorySync(t, () => syncs++);
    const files = new NewFiles(directory);
    for (let writes = 1; writes <= 5; writes++) {
      await files.settle();
      assert.equal(syncs, writes);
    }
    files.close();
  });
});

function reject(): never {
  throw Object.assign(new Error('EPERM: operation not permitted, fsync'), { code: 'EPERM' });
}

test('[LOG-503] a system that cannot sync directories, as Windows, has stores', async (t) => {
  const { fsync, fsyncSync } = fs;
  t.mock.method(fs, 'fsyncSync', (file: number) =>
    fs.fstatSync(file).isDirectory() ? reject() : fsyncSync(file),
  );
  t.mock.method(fs, 'fsync', (file: number, done: Synced) => {
    if (!fs.fstatSync(file).isDirectory()) return fsync(file, done);
    try {
      reject();
    } catch (error) {
      done(error as Error);
    }
  });
  const handle = await open('.');
  const handles = Object.getPrototypeOf(handle) as typeof handle;
  await handle.close();
  // As under Yarn's Plug'n'Play.
  t.mock.method(handles, 'sync', () => Promise.reject(new Error('Method not implemented.')));
  syncBuiltinESMExports();
  t.after(() => {
    t.mock.restoreAll();
    syncBuiltinESMExports();
  });
  for (const create of [createSqlite, createLevel]) {
    await withRig(create, async (rig, directory) => {
      const store = await rig.open(join(directory, 'new'));
      await store.storeEntries(entries(1, 5));
      await store.saveSnapshot(snapshotMeta(3), chunksOf());
      await store.close();
      await assertLog(await rig.open(join(directory, 'new')), entries(1, 5));
    });
  }
});

test('[LOG-504] words in a path do not turn a failed disk into a shortage', async (t) => {
  await withRig(createLevel, async (rig, directory) => {
    const store = await rig.open(directory);
    const path = '/data: no space left: too many open files/000005.log';
    const failure = new Error(`IO error: ${path}: Input/output error`);
    t.mock.method(ClassicLevel.prototype, 'batch', () => Promise.reject(failure));
    await assertRejects('disk-failed', store.storeEntries(entries(1, 5)));
    assert.equal(lacksDescriptors(failure), false);
    assert.equal(lacksDescriptors(new Error(`IO error: ${path}: Too many open files`)), true);
  });
});

test('[LOG-504] a full quota is reported as a full disk, for which a node waits', async (t) => {
  await withRig(createLevel, async (rig, directory) => {
    const store = await rig.open(directory);
    const text = 'IO error: 000005.log: Disk quota exceeded';
    t.mock.method(ClassicLevel.prototype, 'batch', () => Promise.reject(new Error(text)));
    await assertRejects('disk-full', store.storeEntries(entries(1, 5)));
  });
  await withRig(createSqlite, async (rig, directory) => {
    const store = await rig.open(directory);
    const probe = new Database(':memory:').prepare('BEGIN');
    const statements = Object.getPrototypeOf(probe) as typeof probe;
    const run = Reflect.get(statements, 'run') as Method;
    const full = t.mock.method(statements, 'run', function (this: typeof probe, ...all: [unknown]) {
      if (!this.source.startsWith('REPLACE')) return run.apply(this, all);
      throw new Database.SqliteError('disk I/O error', 'SQLITE_IOERR_WRITE');
    });
    t.mock.method(fs, 'writeSync', () => {
      throw Object.assign(new Error('EDQUOT: disk quota exceeded'), { code: 'EDQUOT' });
    });
    syncBuiltinESMExports();
    await assertRejects('disk-full', store.storeEntries(entries(1, 5)));
    full.mock.restore();
    t.mock.restoreAll();
    syncBuiltinESMExports();
  });
});
