/** The conformance suite finds realistic bugs in a driver, and names the method that has them. */
import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { messageOf } from '../../src/base/index.ts';
import { MemoryLogStore } from '../../src/log-store/index.ts';
import { testLogStore } from '../../src/log-store/conformance/index.ts';
import { RECORDED_CASES } from '../support/conformance.ts';
import { lacks } from '../support/tools.ts';

const IS_LONG = process.env['HOLDFAST_LONG'] !== undefined;
const DRIVER = new URL('./planted-driver.js', import.meta.url);

interface Bug {
  /** Pairs of a text of the driver and its replacement. */
  readonly edits: readonly (readonly [string, string])[];
  /** Matches the name of a case that finds the bug. */
  readonly foundBy: RegExp;
  /** Matches the beginning of its error. */
  readonly says: RegExp;
  /** Whether that case opens many crash images, which takes seconds. */
  readonly isSlow?: true;
}

const SCAN = 'visit(first, bytes)';
const DELETE = `this.#run('DELETE FROM chunk WHERE id = ?', id)`;
const LOAD = `new Map(this.#rows('SELECT name, bytes FROM record'))`;

const BUGS: Readonly<Record<string, Bug>> = {
  'synchronous = NORMAL': {
    edits: [['synchronous = FULL', 'synchronous = NORMAL']],
    foundBy: /a power cut/,
    says: /^`(open|commit)` had returned, but was not durable: .*\npower cut after/,
    isSlow: true,
  },
  'no transaction': {
    edits: [['this.#db.transaction(write)', 'write']],
    foundBy: /kill at any system call/,
    says: /^`commit` is not atomic: it stored the record '\w+', but did not store /,
    isSlow: true,
  },
  'chunks in files that are not synced': {
    edits: [
      ['{ existsSync,', '{ readFileSync, writeFileSync, existsSync,'],
      ['id, position, bytes);', 'id, position, 1); writeFileSync(this.path(id, position), bytes);'],
      ['this.#rows(sql, id, position)[0]?.[0]', 'readFileSync(this.path(id, position))'],
      ['close() {', 'path(id, at) { return `${this.#directory}/log.db-${id}-${at}`; } close() {'],
    ],
    foundBy: /a power cut/,
    says: /^`putChunk` was not durable by the end of the next commit: chunk 0 of snapshot \d+/,
    isSlow: true,
  },
  'SQLITE_FULL is not mapped': {
    edits: [[`=== 'SQLITE_FULL'`, `=== 'ENOSPC'`]],
    foundBy: /a full disk/,
    says: /^`commit` failed with disk-failed \(database or disk is full\) on a full disk: it must/,
  },
  'keys are text': {
    edits: [['ORDER BY first', 'ORDER BY CAST(first AS TEXT)']],
    foundBy: /53 bits/,
    says: /^`scanBlocks` gave 10 before 8$/,
  },
  'keys come back as strings': {
    edits: [[SCAN, 'visit(String(first), bytes)']],
    foundBy: /open creates/,
    says: /^`scanBlocks` gave the key '1', not a number$/,
  },
  'keys have 32 bits': {
    edits: [[SCAN, 'visit(first | 0, bytes)']],
    foundBy: /53 bits/,
    says: /^`scanBlocks` gave 2147483647 before -2147483648$/,
  },
  'keys have 48 bits': {
    edits: [[SCAN, 'visit(first % 2 ** 48, bytes)']],
    foundBy: /53 bits/,
    says: /^`scanBlocks` gave 281474976710655 before 0$/,
  },
  'keys are stored in 32 bits': {
    edits: [[`VALUES (?, ?)', first, bytes`, `VALUES (?, ?)', first >>> 0, bytes`]],
    foundBy: /all their bits/,
    says: /^`scanBlocks` .*block \d+/,
  },
  'a removal takes its range in 32 bits': {
    edits: [['from, through);', 'from >>> 0, through >>> 0);']],
    foundBy: /53 bits/,
    says: /^`scanBlocks` gave .* block 4294967297, which `commit` should have removed/,
  },
  'a block is read by 32 bits of its key': {
    edits: [[`first = ?', first)`, `first = ?', first >>> 0)`]],
    foundBy: /all their bits/,
    says: /^`readBlock\(\d{16}\)` did not give block/,
  },
  '< for <=': {
    edits: [['first <= ?', 'first < ?']],
    foundBy: /53 bits/,
    says: /^`scanBlocks` gave .* block 12, which `commit` should have removed with the range 11 th/,
  },
  'a scan has a limit': {
    edits: [['ORDER BY first', 'ORDER BY first LIMIT 100']],
    foundBy: /long log$/,
    says: /^`scanBlocks` did not give block 101, which `commit` had stored$/,
  },
  'a scan reads one page of 1,000 keys': {
    edits: [['ORDER BY first', 'ORDER BY first LIMIT 1000']],
    foundBy: /long log$/,
    says: /^`scanBlocks` did not give block 1001, which `commit` had stored$/,
  },
  'a removal takes at most 999 keys': {
    edits: [
      ['of removed)', 'of removed.map(few))'],
      [
        'class Driver',
        `const few = (range) => { if (range.keys[999]) throw new Error('too many'); return range; };
        class Driver`,
      ],
    ],
    foundBy: /long log$/,
    says: /^`commit` \(.*remove 2 through 2200\) threw: too many/,
  },
  'blocks are added before others are removed': {
    edits: [
      ['of removed)', 'of [])'],
      [
        'mapped(this.#db.transaction(write))',
        `mapped(this.#db.transaction(() => { write();
        for (const { keys } of removed) for (const key of keys) {
          this.#run('DELETE FROM block WHERE first = ?', key);
        } }))`,
      ],
    ],
    foundBy: /deleteRange takes/,
    says: /^`readBlock\(1\)` did not give block 1, which `commit` had stored$/,
  },
  'records are never replaced': {
    edits: [['REPLACE INTO record', 'INSERT OR IGNORE INTO record']],
    foundBy: /metadata is one record/,
    says: /^`getRecord\('metadata'\)` gave a former value .*, which `commit` should have replaced$/,
  },
  'records are inserted twice': {
    edits: [['REPLACE INTO record', 'INSERT INTO record']],
    foundBy: /metadata is one record/,
    says: /^`commit` \(record metadata, record head, add block 1\) threw: UNIQUE constraint/,
  },
  'a missing record is null': {
    edits: [['this.#records.get(name)', 'this.#records.get(name) ?? null']],
    foundBy: /open creates/,
    says: /^`getRecord\('metadata'\)` gave null, not a Uint8Array or undefined$/,
  },
  'every open writes the identity': {
    edits: [['INSERT OR IGNORE', 'REPLACE']],
    foundBy: /open creates/,
    says: /^`getRecord\('identity'\)` gave \d+ bytes .*differ from the \d+ that `open` had stored$/,
  },
  'commit returns a value': {
    edits: [['mapped(this.#db.transaction(write));', 'mapped(write); return true;']],
    foundBy: /storeEntries returns/,
    says: /^`commit` \(.*\) returned true, not undefined or a promise$/,
  },
  'chunks are leaked': {
    edits: [[DELETE, '']],
    foundBy: /replaced snapshots are deleted/,
    says: /^`deleteChunks\(1\)` did not delete the snapshot: `readChunk\(1, 0\)` still gives/,
  },
  'chunks are hidden instead of deleted': {
    edits: [
      ['DELETE FROM chunk', 'UPDATE chunk SET id = -id'],
      ['DISTINCT id FROM chunk', 'DISTINCT id FROM chunk WHERE id > 0'],
    ],
    foundBy: /space of replaced snapshots/,
    says: /^`deleteChunks` does not free the space of deleted snapshots: after 8 MiB/,
  },
  'removed blocks are archived': {
    edits: [
      [
        'CREATE TABLE IF NOT EXISTS chunk',
        `CREATE TABLE IF NOT EXISTS old (bytes); CREATE TRIGGER IF NOT EXISTS keep AFTER DELETE
          ON block BEGIN INSERT INTO old VALUES (OLD.bytes); END; CREATE TABLE IF NOT EXISTS chunk`,
      ],
    ],
    foundBy: /space of compacted entries/,
    says: /^`commit` does not free the space of deleted entries: after 8 MiB/,
  },
  'chunks are deleted by a prefix of the id': {
    edits: [
      ['DELETE FROM chunk WHERE id = ?', 'DELETE FROM chunk WHERE id LIKE (0 | ?) || char(37)'],
    ],
    foundBy: /replaced snapshots are deleted/,
    says: /^`deleteChunks\(1\)` also deleted the current snapshot 12$/,
  },
  'only the oldest snapshot is listed': {
    edits: [['DISTINCT id FROM chunk', 'id FROM chunk ORDER BY id LIMIT 1']],
    foundBy: /unfinished snapshot/,
    says: /^`snapshotIds` left out the unfinished snapshot 2, so it is never deleted$/,
  },
  'snapshot ids are strings': {
    edits: [['([id]) => id', '([id]) => String(id)']],
    foundBy: /unfinished snapshot/,
    says: /^`snapshotIds` gave \[ '1', '2' \], not a list of numbers$/,
  },
  'data are kept across destroy': {
    edits: [[LOAD, `new Map([...this.#records, ...${LOAD}])`]],
    foundBy: /after destroy/,
    says: /^`getRecord\('metadata'\)` gave a former value .*, which `destroy` should have deleted$/,
  },
  'destroy empties the directory': {
    edits: [[`name.startsWith('log.db')`, 'true']],
    foundBy: /destroy rejects/,
    says: /^`destroy` must delete the store's files, and keep .* but left \[\]/,
  },
  'destroy removes the directory': {
    edits: [['const own =', 'return rmSync(this.#directory, { recursive: true }); const own =']],
    foundBy: /destroy rejects/,
    says: /^`destroy` must delete the store's files, and keep .* but left \[\]/,
  },
  'close needs an open database': {
    edits: [
      ['this.#db = db;', ''],
      ['COMMIT`));', 'COMMIT`)); this.#db = db;'],
      ['this.#db?.close()', 'this.#db.close()'],
    ],
    foundBy: /open once/,
    says: /^`close` threw after a failed `open`: Cannot read properties of undefined/,
  },
  'no lock': {
    edits: [['locking_mode = EXCLUSIVE', 'locking_mode = NORMAL']],
    foundBy: /open once/,
    says: /^`open` while another process has it: expected .* data-in-use, but the call succeeded$/,
  },
};

