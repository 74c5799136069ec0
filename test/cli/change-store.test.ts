/** The kind of store that a node gets when none is named, and its change to another kind. */
import assert from 'node:assert/strict';
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { existingStore, storeIn, type DurableKind } from '../../src/cli/store-choice.ts';
import type { NodeId, Term } from '../../src/raft/index.ts';
import {
  assertLog,
  bytesOf,
  chunksOf,
  entries,
  index,
  readAll,
  snapshotMeta,
} from '../../src/log-store/conformance/rig.ts';
import { freePorts } from '../support/ports.ts';
import { runCli, startCli, type RunningCli } from './run-cli.ts';

const directory = mkdtempSync(join(tmpdir(), 'holdfast-kinds-'));
after(() => rmSync(directory, { recursive: true, force: true }));

/** Hides better-sqlite3 from the processes that are started during `run`. */
async function withoutDriver<T>(run: () => Promise<T>): Promise<T> {
  const file = join(directory, 'no-driver.cjs');
  writeFileSync(
    file,
    `const loader = require('node:module');
    const find = loader._resolveFilename;
    loader._resolveFilename = (name, ...rest) => {
      if (name === 'better-sqlite3') throw new Error('not found');
      return find(name, ...rest);
    };`,
  );
  process.env['NODE_OPTIONS'] = `--require ${file}`;
  try {
    return await run();
  } finally {
    delete process.env['NODE_OPTIONS'];
  }
}

async function activeKind(data: string): Promise<unknown> {
  const flags = ['--id', 'a', '--listen', '127.0.0.1:7600', '--data', data];
  const { stdout } = await startCli(['config', ...flags, '-w', 'json']).result;
  const settings = JSON.parse(stdout) as { name: string; value: unknown }[];
  return settings.find(({ name }) => name === 'store')?.value;
}

test('[CLI-503] without --store a node keeps its kind, and new data need no driver', async () => {
  const absent = join(directory, 'absent');
  assert.equal(await activeKind(absent), 'sqlite');
  const data = join(directory, 'serves');
  await withoutDriver(async () => {
    assert.equal(await activeKind(absent), 'file');
    const [port] = await freePorts(1);
    const node = startCli(['serve', '--id', 'a', '--listen', `127.0.0.1:${port}`, '--data', data]);
    await node.printed(/a serves .* from file/);
    node.kill('SIGTERM');
    assert.equal((await node.result).code, 0);
  });
  assert.equal(await activeKind(data), 'file');
  mkdirSync(join(directory, 'other', 'level'), { recursive: true });
  assert.equal(await activeKind(join(directory, 'other')), 'level');
});

const VOTE = { term: 7 as Term, votedFor: 'b' as NodeId };

/** A store whose log begins before its snapshot. */
async function fill(kind: DurableKind, data: string): Promise<void> {
  const store = await storeIn(kind, data);
  await store.open({ newStoreId: 'the store' });
  await store.write({ metadata: VOTE, entries: entries(1, 20) });
  await store.saveSnapshot(snapshotMeta(12), chunksOf(bytesOf('the snapshot')));
  await store.write({ compactThrough: index(5) });
  await store.close();
}

async function assertMoved(kind: DurableKind, data: string): Promise<void> {
  const store = await storeIn(kind, data);
  const found = await store.open({ newStoreId: 'another' });
  assert.deepEqual([found.storeId, found.metadata], ['the store', VOTE]);
  await assertLog(store, entries(13, 20));
  const reader = (await store.openSnapshot())!;
  assert.deepEqual(reader.meta, snapshotMeta(12));
  assert.equal(Buffer.from(await readAll(reader)).toString(), 'the snapshot');
  await reader.close();
  await store.close();
}

test('[CLI-504] change-store moves everything to another kind, there and back', async () => {
  const data = join(directory, 'moved');
  mkdirSync(data);
  writeFileSync(join(data, 'notes.txt'), 'not ours');
  await fill('sqlite', data);
  for (const kind of ['file', 'level', 'sqlite'] as const) {
    const { code, stderr } = await runCli(['change-store', '--data', data, '--to', kind]);
    assert.equal(code, 0, stderr);
    await assertMoved(kind, data);
    assert.deepEqual(
      readdirSync(data).filter((name) => !name.startsWith('holdfast.db-')),
      [{ file: 'holdfast-log', level: 'level', sqlite: 'holdfast.db' }[kind], 'notes.txt'],
    );
  }
  const again = await runCli(['change-store', '--data', data, '--to', 'sqlite']);
  assert.equal(again.code, 1);
  assert.match(again.stderr, /holds a sqlite store already: nothing was changed/);
});

