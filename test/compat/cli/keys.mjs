/** Keys, transactions, watches, import and export on the command line. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { check, deepEqual, equal, match, ok } from '../checks.mjs';
import {
  directory,
  endpoints,
  errorOf,
  holdfast,
  holdfastFails,
  holdfastReading,
} from './commands.mjs';
import { json } from './shapes.mjs';

async function keys() {
  match(await holdfast(`put k/a 1 --endpoints ${endpoints} --timeout 9s`), /^OK/);
  json('put', await holdfastReading('two', 'put k/b - --ttl 10m -w json'));
  const id = (await holdfast('session open --ttl 10m')).trim();
  equal(await holdfast('get k/b'), 'two\n');
  const got = json('get', await holdfast('get k/a -w json --consistency lease'));
  deepEqual([got.key, got.value], ['k/a', '1']);
  const missing = errorOf(await holdfastFails(1, 'get none -w json'));
  deepEqual([missing.code, missing.exitCode], ['not-found', 1]);
  await holdfast('persist k/b --session', id);
  equal(await holdfast('list k/'), 'k/a\t1\nk/b\ttwo\n');
  ok(json('list', await holdfast('ls k/ --limit 1 --consistency local --write-out json')));
  equal(await holdfast('list k/ --keys-only'), 'k/a\nk/b\n');
  equal(await holdfast('list k/ --keys-only --descending'), 'k/b\nk/a\n');
  equal(await holdfast('list k/ --keys-only --end k/b'), 'k/a\n');
  equal(await holdfast('list k/ --count'), '2\n');
  await holdfast(`put k/e 1 --session ${id} --ephemeral`);
  await holdfast('delete k/e --session', id);
  await holdfast('del k/a');
  json('delete', await holdfast('delete k/b -w json'));
  await holdfast('put k/x 1');
  equal(await holdfast('delete k/ --prefix'), '1\n');
  equal(errorOf(await holdfastFails(2, 'put', '', '1', '-w', 'json')).exitCode, 2);
  await holdfastFails(2, 'put --nonsense k 1');
}

/** The TTL of a printed record, rounded to ten minutes. */
const minutesOf = (text) => Math.round(JSON.parse(text).ttlMs / 600_000) * 10;

async function ttls() {
  const id = (await holdfast('session open --ttl 10m')).trim();
  equal(await holdfast('increment ttl/n --ttl 1h'), '1\n');
  equal(json('increment', await holdfast(`increment ttl/n -3 --session ${id} -w json`)).sum, -2);
  equal(minutesOf(await holdfast('put ttl/n 5 --keep-ttl -w json')), 60);
  json('expire', await holdfast(`expire ttl/n 2h --session ${id} -w json`));
  await holdfast('cas ttl/n 5 6 --keep-ttl');
  equal(minutesOf(await holdfast('get ttl/n -w json')), 120);
  await holdfastFails(1, 'expire ttl/none 1h');
}

const CONDITIONS = ['if value t/a = 5', 'if version t/a = 1', 'if exists t/a', 'if absent t/z'];
const CHANGES = ['then put t/b "x y" 10m', 'then increment t/n 4', 'then get t/a'];
const READS = ['then list t/', 'then count t/', 'then delete t/a', 'else get t/a'];

async function transactions() {
  const id = (await holdfast('session open')).trim();
  await holdfast('put t/a 5');
  const line = `txn -w json --session ${id}`;
  const done = json('txn', await holdfast(line, ...CONDITIONS, ...CHANGES, ...READS));
  equal(done.succeeded, true);
  const otherwise = ['if create t/a > 0', 'then delete-prefix t/', 'else get t/b'];
  match((await holdfastFails(1, 'txn', ...otherwise)).stdout, /x y/);
  match(await holdfastReading('if absent t/z\nthen get t/b\n', 'txn'), /x y/);
  ok(json('cas', await holdfast('cas t/n 4 5 -w json')));
  await holdfastFails(1, 'cas t/n 4 6');
}

async function watches() {
  await holdfast('put w/n 5');
  const { modRevision: from } = json('get', await holdfast('get w/n -w json'));
  await holdfast('put w/n 6');
  await holdfast('delete w/n');
  const all = await holdfast(`watch w/n --from ${from} --count 3 --previous -w json`);
  deepEqual(
    json('watch', all).map(({ type }) => type),
    ['put', 'put', 'delete'],
  );
  const puts = await holdfast(`watch --range w/n w/o --from ${from} --events put --count 2`);
  match(puts, new RegExp(`^${from}\\tPUT\\tw/n\\t5\\n`));
  // From the past, as always the mark it begins with is not counted.
  const marks = await holdfast(`watch w/n --from ${from} --progress --count 1 -w json`);
  equal(json('watch --progress', marks)[0].type, 'progress');
}

async function files() {
  const file = join(directory, 'import.tsv');
  writeFileSync(file, 'one\t1\ntwo\t2\n');
  await holdfast(`import ${file} --prefix i/ --concurrency 2 --ttl 1h`);
  const line = '{"key":"i/three","value":{"on":true}}\n';
  json('import', await holdfastReading(line, 'import - -w json'));
  deepEqual(
    json('export', await holdfast('export i/')).map(({ key }) => key),
    ['i/one', 'i/three', 'i/two'],
  );
  equal(await holdfast('export i/o --format tsv'), 'i/one\t1\n');
}

export async function checkKeys() {
  await check('put, get, list, delete, persist', keys);
  await check('increment, expire, --keep-ttl', ttls);
  await check('txn, cas', transactions);
  await check('watch', watches);
  await check('import, export', files);
}
