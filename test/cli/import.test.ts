/** The commands `import` and `export` against a node that goes away and comes back. */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { HoldfastError } from '../../src/base/index.ts';
import { retrier } from '../../src/cli/import/put-records.ts';
import { freePorts } from '../support/ports.ts';
import { runCli, startCli, type CliResult, type RunningCli } from './run-cli.ts';

const directory = mkdtempSync(join(tmpdir(), 'holdfast-import-'));
let endpoint = '';
let server: RunningCli;

async function serve(): Promise<void> {
  const data = join(directory, 'data');
  const flags = ['--id', 'a', '--listen', endpoint, '--data', data, '--store', 'sqlite'];
  server = startCli(['serve', ...flags]);
  await server.printed(/a serves/);
}

async function holdfast(...args: readonly string[]): Promise<CliResult> {
  const result = await runCli([...args, '--endpoints', endpoint]);
  assert.equal(result.code, 0, `${args.join(' ')}: ${result.stderr}`);
  return result;
}

function file(name: string, content: Uint8Array | string): string {
  const path = join(directory, name);
  writeFileSync(path, content);
  return path;
}

function reject(): Promise<never> {
  return Promise.reject(new HoldfastError('locked', 'by another'));
}

before(async () => {
  const [port] = await freePorts(1);
  endpoint = `127.0.0.1:${port}`;
  await serve();
});

after(async () => {
  server.kill('SIGTERM');
  await server.result;
  rmSync(directory, { recursive: true });
});

test('[CLI-173] an import goes on when the cluster is back, and can be run again', async () => {
  const count = 3_000;
  const lines = Array.from({ length: count }, (_, i) => `n/${i}\t${i}\n`).join('');
  const flags = ['--concurrency', '2', '--endpoints', endpoint];
  const running = startCli(['import', file('n.tsv', lines), ...flags]);
  const isThere = async (): Promise<boolean> =>
    (await runCli(['get', 'n/20', '--endpoints', endpoint])).code === 0;
  const ended = running.result.then(({ stderr }) => assert.fail(`ended too early: ${stderr}`));
  ended.catch(() => undefined);
  while (!(await Promise.race([isThere(), ended])));
  server.kill('SIGKILL');
  await server.result;
  // Longer than the five seconds that a put waits by itself.
  await new Promise((resolve) => {
    setTimeout(resolve, 6_000);
  });
  await serve();
  const { code, stderr } = await running.result;
  assert.equal(code, 0, stderr);
  assert.match(stderr, new RegExp(`${count} acknowledged in [^,]*$`));
  assert.equal((await holdfast('list', 'n/', '--count')).stdout, `${count}\n`);
  const again = await holdfast('import', join(directory, 'n.tsv'));
  assert.match(again.stderr, new RegExp(`${count} acknowledged`));
});

test('[CLI-173] an import gives up once no put has succeeded for the time of --wait', async () => {
  let tries = 0;
  const away = (): Promise<never> => {
    tries++;
    return Promise.reject(new HoldfastError('no-quorum', 'two of three are away'));
  };
  await assert.rejects(retrier(500)(away), /two of three/);
  assert.ok(tries > 1, `${tries} tries`);
  await assert.rejects(retrier(60_000)(reject), /by another/);
});

test('[CLI-174] export keeps bytes and TTLs, and import puts them back', async () => {
  const bytes = Buffer.from([0, 255, 10, 13, 34, 44]);
  const base64 = bytes.toString('base64');
  const value = JSON.stringify({ key: 'e/bytes', value: base64, valueEncoding: 'base64' });
  await holdfast('import', file('e.jsonl', `${value}\n`));
  await holdfast('put', 'e/short', 'lived', '--ttl', '1h');
  for (const format of ['jsonl', 'csv']) {
    const saved = file(`e.${format}`, (await holdfast('export', 'e/', '--format', format)).stdout);
    await holdfast('delete', 'e/', '--prefix');
    await holdfast('import', saved);
    const short = JSON.parse((await holdfast('get', 'e/short', '-w', 'json')).stdout);
    assert.ok(short.ttlMs > 3_000_000 && short.ttlMs <= 3_600_000, `${format}: ${short.ttlMs}`);
    const back = JSON.parse((await holdfast('get', 'e/bytes', '-w', 'json')).stdout);
    assert.equal(back.value, base64, readFileSync(saved, 'utf8'));
  }
  await holdfast('import', join(directory, 'e.csv'), '--ttl', '1m');
  const all = JSON.parse((await holdfast('list', 'e/', '-w', 'json')).stdout);
  for (const { ttlMs } of all) assert.ok(ttlMs <= 60_000, `${ttlMs}`);
  const { stdout, stderr } = await holdfast('export', 'e/short', '--format', 'tsv');
  assert.equal(stdout, 'e/short\tlived\n');
  assert.match(stderr, /1 of the keys expire, which TSV cannot record/);
});

async function countOf(prefix: string): Promise<number> {
  return Number((await holdfast('list', prefix, '--count')).stdout);
}

/** Lines for the keys `PREFIX0`, `PREFIX1` and so on. */
function linesUnder(prefix: string, count: number, value = '1'): string {
  return Array.from({ length: count }, (_, i) => `${prefix}${i}\t${value}\n`).join('');
}