// The syncs of this test need no real disk.
const home = mkdtempSync(join(existsSync('/dev/shm') ? '/dev/shm' : tmpdir(), 'holdfast-bugs-'));
const { TMPDIR = tmpdir() } = process.env;
after(() => rmSync(home, { recursive: true, force: true }));

/** Runs the cases that match on the edited driver, and returns the errors of those that fail. */
async function failures(edits: Bug['edits'], matching: readonly RegExp[]): Promise<string[]> {
  let source = readFileSync(DRIVER, 'utf8')
    .replaceAll(/from ["'](\.[^"']+|better-sqlite3)["']/g, (_, path: string) => {
      return `from '${import.meta.resolve(path)}'`;
    })
    .replace(/^\/\/# sourceMappingURL.*/m, '');
  for (const [text, replacement] of edits) {
    assert.ok(source.includes(text), `the driver has no ${text}`);
    source = source.replace(text, () => replacement);
  }
  const module = pathToFileURL(join(mkdtempSync(join(home, 'driver-')), 'store.mjs'));
  writeFileSync(module, source);
  const { createStore: create } = await import(module.href);
  const cases: (() => Promise<void>)[] = [];
  testLogStore({
    test: (name, run) => matching.some((one) => one.test(name)) && cases.push(run),
    create,
    module,
    long: false,
    freesSpaceWithinBytes: edits.length === 0 ? 64 * 2 ** 20 : 8 * 2 ** 20,
  });
  assert.ok(cases.length > 0);
  const errors: string[] = [];
  process.env['TMPDIR'] = home;
  for (const run of cases) await run().catch((error: unknown) => errors.push(messageOf(error)));
  process.env['TMPDIR'] = TMPDIR;
  return errors;
}

const bugs = Object.entries(BUGS).filter(([, { isSlow }]) => IS_LONG || isSlow !== true);

const skipOf = (foundBy: RegExp): string | false =>
  RECORDED_CASES.test(foundBy.source) && lacks('a C compiler for Linux');

test('[LOG-38] the driver without a bug passes the cases that find the bugs', async () => {
  const cases = bugs.map(([, { foundBy }]) => foundBy).filter((one) => skipOf(one) === false);
  assert.deepEqual(await failures([], cases), []);
});

for (const [name, { edits, foundBy, says }] of bugs) {
  test(`[LOG-38] the error names the method: ${name}`, { skip: skipOf(foundBy) }, async () => {
    const [error = 'the bug was not found'] = await failures(edits, [foundBy]);
    assert.match(error, says);
    assert.doesNotMatch(error, /damaged|rejoin/);
  });
}

for (const method of ['deleteChunks(id)', 'scanBlocks(visit)', 'close()']) {
  test(`[LOG-38] the error names a call that never settles: ${method}`, async (t) => {
    t.mock.timers.enable({ apis: ['setTimeout'] });
    const clock = setInterval(() => t.mock.timers.tick(10_000), 5);
    t.after(() => clearInterval(clock));
    const edit = [`${method} {`, `${method} { return new Promise(() => {});`] as const;
    const [error = ''] = await failures([edit], [/lastEntry and lastIndex|open creates/]);
    assert.match(error, new RegExp(`^\`${method.split('(')[0]}.*\` did not settle within 30 s$`));
  });
}

test('[LOG-40] a driver may reject another identity, and remove its directory', async () => {
  const replace = `this.#run('REPLACE INTO record VALUES (?, ?)', name, bytes);`;
  const guard = [replace, `if (name === 'identity') throw new Error('it is fixed'); ${replace}`];
  const removal = [
    ['{ existsSync,', '{ mkdirSync, existsSync,'],
    ['open(identity) {', 'open(identity) { mkdirSync(this.#directory, { recursive: true });'],
    ['const own =', 'return rmSync(this.#directory, { recursive: true }); const own ='],
  ];
  const edits = [guard, ...removal] as [string, string][];
  assert.deepEqual(await failures(edits, [/takes a copy/, /new store after destroy/]), []);
});

function bound(store: MemoryLogStore, name: keyof MemoryLogStore): unknown {
  const member = store[name];
  return typeof member === 'function' ? member.bind(store) : member;
}

test('[LOG-34] a pass says that the driver inside a wrapper was not checked', async () => {
  const said: string[] = [];
  const cases: ((context: object) => Promise<void>)[] = [];
  testLogStore({
    test: (name, run) => name.includes('LOG-37') && cases.push(run),
    create: () => new Proxy(new MemoryLogStore(), { get: bound }),
    durable: false,
  });
  for (const run of cases) await run({ diagnostic: (text: string) => said.push(text) });
  assert.match(said.join(), /^not tested: the calls of a `BlockMedium` driver/);
});

test('[LOG-37] a limit for freeing space that is no number of bytes is rejected', () => {
  const options = { test: () => {}, create: () => new MemoryLogStore(), module: DRIVER };
  assert.throws(() => testLogStore({ ...options, freesSpaceWithinBytes: Number.NaN }), {
    code: 'invalid-argument',
  });
});
