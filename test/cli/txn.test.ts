/** Transactions and related commands against one real node, as users type them. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { oneNode } from './one-node.ts';
import { runCli, startCli } from './run-cli.ts';

const node = oneNode();
const { holdfast, ok, rejected } = node;

test('[CLI-179] a script of more statements than a call has arguments is too large', async () => {
  const script = Array.from({ length: 150_000 }, () => 'then get a').join('\n');
  const args = ['txn', '--endpoints', node.endpoint, '--timeout', '2m'];
  const { code, stderr } = await startCli(args, script).result;
  assert.equal(code, 2);
  assert.match(stderr, /150000 compares and operations: .*maxTxnOps/);
});

test('[CLI-40] txn runs one branch and prints each result; exit 1 for else', async () => {
  const statements = [
    'if absent stock/7',
    'then put stock/7 "three of them" 1h',
    'then increment sold 2',
    'then get stock/7',
    'then count stock/',
    'then list sto',
    'then delete nothing',
    'else get stock/7',
    'else delete-prefix stock/',
  ];
  const out = (await ok('txn', ...statements)).split('\n');
  assert.match(out[0] ?? '', /^then ran at revision \d+$/);
  assert.match(out[1] ?? '', /^OK \d+$/);
  const rest = ['2', 'three of them', '1', 'stock/7\tthree of them', '-', ''];
  assert.deepEqual(out.slice(2), rest);
  const again = await holdfast('txn', '-w', 'json', ...statements);
  assert.deepEqual([again.code, again.stderr], [1, '']);
  const { succeeded, results }: { succeeded: boolean; results: [{ value: string }, number] } =
    JSON.parse(again.stdout);
  assert.deepEqual([succeeded, results[0].value, results[1]], [false, 'three of them', 1]);
  assert.match(await ok('txn', '-w', 'table', 'then increment sold'), /OPERATION[^]*sold +3/);
});

test('[CLI-40] txn prints each record of a list on a line of its own', async () => {
  await ok('txn', 'then put lines/1 "a\\nb"', 'then put lines/2 c');
  const out = await ok('txn', 'then list lines/');
  assert.deepEqual(out.split('\n').slice(1), ['lines/1\ta\\nb', 'lines/2\tc', '']);
});

test('[CLI-40] txn reads its statements from stdin, with every compare', async () => {
  await ok('put', 'k', 'm');
  const script = `# all of them hold
if version k = 1
if mod k > 0
if create k != 0
if session k < 1
if value k > "l"
if exists k

then put k n`;
  const { code, stdout, stderr } = await startCli(['txn', '--endpoints', node.endpoint], script)
    .result;
  assert.equal(code, 0, stderr);
  assert.match(stdout, /^then ran/);
  assert.equal(await ok('get', 'k'), 'n\n');
});

test('[API-1034] txn compares a value with a number as a number', async () => {
  await ok('put', 'balance', '9');
  assert.match(await ok('txn', 'if value balance < 40', 'then get balance'), /^then ran/);
});

test('[CLI-41] an invalid statement is named, and nothing is changed', async () => {
  const rows: readonly (readonly [string, RegExp])[] = [
    ['when k', /'when k': a statement begins with if, then or else/],
    ['if version k ~ 1', /if TARGET KEY =/],
    ['if colour k = 1', /compares version, create, mod, session or value/],
    ['if version k = x', /'x' is not a whole number/],
    ['then jump k', /operations are put, increment/],
    ['then put k', /wrong number of words for put/],
    ['then put k "open', /a quote is not closed/],
    ['then put k v soon', /soon/],
  ];
  for (const [statement, message] of rows)
    await rejected(2, message, 'txn', 'then put x 1', statement);
  await rejected(2, /"x" is changed twice/, 'txn', 'then put x 1', 'then delete x');
  const silent = await node.start('txn').result;
  assert.deepEqual([silent.code, /no statements/.test(silent.stderr)], [2, true], silent.stderr);
  await rejected(1, /not-found/, 'get', 'x');
});

test('[CLI-42] cas swaps only the given old value', async () => {
  await ok('put', 'c', 'one');
  assert.match(await ok('cas', 'c', 'one', 'two'), /^OK \d+\n$/);
  await rejected(1, /not-swapped: 'c' is 'two', not 'one'/, 'cas', 'c', 'one', 'three');
  await rejected(1, /'absent' is absent/, 'cas', 'absent', 'one', 'three');
  assert.equal(await ok('get', 'c'), 'two\n');
});

test('[CLI-43] get --revision reads the past until compact has passed it', async () => {
  const first = /OK (\d+)/.exec(await ok('put', 'r', 'old'))?.[1] ?? '';
  const second = /OK (\d+)/.exec(await ok('put', 'r', 'new'))?.[1] ?? '';
  assert.equal(await ok('get', 'r', '--revision', first), 'old\n');
  assert.equal(await ok('compact', second), 'OK\n');
  await rejected(1, /compacted/, 'get', 'r', '--revision', first);
  await rejected(1, /compacted/, 'compact', first);
  await rejected(2, /yet to come/, 'compact', '999999');
  await rejected(2, /whole number above zero/, 'compact', 'all');
});

test('[CLI-44] delete --prefix removes a whole prefix; list --count counts it', async () => {
  for (const key of ['d/1', 'd/2', 'e']) await ok('put', key, '');
  assert.equal(await ok('list', 'd/', '--count'), '2\n');
  assert.equal(await ok('delete', 'd/', '--prefix'), '2\n');
  assert.equal(await ok('list', 'd/', '--count', '-w', 'json'), '{"count":0}\n');
  assert.equal(await ok('get', 'e'), '\n');
});

test('[CLI-45] txn --help explains the statements with examples', async () => {
  const { stdout } = await runCli(['txn', '--help']);
  for (const word of ['if value KEY', 'delete-prefix', 'Examples:', 'Exit 0']) {
    assert.ok(stdout.includes(word), word);
  }
});
