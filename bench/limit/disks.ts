/** The disks of the bare pipeline, with as few calls as each driver allows. */
import { fdatasyncSync, mkdirSync, openSync, writevSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import type Sqlite from 'better-sqlite3';
import type * as Level from 'classic-level';
import { unreachable } from '../../src/base/index.ts';
import type { DiskKind } from './limit-spec.ts';

const loadDriver = createRequire(import.meta.url);

/** Calls `done` when all entries are durable; one write at a time. */
export type Disk = (entries: readonly Uint8Array[], done: () => void) => void;

/** One system call can write at most this many buffers. */
const MAX_VECTOR = 1024;
const SAME_CHECKPOINTS = 1000;

export function openDisk(kind: DiskKind, directory: string): Disk {
  mkdirSync(directory, { recursive: true });
  switch (kind) {
    case 'none':
      return (_, done) => done();
    case 'file':
      return plainFile(join(directory, 'log'));
    case 'sqlite':
      return rowPerEntry(join(directory, 'log.db'));
    case 'level':
      return recordPerEntry(join(directory, 'log'));
    case 'level-blocks':
      return blockPerBatch(join(directory, 'log'));
    default:
      return unreachable(kind);
  }
}

function plainFile(path: string): Disk {
  const file = openSync(path, 'w');
  return (entries, done) => {
    for (let at = 0; at < entries.length; at += MAX_VECTOR) {
      writevSync(file, entries.slice(at, at + MAX_VECTOR));
    }
    fdatasyncSync(file);
    done();
  };
}

/** Uses the journal and checkpoints of `SqliteLogStore`; SQLite itself does all syncs. */
function rowPerEntry(path: string): Disk {
  const Database: typeof Sqlite = loadDriver('better-sqlite3');
  const db = new Database(path);
  db.pragma('locking_mode = EXCLUSIVE');
  db.pragma('journal_mode = WAL');
  db.pragma('synchronous = FULL');
  db.pragma(`wal_autocheckpoint = ${SAME_CHECKPOINTS}`);
  db.exec('CREATE TABLE entry (position INTEGER PRIMARY KEY, bytes BLOB NOT NULL)');
  const begin = db.prepare('BEGIN IMMEDIATE');
  const insert = db.prepare('INSERT INTO entry VALUES (?, ?)');
  const commit = db.prepare('COMMIT');
  let position = 0;
  return (entries, done) => {
    begin.run();
    for (const entry of entries) insert.run(++position, entry);
    commit.run();
    done();
  };
}

/** An error ends the process. */
async function reportWhenDone(written: Promise<void>, done: () => void): Promise<void> {
  await written;
  done();
}

function openLevel(path: string): Level.ClassicLevel<string, Uint8Array> {
  const { ClassicLevel }: typeof Level = loadDriver('classic-level');
  return new ClassicLevel(path, { valueEncoding: 'view' });
}

function recordPerEntry(path: string): Disk {
  const db = openLevel(path);
  let position = 0;
  return (entries, done) => {
    const batch = db.batch();
    for (const entry of entries) batch.put(String(++position).padStart(16, '0'), entry);
    void reportWhenDone(batch.write({ sync: true }), done);
  };
}

function blockPerBatch(path: string): Disk {
  const db = openLevel(path);
  let position = 0;
  return (entries, done) => {
    const key = String(++position).padStart(16, '0');
    void reportWhenDone(db.put(key, Buffer.concat(entries), { sync: true }), done);
  };
}