test('[CLI-504] a change that was interrupted between two stores is finished', async () => {
  const data = join(directory, 'interrupted');
  await fill('level', data);
  const before = join(directory, 'before');
  cpSync(data, before, { recursive: true });
  assert.equal((await runCli(['change-store', '--data', data, '--to', 'file'])).code, 0);
  cpSync(join(before, 'level'), join(data, 'level'), { recursive: true });
  await assert.rejects(existingStore('file', data), /change-store was interrupted/);
  const { code, stderr } = await runCli(['change-store', '--data', data, '--to', 'file']);
  assert.equal(code, 0, stderr);
  assert.equal(existsSync(join(data, 'level')), false);
  await assertMoved('file', data);

  // Interrupted later, while the former store was removed.
  cpSync(join(before, 'level'), join(data, 'former-store', 'level'), { recursive: true });
  const again = await runCli(['change-store', '--data', data, '--to', 'file']);
  assert.match(again.stderr, /holds a file store already/);
  assert.equal(existsSync(join(data, 'former-store')), false, 'it would take space for ever');

  // Two stores that differ cannot be the result of an interrupted `change-store`.
  await fill('sqlite', before.replace('before', 'else'));
  cpSync(join(directory, 'else'), data, { recursive: true });
  const more = await storeIn('sqlite', join(directory, 'else'));
  await more.open({ newStoreId: 'x' });
  await more.storeEntries(entries(21, 21));
  await more.close();
  cpSync(join(directory, 'else'), data, { recursive: true });
  const rejected = await runCli(['change-store', '--data', data, '--to', 'file']);
  assert.match(
    rejected.stderr,
    /a sqlite and a file store with different data: the target \(file\) is an older copy/,
  );
  assert.ok(existsSync(join(data, 'holdfast.db')) && existsSync(join(data, 'holdfast-log')));
});

/** Simulates a disk that stalls before the new store is moved into place, until `go` exists. */
function startHesitating(data: string, go: string): RunningCli {
  const file = join(directory, 'hesitates.cjs');
  writeFileSync(
    file,
    `const files = require('node:fs');
    const { renameSync } = files;
    files.renameSync = (from, to) => {
      const isLast = from.includes('changing-store') && !to.includes('changing-store');
      if (isLast && !files.existsSync('${go}')) process.stderr.write('the copy is complete\\n');
      const waits = new Int32Array(new SharedArrayBuffer(4));
      while (isLast && !files.existsSync('${go}')) Atomics.wait(waits, 0, 0, 10);
      renameSync(from, to);
    };
    require('node:module').syncBuiltinESMExports();`,
  );
  process.env['NODE_OPTIONS'] = `--require ${file}`;
  try {
    return startCli(['change-store', '--data', data, '--to', 'file']);
  } finally {
    delete process.env['NODE_OPTIONS'];
  }
}

test('[CLI-505] nothing else uses a data directory until its change is complete', async () => {
  const data = join(directory, 'contested');
  await fill('sqlite', data);
  const go = join(directory, 'go');
  const first = startHesitating(data, go);
  await first.printed(/the copy is complete/);
  const [port] = await freePorts(1);
  const others = [
    ['change-store', '--data', data, '--to', 'level'],
    ['recover', '--data', data],
    ['serve', '--id', 'a', '--listen', `127.0.0.1:${port}`, '--data', data],
  ];
  for (const other of others) {
    const { code, stderr } = await startCli(other).result;
    assert.equal(code, 1, stderr);
    assert.match(stderr, /data-in-use/, other[0]);
  }
  // An earlier release checks only the lock of the store itself.
  const old = await storeIn('sqlite', data);
  await assert.rejects(old.open({ newStoreId: 'x' }), { code: 'data-in-use' });
  writeFileSync(go, '');
  const { code, stderr } = await first.result;
  assert.equal(code, 0, stderr);
  await assertMoved('file', data);
  assert.deepEqual(readdirSync(data), ['holdfast-log']);
});