test('[CLI-174] import reads what list prints as JSON', async () => {
  await holdfast('put', 'listed/a', 'MTAw', '--ttl', '1h');
  const listed = file('listed.json', (await holdfast('list', 'listed/', '-w', 'json')).stdout);
  await holdfast('import', listed, '--prefix', 'copy/');
  const copy = JSON.parse((await holdfast('get', 'copy/listed/a', '-w', 'json')).stdout);
  assert.equal(copy.value, 'MTAw');
  assert.ok(copy.ttlMs > 0);
});

test('[CLI-8] a record beyond a limit is found before the first put', async () => {
  const limits = JSON.parse((await holdfast('limits', '-w', 'json')).stdout);
  const head = `key\tvalue\tttlMs\n${linesUnder('limit/', 1200)}`;
  for (const [row, cause] of [
    [`${'é'.repeat(limits.maxKeyBytes / 2)}k\t1`, /maxKeyBytes/],
    [`k\t${'v'.repeat(limits.maxValueBytes + 1)}`, /maxValueBytes/],
    [`k\t1\t${limits.maxTtlMs + 1}`, /maxTtlMs/],
    ['\0k\t1', /zero byte/],
  ] as const) {
    const { code, stderr } = await runCli([
      'import',
      file('l.tsv', head + row),
      '--endpoints',
      endpoint,
    ]);
    assert.equal(code, 2, stderr);
    assert.match(stderr, /nothing was imported: line 1202: /);
    assert.match(stderr, cause);
    assert.equal(await countOf('limit/'), 0);
  }
});

test('[CLI-173] transactions fit the limits, and the last record of a key counts', async () => {
  const limits = JSON.parse((await holdfast('limits', '-w', 'json')).stdout);
  const large = linesUnder('fit/large', 3, 'v'.repeat(limits.maxValueBytes));
  const input = `fit/a\tfirst\n${linesUnder('fit/', 50)}${large}fit/a\tsecond\nfit/a\tlast\n`;
  await holdfast('limits', 'set', 'maxTxnOps=7');
  const { stdout } = await holdfast('import', file('fit.tsv', input), '-w', 'json');
  await holdfast('limits', 'set', `maxTxnOps=${limits.maxTxnOps}`);
  assert.equal(JSON.parse(stdout).acknowledged, 54);
  assert.equal(await countOf('fit/'), 54);
  assert.equal((await holdfast('get', 'fit/a')).stdout, 'last\n');
});

test('[CLI-173] an import stops at a rejected transaction, and says how far it came', async () => {
  await holdfast('lock', 'stop/25', '--ttl', '1h');
  const flags = ['--concurrency', '10', '--endpoints', endpoint];
  const { code, stderr } = await runCli([
    'import',
    file('s.tsv', linesUnder('stop/', 50)),
    ...flags,
  ]);
  assert.equal(code, 1, stderr);
  assert.match(
    stderr,
    /20 acknowledged .*, 30 not imported\n.*import stopped.*first error: locked/,
  );
  assert.equal((await holdfast('export', 'stop/')).stdout.match(/\n/g)?.length, 20);
});

test('[CLI-176] get --raw prints a value to the byte, and get adds a newline', async () => {
  await holdfast('put', 'raw', 'two\nlines');
  assert.equal((await holdfast('get', 'raw', '--raw')).stdout, 'two\nlines');
  assert.equal((await holdfast('get', 'raw')).stdout, 'two\nlines\n');
  const both = await runCli(['get', 'raw', '--raw', '-w', 'json', '--endpoints', endpoint]);
  assert.equal(both.code, 2);
  assert.match(both.stderr, /--raw prints the value alone/);
});

test('[CLI-177] no command sends control characters of keys and values to a terminal', async () => {
  const red = '\u001b[31m\u009b1m\u202ered\r';
  const shown = String.raw`\x1b[31m\x9b1m\u202ered\r`;
  const put = await holdfast('put', `t/${red}`, `${red}\tand\nmore`, '-w', 'json');
  const from = String(JSON.parse(put.stdout).modRevision);
  const { isTTY } = process.stdout;
  process.stdout.isTTY = true;
  try {
    assert.equal((await holdfast('get', `t/${red}`)).stdout, `${shown}\tand\nmore\n`);
    const raw = await runCli(['get', `t/${red}`, '--raw', '--endpoints', endpoint]);
    assert.match(raw.stderr, /contains terminal control characters: send it to a file or a pipe/);
    assert.equal(raw.stdout, '');
    const commands = [
      ['list', 't/'],
      ['list', 't/', '-w', 'json'],
      ['list', 't/', '-w', 'table'],
      ['export', 't/'],
      ['export', 't/', '--format', 'csv'],
      ['watch', 't/', '--from', from, '--count', '1'],
    ];
    for (const command of commands) {
      const { stdout } = await holdfast(...command);
      assert.match(stdout, /red/, command.join(' '));
      const text = stdout.replaceAll('\r\n', '\n');
      for (const char of '\u001b\u009b\u202e\r') assert.ok(!text.includes(char), command.join(' '));
    }
  } finally {
    process.stdout.isTTY = isTTY;
  }
  const missing = await runCli(['get', red, '--endpoints', endpoint]);
  assert.equal(missing.stderr, `holdfast: not-found: there is no key '${shown}'\n`);
});
