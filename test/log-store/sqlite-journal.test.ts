/** SQLite's write-ahead log once it was begun anew, over the frames of the round before. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { copyFileSync, mkdirSync, mkdtempSync, readdirSync, readFileSync } from 'node:fs';
import { rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { Worker } from 'node:worker_threads';
import Database from 'better-sqlite3';
import { SqliteMedium } from '../../adapters/sqlite/sqlite-medium.ts';
import { BackedLogStore, BlockBackend } from '../../src/log-store/index.ts';
import type { LogStore } from '../../src/log-store/index.ts';
import { assertLog, assertRejects, entries, entry } from '../../src/log-store/conformance/rig.ts';
import type { Rig } from '../../src/log-store/conformance/rig.ts';
import { withRig } from './with-rig.ts';

const HEADER_BYTES = 32;
const FRAME_BYTES = 24 + 8192;

function create(directory: string): BackedLogStore {
  const path = join(directory, 'log.db');
  const medium = new SqliteMedium({
    Database,
    path,
    synchronous: 'full',
    checkpointBytes: 200_000,
  });
  return new BackedLogStore(new BlockBackend(medium));
}

function journalOf(directory: string): Buffer {
  return readFileSync(join(directory, 'log.db-wal'));
}

/** What a power cut leaves of `directory` if the journal on disk is `journal`. */
function imageWith(directory: string, journal: Buffer, image: string): string {
  mkdirSync(image);
  copyFileSync(join(directory, 'log.db'), join(image, 'log.db'));
  writeFileSync(join(image, 'log.db-wal'), journal);
  return image;
}

function offsetsOfDifference(one: Buffer, other: Buffer): number[] {
  const offsets: number[] = [];
  for (let at = HEADER_BYTES; at < other.length; at += FRAME_BYTES) {
    const end = at + FRAME_BYTES;
    if (!one.subarray(at, end).equals(other.subarray(at, end))) offsets.push(at);
  }
  return offsets;
}

/** Writes one entry of several frames; returns the journal without each of these in turn. */
async function tornWrites(store: LogStore, directory: string, at: number): Promise<Buffer[]> {
  const before = journalOf(directory);
  await store.write({ entries: [entry(at, { data: new Uint8Array(30_000).fill(at) })] });
  const after = journalOf(directory);
  const frames = offsetsOfDifference(before, after);
  assert.ok(frames.length > 3);
  return frames.map((frame) => {
    const torn = Buffer.from(after);
    torn.fill(0, frame, frame + FRAME_BYTES);
    if (frame < before.length) before.copy(torn, frame, frame, frame + FRAME_BYTES);
    return torn;
  });
}

/** Appends small entries until the journal is begun anew; returns the last one's index. */
async function fillRound(store: LogStore, directory: string): Promise<number> {
  const salts = (): string => journalOf(directory).toString('hex', 16, 24);
  await store.write({ entries: [entry(1)] });
  const round = salts();
  let last = 1;
  while (salts() === round) await store.write({ entries: [entry(++last)] });
  return last;
}

async function withStore(
  run: (rig: Rig, store: LogStore, directory: string) => Promise<void>,
): Promise<void> {
  await withRig(create, async (rig, directory) => {
    await run(rig, await rig.open(directory), directory);
  });
}

test('[LOG-23] sqlite: a torn write over older frames is dropped, also a second time', async () => {
  await withStore(async (rig, store, directory) => {
    const last = (await fillRound(store, directory)) + 1;
    await store.write({ entries: [entry(last)] });
    const expected = entries(1, last);
    for (const [number, torn] of (await tornWrites(store, directory, last + 1)).entries()) {
      const image = imageWith(directory, torn, join(directory, `${number}`));
      const again = await rig.open(image);
      await assertLog(again, expected);
      // Whole writes now lie over the beginning of the torn one, and then another is torn.
      const more = last + 1 + number;
      for (let at = last + 1; at <= more; at++) await again.write({ entries: [entry(at)] });
      const tornAgain = await tornWrites(again, image, more + 1);
      for (const [other, journal] of tornAgain.entries()) {
        const second = await rig.open(imageWith(image, journal, join(image, `${other}`)));
        await assertLog(second, entries(1, more));
        await second.close();
      }
      await again.close();
    }
  });
});

test('[LOG-23] sqlite: a frame with a damaged salt is reported as damage', async () => {
  await withStore(async (rig, store, directory) => {
    const last = (await fillRound(store, directory)) + 1;
    const before = journalOf(directory);
    await store.write({ entries: [entry(last)] });
    const journal = journalOf(directory);
    await store.write({ entries: [entry(last + 1)] });
    const commit = offsetsOfDifference(before, journal).at(-1)!;
    for (const salt of [8, 12]) {
      const damaged = journalOf(directory);
      damaged[commit + salt]! ^= 1;
      const image = imageWith(directory, damaged, join(directory, `${salt}`));
      await assertRejects('corrupt-data', rig.open(image));
    }
  });
});

