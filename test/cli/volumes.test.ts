/** Stores and commands on a volume. It is mocked, since root ignores permissions. */
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { basename, dirname, join, sep } from 'node:path';
import { after, test } from 'node:test';
import { LevelLogStore } from '../../adapters/level/index.ts';
import { SqliteLogStore } from '../../adapters/sqlite/index.ts';
import { storeIn } from '../../src/cli/store-choice.ts';
import { FileLogStore, Holdfast, saveBackup, type LogStore } from '../../src/index.ts';
import { freePorts } from '../support/ports.ts';
import { runCli } from './run-cli.ts';

const STRAYS = ['$RECYCLE.BIN', '.DS_Store', '.Trashes', 'System Volume Information', 'lost+found'];
const home = fs.mkdtempSync(join(tmpdir(), 'holdfast-volumes-'));
let isMounted = true;
after(() => {
  isMounted = false;
  fs.rmSync(home, { recursive: true });
});

/** Every directory named `volume` is a bind mount. Its parent may be named `read-only`. */
const { accessSync, renameSync, rmdirSync } = fs;
const fail = (code: string): never => {
  throw Object.assign(new Error(code), { code });
};
const isInVolume = (path: fs.PathLike): boolean => String(path).includes(`${sep}volume${sep}`);
fs.rmdirSync = (path) =>
  isMounted && basename(String(path)) === 'volume' ? fail('EBUSY') : rmdirSync(path);
fs.renameSync = (from, to) =>
  isInVolume(from) === isInVolume(to) ? renameSync(from, to) : fail('EXDEV');
fs.accessSync = (path, mode) =>
  basename(String(path)) === 'read-only' ? fail('EROFS') : accessSync(path, mode);
syncBuiltinESMExports();

function newVolume(parent: 'read-only' | 'writable', hasStrays = true): string {
  const volume = join(fs.mkdtempSync(join(home, 'run-')), parent, 'volume');
  fs.mkdirSync(volume, { recursive: true });
  if (!hasStrays) return volume;
  for (const name of STRAYS.filter((one) => one !== '.DS_Store')) {
    fs.mkdirSync(join(volume, name), { mode: 0o700 });
  }
  fs.writeFileSync(join(volume, '.DS_Store'), 'view settings');
  return volume;
}

const STORES = {
  file: (path: string): LogStore => new FileLogStore({ path }),
  level: (path: string): LogStore => new LevelLogStore({ path }),
  sqlite: (path: string): LogStore => new SqliteLogStore({ path: join(path, 'holdfast.db') }),
};

async function cli(...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await runCli(args);
  assert.equal(code, 0, stderr);
  return stdout;
}

for (const kind of ['file', 'level', 'sqlite'] as const) {
  test(`[REPLICA-117] a ${kind} store is created and emptied on a volume`, async () => {
    for (const strays of [[], STRAYS]) {
      const volume = newVolume('read-only', strays.length > 0);
      for (const newStoreId of ['first', 'second']) {
        const store = STORES[kind](volume);
        assert.equal((await store.open({ newStoreId })).storeId, newStoreId);
        await store.close();
        await store.destroy();
        assert.deepEqual(fs.readdirSync(volume).toSorted(), strays);
      }
      if (strays.length === 0) continue;
      assert.equal(fs.statSync(join(volume, 'lost+found')).mode & 0o777, 0o700);
    }
  });

  test(`[REPLICA-118] restore and recover fill a ${kind} store on a volume`, async () => {
    const listen = `127.0.0.1:${(await freePorts(1))[0]}`;
    const start = async (data: string) => {
      const store = await storeIn(kind, data);
      return await Holdfast.start({ id: 'a', peers: { a: listen }, store, log: () => {} });
    };
    /** Reads the key, and returns the cluster's id. */
    const check = async (data: string): Promise<string> => {
      await using node = await start(data);
      assert.equal((await node.registry.get('k'))?.text(), 'v');
      return node.status().clusterId;
    };
    const backup = join(home, `${kind}.hfb`);
    {
      await using node = await start(newVolume('read-only'));
      await node.registry.put('k', 'v');
      await saveBackup(node.backup(), backup);
    }
    const parent = kind === 'level' ? 'writable' : 'read-only';
    const data = newVolume(parent);
    const flags = ['--id', 'a', '--peers', `a=${listen}`, '--data', data, '--store', kind];
    await cli('snapshot', 'restore', backup, ...flags);
    const old = await check(data);
    const kept = join(data, 'holdfast.before-recovery');
    assert.ok((await cli('recover', '--data', data, '--abandon', old)).includes(kept));
    const recovered = await check(data);
    assert.notEqual(recovered, old);
    assert.equal(await check(kept), old);
    const beside = parent === 'writable' ? ['volume', 'volume.rescued.hfb'] : ['volume'];
    assert.deepEqual(fs.readdirSync(dirname(data)).toSorted(), beside);
    assert.ok(STRAYS.every((name) => fs.existsSync(join(data, name))));
    const again = await runCli(['recover', '--data', data, '--abandon', recovered]);
    assert.match(again.stderr, /holdfast\.before-recovery exists already/);
  });
}

test('[REPLICA-118] no program opens a store that an interrupted recovery has moved', async () => {
  const volume = newVolume('read-only');
  const path = join(volume, 'holdfast-log');
  const store = new FileLogStore({ path });
  await store.open({ newStoreId: 'new' });
  await store.close();
  fs.mkdirSync(join(volume, 'holdfast.moved-out'));
  for (const one of [path, volume]) {
    assert.throws(
      () => new FileLogStore({ path: one }),
      /recover was interrupted: run the same recover command again/,
    );
  }
});
