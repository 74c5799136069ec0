/** Mistakes in starting nodes: each is rejected with a line that says what to do. */
import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';

import { storeKindsIn } from '../../src/cli/store-choice.ts';
import { freePorts } from '../support/ports.ts';
import { runCli, startCli, type CliResult, type RunningCli } from './run-cli.ts';

let directory = '';
const running: RunningCli[] = [];

before(async () => {
  directory = await mkdtemp(join(tmpdir(), 'holdfast-cli-'));
});

after(async () => {
  for (const one of running) one.kill('SIGKILL');
  await Promise.all(running.map((one) => one.result));
  await rm(directory, { recursive: true, force: true });
});

async function address(): Promise<string> {
  const [port] = await freePorts(1);
  return `127.0.0.1:${port}`;
}

function start(...args: string[]): RunningCli {
  const one = startCli(['serve', ...args]);
  running.push(one);
  return one;
}

async function stop(one: RunningCli): Promise<void> {
  one.kill('SIGTERM');
  assert.equal((await one.result).code, 0);
}

async function rejected(code: number, message: RegExp, ...args: string[]): Promise<void> {
  assertRejected(code, message, await runCli(['serve', ...args]));
}

function assertRejected(code: number, message: RegExp, result: CliResult): void {
  assert.equal(result.code, code, result.stderr + result.stdout);
  assert.match(result.stderr, message);
  assert.equal(result.stderr.trim().split('\n').length, 1, `one line: ${result.stderr}`);
}

test('[CLI-20] an unknown store, and a durable one without a directory', async () => {
  const at = await address();
  await rejected(
    2,
    /--store: it must be sqlite, level, file or memory, not 'redis'/,
    ...flags('a', at, 'redis'),
  );
  await rejected(2, /--data is needed/, ...flags('a', at, 'sqlite'));
});

function flags(id: string, listen: string, store: string, data?: string): string[] {
  const nodeFlags = data === undefined ? [] : ['--data', join(directory, data)];
  return ['--id', id, '--listen', listen, '--store', store, ...nodeFlags];
}

for (const store of ['sqlite', 'level']) {
  test(`[CLI-21] ${store}: an unusable data directory is rejected`, async () => {
    await writeFile(join(directory, `file-${store}`), 'not a directory');
    const at = await address();
    await rejected(1, /data-directory/, ...flags('a', at, store, `file-${store}/inside`));
    // A directory cannot be created under /proc, and the error says that it is missing.
    const nowhere = ['--data', '/proc/holdfast/a'];
    await rejected(1, /data-directory/, ...flags('a', at, store), ...nowhere);
  });

  test(`[CLI-22] ${store}: two nodes cannot share a data directory`, async () => {
    const first = start(...flags('a', await address(), store, `twice-${store}`));
    await first.printed(/a serves/);
    await rejected(1, /data-in-use/, ...flags('b', await address(), store, `twice-${store}`));
    await stop(first);
  });

  test(`[CLI-23] ${store}: the directory of another node id is rejected`, async () => {
    const data = `renamed-${store}`;
    const at = await address();
    const first = start(...flags('a', at, store, data));
    await first.printed(/a serves/);
    await stop(first);
    await rejected(1, /configuration-mismatch/, ...flags('b', at, store, data));
    const again = start(...flags('a', at, store, data));
    await again.printed(/a serves/);
    await stop(again);
  });
}

test('[CLI-207] a node whose files were deleted under it says so when it ends', async () => {
  for (const kind of ['file', 'sqlite', 'level']) {
    const at = await address();
    const data = join(directory, `deleted-${kind}`);
    const node = start(...flags('a', at, kind, `deleted-${kind}`));
    await node.printed(/a serves/);
    await rm(data, { recursive: true });
    await runCli(['put', 'k', 'v', '--endpoints', at, '--timeout', '2s']);
    const { code, stderr } = await node.result;
    assert.equal(code, 3, stderr);
    assert.match(stderr, /deleted or moved away/, kind);
    assert.doesNotMatch(stderr, /may have been applied/, kind);
  }
});

test('[CLI-25] a port that is in use is rejected', async () => {
  const server = createServer();
  const at = await address();
  await new Promise<void>((resolve) => {
    server.listen(Number(at.split(':')[1]), '127.0.0.1', resolve);
  });
  await rejected(1, /address-in-use.*127\.0\.0\.1/, ...flags('a', at, 'memory'));
  await new Promise((resolve) => server.close(resolve));
});

test('[CLI-26] a peer list that differs from the membership on disk is rejected', async () => {
  const [one, two] = [await address(), await address()];
  const first = start(...flags('a', one, 'sqlite', 'peers'), '--peers', `a=${one}`);
  await first.printed(/a serves/);
  await stop(first);
  const peers = `a=${one},b=${two}`;
  const again = [...flags('a', one, 'sqlite', 'peers'), '--peers', peers];
  await rejected(1, /configuration-mismatch.*b/, ...again);
});