test('[LOG-23] sqlite: a disk that stays full after a checkpoint damages nothing', async (t) => {
  const directory = mkdtempSync(join(tmpdir(), 'holdfast-sqlite-'));
  t.after(() => rmSync(directory, { recursive: true }));
  const medium = () =>
    new SqliteMedium({ Database, path: join(directory, 'log.db'), synchronous: 'full' });
  const memory = new Database(':memory:');
  const statements = Object.getPrototypeOf(memory.prepare('SELECT 1'));
  memory.close();
  const { run } = statements;
  const full = t.mock.method(statements, 'run', function (this: unknown, ...values: unknown[]) {
    if (String(values[1]) === 'moved') throw new Database.SqliteError('full', 'SQLITE_FULL');
    return run.apply(this, values);
  });
  const exec = Reflect.get(Database.prototype, 'exec');
  const inScript = t.mock.method(Database.prototype, 'exec', function (this: never, sql: string) {
    const at = sql.indexOf('wal_checkpoint');
    if (at < 0) return exec.call(this, sql);
    exec.call(this, sql.slice(0, sql.indexOf(';', at)));
    throw new Database.SqliteError('full', 'SQLITE_FULL');
  });
  const [first, second, third] = [medium(), medium(), medium()];
  const bytes = Buffer.from('acknowledged');
  await first.open(bytes);
  await first.commit({ records: [], removed: [], added: [{ first: 1, last: 1, bytes }] });
  await first.close();
  await assert.rejects(second.open(bytes), { code: 'disk-full' });
  await second.close();
  full.mock.restore();
  inScript.mock.restore();
  await third.open(bytes);
  assert.deepEqual(third.readBlock(1), bytes);
  await third.close();
  assert.deepEqual(readdirSync(directory), ['log.db']);
});

/** Its checkpoint stops before the mark `moved`. Then it ends `when` given, without a close. */
const FAILING = `(async () => {
  const { path, driver, adapter, when } = require('node:worker_threads').workerData;
  const { default: Database } = await import(driver);
  const { SqliteMedium } = await import(adapter);
  const { exec } = Database.prototype;
  Database.prototype.exec = function (sql) {
    const at = sql.indexOf('PRAGMA wal_checkpoint');
    if (at < 0) return exec.call(this, sql);
    exec.call(this, sql.slice(0, at));
    if (when === 'in the checkpoint') process.exit();
    throw new Database.SqliteError('full', 'SQLITE_FULL');
  };
  if (when === 'in the next start') Database.prototype.prepare = () => process.exit();
  const medium = new SqliteMedium({ Database, path, synchronous: 'full' });
  const bytes = Buffer.from('acknowledged');
  await medium.open(bytes);
  await medium.commit({ records: [], removed: [], added: [{ first: 1, last: 1, bytes }] });
  process.exit();
})()`;

for (const ends of [
  ['in the checkpoint'],
  ['after the checkpoint'],
  ['after the checkpoint', 'in the next start'],
]) {
  test(`[LOG-23] sqlite: a checkpoint fails, and a Worker ends ${ends.at(-1)}`, async (t) => {
    const directory = mkdtempSync(join(tmpdir(), 'holdfast-sqlite-'));
    t.after(() => rmSync(directory, { recursive: true }));
    const path = join(directory, 'log.db');
    const driver = import.meta.resolve('better-sqlite3');
    const adapter = import.meta.resolve('../../adapters/sqlite/sqlite-medium.js');
    for (const when of ends) {
      const workerData = { path, driver, adapter, when };
      await once(new Worker(FAILING, { eval: true, workerData }), 'exit');
    }
    const medium = new SqliteMedium({ Database, path, synchronous: 'full' });
    const bytes = Buffer.from('acknowledged');
    await medium.open(bytes);
    assert.deepEqual(medium.readBlock(1), bytes);
    await medium.commit({ records: [], removed: [], added: [{ first: 2, last: 2, bytes }] });
    await medium.close();
    assert.deepEqual(readdirSync(directory), ['log.db']);
  });
}

/** Without syncs, this Worker spends most of its time in checkpoints. */
const CHECKPOINTING = `(async () => {
  const { parentPort, workerData: { path, driver, adapter } } = require('node:worker_threads');
  const { default: Database } = await import(driver);
  const { SqliteMedium } = await import(adapter);
  const medium = new SqliteMedium({ Database, path, synchronous: 'off', checkpointBytes: 1 });
  const bytes = Buffer.from('acknowledged');
  await medium.open(bytes);
  for (let first = 1; ; first++) {
    await medium.commit({ records: [], removed: [], added: [{ first, last: first, bytes }] });
    if (first === 1) parentPort.postMessage('written');
  }
})()`;

test('[LOG-23] sqlite: a Worker that is terminated in a checkpoint damages nothing', async (t) => {
  const directory = mkdtempSync(join(tmpdir(), 'holdfast-sqlite-'));
  t.after(() => rmSync(directory, { recursive: true }));
  const driver = import.meta.resolve('better-sqlite3');
  const adapter = import.meta.resolve('../../adapters/sqlite/sqlite-medium.js');
  for (let round = 0; round < 8; round++) {
    const path = join(directory, `${round}.db`);
    const worker = new Worker(CHECKPOINTING, { eval: true, workerData: { path, driver, adapter } });
    await once(worker, 'message');
    await sleep(round);
    await worker.terminate();
    const medium = new SqliteMedium({ Database, path, synchronous: 'off' });
    const bytes = Buffer.from('acknowledged');
    await medium.open(bytes);
    assert.deepEqual(medium.readBlock(1), bytes);
    await medium.close();
  }
});
