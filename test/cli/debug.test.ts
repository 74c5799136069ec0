/** debug and log-level: the commands with which operators diagnose running nodes. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { startCluster, type TestCluster } from '../embed/support/cluster.ts';
import { runCli, startCli, type CliResult } from './run-cli.ts';

let cluster: TestCluster;
let folder = '';

before(async () => {
  folder = mkdtempSync(join(tmpdir(), 'holdfast-debug-'));
  cluster = await startCluster();
  await cluster.leader();
});
after(async () => {
  await cluster[Symbol.asyncDispose]();
  rmSync(folder, { recursive: true });
});

function holdfast(...args: readonly string[]): Promise<CliResult> {
  return runCli([...args, '--endpoints', cluster.endpoints[0]!]);
}

test('[CLI-204] log-level shows and changes the level of running nodes', async () => {
  assert.equal((await holdfast('log-level')).stdout, 'a\tinfo\nb\tinfo\nc\tinfo\n');
  assert.equal((await holdfast('log-level', 'debug', '--node', 'b')).stdout, 'b\tdebug\n');
  assert.deepEqual(
    cluster.nodes.map(({ logLevel }) => logLevel),
    ['info', 'debug', 'info'],
  );
  const all = await holdfast('log-level', 'warn', '-w', 'json');
  const levels: Record<string, unknown>[] = JSON.parse(all.stdout);
  assert.deepEqual(
    levels.map(({ id, level, problem }) => [id, level, problem]),
    ['a', 'b', 'c'].map((id) => [id, 'warn', null]),
  );
  const wrong = await holdfast('log-level', 'info', '--node', 'z');
  assert.equal(wrong.code, 2);
  assert.match(wrong.stderr, /no node z: the nodes are a, b, c/);
  const loud = await holdfast('log-level', 'loud');
  assert.equal(loud.code, 2);
  assert.match(
    loud.stderr,
    /^holdfast: argument 'level' cannot be 'loud'\. Allowed .* debug, info/,
  );
  assert.equal((await holdfast('log-level', 'info')).code, 0);
});

test('[CLI-205] debug packs what nodes report, without values, and names silent ones', async () => {
  const [a, , c] = cluster.nodes;
  await a!.registry.put('config/name', 'value-of-the-key');
  await c!.stop();
  const file = join(folder, 'bundle.tar.gz');
  const made = await holdfast('debug', '--duration', '100ms', '-o', file);
  assert.equal(made.code, 4, made.stderr);
  assert.match(made.stdout, /^\S+bundle\.tar\.gz: 2 of 3 nodes, \d+ bytes\n$/);
  assert.match(made.stderr, /^holdfast: member-missing: c: it does not respond: .*\n$/);

  execFileSync('tar', ['-xzf', file, '-C', folder, '--strip-components=1']);
  const read = (name: string): string => readFileSync(join(folder, name), 'utf8');
  assert.match(read('README.txt'), /^ {2}c {2}127\.0\.0\.1:\d+ {2}it does not respond/m);
  const names = readdirSync(join(folder, 'b')).toSorted();
  assert.deepEqual(names, [
    'configuration.json',
    'log.txt',
    'metrics-after.txt',
    'metrics-before.txt',
    'process.json',
    'processor.cpuprofile',
    'status.json',
  ]);
  assert.equal(JSON.parse(read('b/status.json')).id, 'b');
  assert.equal(JSON.parse(read('b/configuration.json')).settings.tickMs, 10);
  assert.match(read('b/metrics-after.txt'), /^holdfast_\w+ \d/m);
  assert.match(read('b/log.txt'), /Z info .* is the leader in term/);
  assert.ok(JSON.parse(read('b/processor.cpuprofile')).nodes.length > 0);
  assert.ok(JSON.parse(read('b/process.json')).heap.used_heap_size > 0);
  for (const name of names) assert.doesNotMatch(read(`b/${name}`), /value-of-the-key/);

  const began = performance.now();
  const again = await holdfast('debug', '--duration', '30s', '-o', file);
  assert.equal(again.code, 1);
  assert.ok(performance.now() - began < 20_000, 'it is refused before the nodes are watched');
  assert.match(again.stderr, /it exists already/);
  const long = await holdfast('debug', '--duration', '61s', '-o', join(folder, 'long.tar.gz'));
  assert.equal(long.code, 2);
  assert.match(long.stderr, /--duration takes at most 60 s, not '61s'/);
});

test('[CLI-205] debug writes to standard output, and nothing when no node responds', async () => {
  const endpoints = ['--endpoints', cluster.endpoints[1]!];
  const piped = startCli(['debug', '--duration', '50ms', '-o', '-', ...endpoints]);
  const { code, stdout, stderr } = await piped.result;
  assert.equal(code, 4, stderr);
  assert.ok(stdout.startsWith('\u001f'), 'the first byte of gzip');
  const silent = await runCli(['debug', '--endpoints', cluster.endpoints[2]!]);
  assert.equal(silent.code, 1);
  assert.match(silent.stderr, /connection-lost: no endpoint responded/);
});
