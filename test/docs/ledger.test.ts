/** Follows the page on a state machine in a database, with real processes. */
import assert from 'node:assert/strict';
import { execFile, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { freePorts } from '../support/ports.ts';
import { until } from '../support/until.ts';

const ROOT = fileURLToPath(new URL('../../..', import.meta.url));
const IDS = ['a', 'b', 'c'];
const PATIENCE = { withinMs: 90_000, everyMs: 50 };

const folder = mkdtempSync(join(tmpdir(), 'holdfast-ledger-'));
const ports = await freePorts(2 * IDS.length);
const running = new Map<string, ChildProcess>();
let errors = '';
const page = readFileSync(join(ROOT, 'docs/developers/how-to/machine-on-disk.md'), 'utf8').replace(
  /\b740([1-3])\b/g,
  (_, at: string) => String(ports[Number(at) - 1]),
);

after(async () => {
  await kill(...running.keys());
  rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
});

function createProject(): void {
  mkdirSync(join(folder, 'node_modules'));
  symlinkSync(ROOT, join(folder, 'node_modules/holdfast'));
  const driver = 'node_modules/better-sqlite3';
  symlinkSync(join(ROOT, driver), join(folder, driver));
  for (const [, code, name] of page.matchAll(/```js\n(\/\/ (\S+)\n.*?)```/gs)) {
    writeFileSync(join(folder, name!), code!);
  }
}

const httpPortOf = (id: string): number => ports[IDS.length + IDS.indexOf(id)]!;

function start(...ids: string[]): void {
  for (const id of ids) {
    const line = ['server.mjs', id, String(httpPortOf(id))];
    const child = spawn(process.execPath, line, { cwd: folder, stdio: 'pipe' });
    child.stderr.on('data', (text) => (errors += text));
    running.set(id, child);
  }
}

async function kill(...ids: string[]): Promise<void> {
  for (const id of ids) {
    const child = running.get(id)!;
    running.delete(id);
    if (child.kill('SIGKILL')) await once(child, 'exit');
  }
}

/** Repeats a request until it succeeds, as the ids of transfers allow. */
async function call(id: string, path: string, body?: object): Promise<string> {
  const url = `http://127.0.0.1:${httpPortOf(id)}/${path}`;
  const attempt = async (): Promise<string | undefined> => {
    const response = await fetch(url, body && { method: 'POST', body: JSON.stringify(body) });
    const text = await response.text();
    return response.ok ? text.trim() : undefined;
  };
  return await until(
    () => `${id} serves /${path}\n${errors}`,
    () => attempt().catch(() => undefined),
    PATIENCE,
  );
}

async function pay(node: string, id: string): Promise<void> {
  assert.equal(await call(node, '', { id, from: 'bank', to: 'ada', amount: 100 }), 'booked');
}

async function expectBalance(balance: number): Promise<void> {
  for (const id of IDS) assert.equal(await call(id, 'ada'), String(balance), `on ${id}`);
}

async function holdfast(...line: string[]): Promise<string> {
  const main = join(ROOT, 'dist/src/cli/main.js');
  return (await promisify(execFile)(process.execPath, [main, ...line], { cwd: folder })).stdout;
}

/** Runs the page's command lines that begin so, and returns what they print. */
async function follow(command: string): Promise<string> {
  const peers = /^P=(.*)$/m.exec(page)![1]!;
  const lines = page.split('\n').filter((line) => line.startsWith(`npx holdfast ${command}`));
  const run = (line: string) => holdfast(...line.replace('$P', peers).split(' ').slice(2));
  return (await Promise.all(lines.map(run))).join('');
}

function remove(...paths: string[]): void {
  for (const path of paths) rmSync(join(folder, path), { recursive: true, force: true });
}

const databaseOf = (id: string): string[] => ['', '-wal', '-shm'].map((end) => `${id}.db${end}`);

test('[OWN-38] the ledger survives kills, a restore and the loss of two nodes', async () => {
  createProject();
  start(...IDS);
  await pay('a', 't1');
  await expectBalance(100);
  await kill(...IDS);
  remove('logs/b', ...databaseOf('c'));
  start(...IDS);
  await pay('a', 't2');
  await expectBalance(200);

  await call('b', 'backup', {});
  assert.match(await follow('snapshot status'), /state: a state machine of your own, version 1/);
  await pay('a', 't3');
  await kill(...IDS);
  remove('logs');
  assert.match(await follow('snapshot restore'), /start it with `stateMachine`/);
  start(...IDS);
  await pay('a', 't4');
  await expectBalance(300);

  await kill(...IDS);
  remove('logs/b', 'logs/c', ...databaseOf('b'), ...databaseOf('c'));
  await assert.rejects(holdfast('recover', '--data', 'logs/a'), /export a function `stateMachine`/);
  const [, clusterId] = /--abandon (\S+)/.exec(await follow('recover'))!;
  renameSync(join(folder, 'logs/a.rescued.hfb'), join(folder, 'ledger.hfb'));
  const abandon = ['--machines', 'recovery.mjs', '--abandon', clusterId!];
  assert.match(await holdfast('recover', '--data', 'logs/a', ...abandon), /`node.addMember`/);
  remove('logs');
  await follow('snapshot restore');
  start(...IDS);
  await pay('c', 't5');
  await expectBalance(400);
});