test('[CLI-27] invalid peer lists are rejected', async () => {
  const at = await address();
  const node = flags('a', at, 'memory');
  await rejected(2, /--peers.*id=host:port/, ...node, '--peers', 'a');
  await rejected(2, /twice/, ...node, '--peers', `a=${at},a=${at}`);
  await rejected(2, /peers.*\ba\b/, ...node, '--peers', `b=${at}`);
  await rejected(2, /listen/, ...flags('a', 'nowhere', 'memory'));
});

test('[CLI-28] without a quorum a read times out with no-quorum, and says so', async () => {
  const [one, two] = [await address(), await address()];
  const peers = `a=${one},b=${two}`;
  const both = [
    start(...flags('a', one, 'memory'), '--peers', peers),
    start(...flags('b', two, 'memory'), '--peers', peers),
  ];
  const endpoints = ['--endpoints', `${one},${two}`];
  await Promise.all(both.map((node) => node.printed(/serves/)));
  const put = await runCli(['put', 'k', 'v', ...endpoints, '--timeout', '20s']);
  assert.equal(put.code, 0, put.stderr);
  const readLocally = ['get', 'k', '--endpoints', one, '--consistency', 'local'];
  // The remaining node may not have learned yet that the change was committed.
  for (let i = 0; i < 100 && (await runCli(readLocally)).code !== 0; i++);
  both[1]?.kill('SIGKILL');
  await both[1]?.result;
  const read = await runCli(['get', 'k', ...endpoints, '--timeout', '3s']);
  assert.equal(read.code, 1, read.stderr);
  assert.match(read.stderr, /no-quorum/);
  const lines = 'a\tb\n'.repeat(100_000);
  const impatient = ['import', '-', ...endpoints, '--timeout', '3s', '--wait', '1s'];
  const stopped = await startCli(impatient, lines).result;
  assert.equal(stopped.code, 1, stopped.stderr);
  assert.match(
    stopped.stderr,
    /the import stopped: correct the cause and run it again, [a-z ]+; first error: no-quorum/,
  );
  const local = await runCli(readLocally);
  assert.equal(local.stdout, 'v\n', local.stderr);
});

test('[CLI-29] two nodes with one id, and two clusters on one port, are detected', async () => {
  const [one, two] = [await address(), await address()];
  const first = start(...flags('a', one, 'memory'), '--peers', `a=${one},b=${two}`);
  const impostor = start(...flags('a', two, 'memory'), '--peers', `a=${two},b=${one}`);
  await first.printed(/duplicate node id/);
  await impostor.printed(/duplicate node id/);
  const outsider = [...flags('b', await address(), 'memory'), '--cluster', 'another'];
  start(...outsider, '--peers', `a=${one},b=${two}`);
  await first.printed(/another/);
});

/** A module without a file. */
function moduleUrl(code: string): string {
  return `data:text/javascript,${encodeURIComponent(code).replaceAll("'", '%27')}`;
}

test('[CLI-33] a store whose driver is not installed says what to install', async () => {
  const drivers = { sqlite: 'better-sqlite3', level: 'classic-level' };
  const hook = `import { registerHooks } from 'node:module';
  registerHooks({ resolve(name, context, next) {
    if (!${JSON.stringify(Object.values(drivers))}.includes(name)) return next(name, context);
    throw Object.assign(new Error('not found'), { code: 'ERR_MODULE_NOT_FOUND' });
  } });`;
  process.env['NODE_OPTIONS'] = `--import ${moduleUrl(hook)}`;
  try {
    for (const [store, driver] of Object.entries(drivers)) {
      const message = new RegExp(`--store ${store} needs a driver.*npm install ${driver}@`);
      const without = start(...flags('a', await address(), store, `driver-${store}`));
      assertRejected(2, message, await without.result);
    }
  } finally {
    delete process.env['NODE_OPTIONS'];
  }
});

test('[CLI-186] a driver built for another Node.js says how to build it anew', async () => {
  const hook = `require('node:module')._extensions['.node'] = () => {
    throw Object.assign(new Error('other version'), { code: 'ERR_DLOPEN_FAILED' });
  };`;
  const file = join(directory, 'refuse.cjs');
  await writeFile(file, hook);
  process.env['NODE_OPTIONS'] = `--require ${file}`;
  try {
    for (const [store, remedy] of [
      ['sqlite', 'npm install better-sqlite3@13'],
      ['level', 'npm run install --prefix node_modules/classic-level'],
    ] as const) {
      const message = new RegExp(`wrong-driver: .*${remedy}`);
      const other = start(...flags('a', await address(), store, `other-${store}`));
      assertRejected(1, message, await other.result);
    }
    // A driver that does not load counts as missing: new data go into the file store.
    const data = join(directory, 'usual');
    const usual = start('--id', 'a', '--listen', await address(), '--data', data);
    await usual.printed(/a serves/);
    await stop(usual);
    assert.deepEqual(storeKindsIn(data), ['file']);
  } finally {
    delete process.env['NODE_OPTIONS'];
  }
});
