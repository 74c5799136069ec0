/** `jepsen-lite check`: exit codes and output. */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import type { Verdict } from '../../jepsen-lite/checkers/verdict.ts';
import { createProgram } from '../../jepsen-lite/cli/program.ts';
import { FakePage } from './support/fake-page.ts';
import { runJepsenLite } from './support/run-jepsen-lite.ts';

const directory = mkdtempSync(join(tmpdir(), 'holdfast-check-'));
after(() => rmSync(directory, { recursive: true, force: true }));

const put =
  '{"process":1,"f":"put","key":"k","value":"7","call":0,"return":9,"type":"ok","output":null}';

function read(output: string | null): string {
  const times = '"call":20,"return":30';
  const value = JSON.stringify(output);
  return `{"process":2,"f":"get","key":"k",${times},"type":"ok","output":${value}}`;
}

function historyFile(name: string, ...lines: string[]): string {
  const path = join(directory, name);
  writeFileSync(path, `${lines.join('\n')}\n`);
  return path;
}

test('[KIT-1] check passes a history that keeps the promise, with exit code 0', async () => {
  const file = historyFile('good', put, read('7'));
  const { code, stdout, stderr } = await runJepsenLite('check', file, '--model', 'register');
  assert.equal(stderr, '');
  assert.match(stdout, /^register: ok, the order .* explains it \(2 lines, 2 operations, 1 part\b/);
  assert.equal(code, 0);
});

test('[KIT-1] check describes a violation in a sentence, with exit code 1', async () => {
  const file = historyFile('lost', put, read(null));
  const { code, stdout } = await runJepsenLite('check', file, '--model', 'register');
  assert.match(
    stdout,
    /^register: violation: k: get k .* is stale: .* put k "7".*\n {2}line 1: put k "7" by/,
  );
  assert.ok(stdout.endsWith(`\nCheck again: npx jepsen-lite check ${file} --model register\n`));
  assert.equal(code, 1);
  const json = await runJepsenLite('check', file, '--model', 'register', '-w', 'json');
  const { verdict, replay }: { verdict: Verdict; replay: string } = JSON.parse(json.stdout);
  assert.equal(replay, `npx jepsen-lite check ${file} --model register`);
  assert.ok(verdict.type === 'illegal');
  assert.equal(verdict.operations.length, 2);
  assert.equal(json.code, 1);
});

/** The page of a history whose line for `get` comes first, though it was called last. */
async function pageOf(name: string, scale: number, begin: number): Promise<string> {
  const line = (fields: object, call: number, end: number): string => {
    const times = { call: begin + scale * call, return: begin + scale * end };
    return JSON.stringify({ key: 'k', ...fields, ...times, type: 'ok' });
  };
  const file = historyFile(
    name,
    line({ process: 2, f: 'get', output: null }, 20, 30),
    line({ process: 1, f: 'put', value: '7' }, 1, 9),
  );
  const report = join(directory, `${name}.html`);
  const { code } = await runJepsenLite('check', file, '--model', 'register', '--report', report);
  assert.equal(code, 1);
  return readFileSync(report, 'utf8');
}

test('[KIT-305] check draws a history, with the lines of its contradiction', async () => {
  const html = await pageOf('in-ns', 1e6, 1.7e18);
  assert.match(html, /line 1: get k by process 2 \(19\.\d+ ms to 29\.\d+ ms: nothing\)/);
  const page = new FakePage(html);
  const written = page.takeWritten();
  for (const text of ['Clients', 'violation']) assert.ok(written.includes(text), written.join());
  page.press('v');
  assert.match(page.element('chosen').textContent, /called get k returned null at 0\.0\d+ s, took/);
});

test('[KIT-305] times that are no nanoseconds are shown as they are', async () => {
  const html = await pageOf('in-steps', 1, 0);
  assert.match(html, /line 1: get k by process 2 \(20 to 30: nothing\)/);
  const page = new FakePage(html);
  page.press('v');
  assert.match(page.element('chosen').textContent, /called get k returned null at 20, took 10 /);
});

test('[CHECK-410] check checks a history.edn, and names its lines', async () => {
  const file = historyFile(
    'history.edn',
    '{:type :invoke, :f :write, :value 3, :process 0, :time 0, :index 0}',
    '{:type :ok, :f :write, :value 3, :process 0, :time 10, :index 1}',
    '{:type :invoke, :f :read, :value nil, :process 1, :time 20, :index 2}',
    '{:type :ok, :f :read, :value nil, :process 1, :time 30, :index 3}',
  );
  const { code, stdout } = await runJepsenLite('check', file, '--model', 'register');
  assert.match(stdout, /^register: violation: .*\n {2}line 1: write 3 .*\n {2}line 3: read by /);
  assert.equal(code, 1);
});

test('[KIT-1] check gives each of several files a line, and exits as the worst does', async () => {
  const [good, lost] = [historyFile('1', put, read('7')), historyFile('2', put, read(null))];
  const { code, stdout } = await runJepsenLite('check', good, lost, good, '--model', 'register');
  const lines = stdout.trimEnd().split('\n');
  assert.deepEqual(
    lines.map((line) => /^(.*): register: (\w+)/.exec(line)?.slice(1)),
    [
      [good, 'ok'],
      [lost, 'violation'],
      [good, 'ok'],
    ],
  );
  assert.equal(code, 1);
});

test('[CHECK-423] a model of data does not pass a history with an `erase`', async () => {
  const erase = put
    .replace('"put"', '"erase"')
    .replace('"call":0,"return":9', '"call":10,"return":11');
  const file = historyFile('erased', put, erase, read('7'));
  const { code, stdout } = await runJepsenLite('check', file, '--model', 'register');
  assert.match(stdout, /^register: unknown: .* erase \(line 2\)/);
  assert.equal(code, 3);
});

test('[CHECK-423] check names operations that the model does not know', async () => {
  const other = (f: string, at: number): string =>
    put.replace('"put"', `"${f}"`).replace('"call":0,"return":9', `"call":${at},"return":${at}`);
  const lines = [put, other('Put', 10), other('toString', 11), other('Put', 12), read('7')];
  const file = historyFile('unknown-names', ...lines);
  const { code, stdout } = await runJepsenLite('check', file, '--model', 'register');
  assert.equal(
    stdout,
    'register: unknown: 3 operations left out, since the model has no such name: ' +
      'Put (2, first in line 2), toString (line 3). ' +
      'Give them the names of the model, or delete them if they cannot affect it\n',
  );
  assert.equal(code, 3);
  const json = await runJepsenLite('check', file, '--model', 'register', '-w', 'json');
  assert.deepEqual((JSON.parse(json.stdout) as { leftOut: unknown }).leftOut, [
    { f: 'Put', count: 2, line: 2 },
    { f: 'toString', count: 1, line: 3 },
  ]);
});

/** The exit code of `check` and its output, for a history of these lines. */
async function checked(model: string, ...lines: string[]): Promise<string> {
  const file = historyFile('mixed', ...lines);
  const { code, stdout } = await runJepsenLite('check', file, '--model', model);
  return `${code} ${stdout}`;
}

const another = (f: string): string =>
  JSON.stringify({ process: 3, f, key: 'k', call: 10, return: 15, type: 'ok' });

test('[CHECK-670] only operations of another subject may be left out of an ok', async () => {
  const withLock = await checked('register', put, another('lock'), read('7'));
  assert.match(withLock, /^0 register: ok, .*\nregister: warning: 1 operation left out, .*: lock /);
  const withWrite = await checked('register', put, another('txn'), read('7'));
  assert.match(withWrite, /^3 register: unknown: 1 operation left out, .*: txn \(line 2\)/);
  const wrong = await checked('register', put, another('txn'), read('8'));
  assert.match(wrong, /^1 register: violation: [^]*warning: 1 operation left out/);
});

test('[CHECK-670] no operation may be left out of an ok for a history of Jepsen', async () => {
  for (const f of ['compare-and-set', 'acquire']) {
    const calls = [':write :value 1', `:${f} :value [1 2]`, ':read :value 1'];
    const events = calls.flatMap((call) => [
      `{:type :invoke :f ${call}}`,
      `{:type :ok :f ${call}}`,
    ]);
    const output = await checked('register', ...events);
    assert.match(output, new RegExp(`^3 register: unknown: .*: ${f} \\(line 3\\)`));
  }
});

test('[CHECK-424] check takes the value that keys have at first', async () => {
  const file = historyFile('initial', read('5'));
  const asRegister = ['check', file, '--model', 'register'] as const;
  assert.equal((await runJepsenLite(...asRegister, '--initial', '"5"')).code, 0);
  const { code, stdout } = await runJepsenLite(...asRegister, '--initial', '6');
  assert.equal(code, 1);
  assert.match(stdout, /Check again: .* --model register --initial 6\n$/);
});

test('[KIT-1] check exits with 3 if it reached no verdict', async () => {
  const file = historyFile('other', put);
  const { code, stdout } = await runJepsenLite('check', file, '--model', 'lock');
  assert.match(stdout, /^lock: unknown: /);
  assert.equal(code, 3);
});

test('[KIT-1] check exits with 3 for a history without reads, which proves nothing', async () => {
  const file = historyFile('acts', put);
  const { code, stdout } = await runJepsenLite('check', file, '--model', 'register');
  assert.match(stdout, /^register: unknown: nothing in the history .*: it needs a completed get/);
  assert.equal(code, 3);
});

test('[KIT-1] a bad command or file gives one line of error, with exit code 2', async () => {
  const file = historyFile('bad', put, '{"process":1}');
  const shape = historyFile(
    'shape',
    put,
    put.replace('"put"', '"cas"').replaceAll('0,', '20,').replace('9,', '29,'),
  );
  const asRegister = ['--model', 'register'] as const;
  const rejected: readonly (readonly [RegExp, readonly string[]])[] = [
    [/^jepsen-lite: .*bad: line 2: f is /, ['check', file, '--model', 'register']],
    [/shape: line 2: cas: value is a pair: .*\(model register\)/, ['check', shape, ...asRegister]],
    [/^jepsen-lite: --model takes one of register, .*not 'x'/, ['check', file, '--model', 'x']],
    [/--report shows one history/, ['check', file, file, ...asRegister, '--report', 'x']],
    [/--initial takes JSON, .*not 'x'/, ['check', file, ...asRegister, '--initial', 'x']],
    [/--initial belongs to --model reg/, ['check', file, '--model', 'set', '--initial', '1']],
    [/^jepsen-lite: cannot read the history 'absent'/, ['check', 'absent', '--model', 'lock']],
    [/^jepsen-lite: .*'--model <name>'.*see jepsen-lite check --help/, ['check', file]],
    [/^jepsen-lite: unknown command 'simulat'/, ['simulat']],
  ];
  const results = await Promise.all(rejected.map(([, args]) => runJepsenLite(...args)));
  rejected.forEach(([pattern], i) => {
    const { code, stdout, stderr } = results[i]!;
    assert.match(stderr, pattern);
    assert.equal(stderr.split('\n').length, 2, stderr);
    assert.equal(stdout, '');
    assert.equal(code, 2);
  });
});

test('[KIT-1] the help of every command has an example', async () => {
  for (const command of (await createProgram()).commands) {
    let help = '';
    command.configureOutput({ writeOut: (text) => (help += text) }).outputHelp();
    const [, examples = ''] = help.split('\nExamples:\n');
    assert.ok(examples.includes(`jepsen-lite ${command.name()} `), command.name());
  }
});
