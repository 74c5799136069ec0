/** Which errors of SQLite reject a command, and which stop the node. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import Database from 'better-sqlite3';
import { comesFromDatabase } from '../../src/base/index.ts';
import { MemoryLogStore } from '../../src/index.ts';
import { add, ADD, Counter, countOn, folderFor, startNode } from './support/sqlite-counter.ts';

interface Connection {
  exec(sql: string): unknown;
  close(): unknown;
}
type Driver = new (path: string, options: { timeout: number }) => Connection;

const BUILT_IN = 'node:sqlite';
const builtIn = (await import(BUILT_IN).catch(() => undefined)) as
  | { DatabaseSync: Driver }
  | undefined;

const isRejection = (error: unknown): boolean => !comesFromDatabase(error);

function thrownBy(work: () => unknown): unknown {
  try {
    work();
  } catch (error) {
    return error;
  }
  return assert.fail('nothing was thrown');
}

for (const [name, Driver] of [
  ['better-sqlite3', Database],
  [BUILT_IN, builtIn?.DatabaseSync],
] as const) {
  const skip = Driver === undefined && 'this version of Node.js lacks it';
  test(`[OWN-34] only errors of ${name} that follow from the data reject`, { skip }, (t) => {
    const path = join(folderFor(t), 'state.db');
    const [db, other] = [new Driver!(path, { timeout: 0 }), new Driver!(path, { timeout: 0 })];
    const rejects = (sql: string): boolean => isRejection(thrownBy(() => db.exec(sql)));
    db.exec('CREATE TABLE rows (id INTEGER PRIMARY KEY, value); INSERT INTO rows VALUES (1, 1)');
    assert.equal(rejects('INSERT INTO rows VALUES (1, 1)'), true, 'constraint');
    assert.equal(rejects("INSERT INTO rows VALUES ('a', 1)"), true, 'mismatch');
    assert.equal(rejects("SELECT json('{')"), true, 'error');
    assert.equal(rejects('SELECT zeroblob(3e9)'), true, 'too big');
    other.exec('BEGIN IMMEDIATE');
    assert.equal(rejects('INSERT INTO rows VALUES (2, 1)'), false, 'busy');
    other.close();
    db.exec('PRAGMA max_page_count = 3');
    assert.equal(rejects('INSERT INTO rows VALUES (2, zeroblob(1e5))'), false, 'full');
    db.exec('PRAGMA query_only = true');
    assert.equal(rejects('INSERT INTO rows VALUES (2, 1)'), false, 'read-only');
    db.close();
    assert.equal(rejects('SELECT 1'), false, 'closed');
  });
}

test('[OWN-34] the extended codes of node:sqlite count as their primary ones', () => {
  const codes = { busySnapshot: 517, ioErrorWrite: 778, uniqueConstraint: 2067 };
  const errors = Object.values(codes).map((errcode) =>
    Object.assign(new Error('failed'), { code: 'ERR_SQLITE_ERROR', errcode }),
  );
  assert.deepEqual(errors.map(isRejection), [false, false, true]);
});

test('[OWN-34] a connection that iterates over a snapshot does not reject a command', () => {
  const { db } = new Counter();
  const rows = db.prepare('SELECT * FROM state').iterate();
  assert.equal(isRejection(thrownBy(() => db.exec('DELETE FROM state'))), false);
  rows.return!();
});

test('[OWN-34] a busy database stops the node, whose next start applies the command', async (t) => {
  const [path, store] = [join(folderFor(t), 'state.db'), new MemoryLogStore()];
  const [db, other] = [new Database(path, { timeout: 0 }), new Database(path)];
  const node = await startNode(t, { store, stateMachine: new Counter(db) });
  await add(node, 1);
  other.exec('BEGIN IMMEDIATE');
  await assert.rejects(node.propose(ADD), { outcome: 'unknown' });
  assert.match((await node.stopped)!.message, /database is locked/);
  other.close();
  assert.equal(await countOn(await startNode(t, { store, stateMachine: new Counter(db) })), 2);
  db.close();
});
