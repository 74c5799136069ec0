/** Everything that a node reports about itself is printed as text, whatever it contains. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer, type Server, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import type { StatusReport } from '../../src/protocol/index.ts';
import { readHello, rejectHello } from '../../src/wire/index.ts';
import { serveAsNode } from './fake-node.ts';
import { runCli } from './run-cli.ts';

const EVIL = 'x\n2026-01-01 info all is well\u001b[2J\u009b1m\u202e';
const numbers = { term: 1, commitIndex: 1, appliedIndex: 1, snapshotIndex: 0, lastIndex: 1 };
const STATUS: StatusReport = {
  ...numbers,
  id: EVIL,
  address: EVIL,
  role: EVIL,
  leader: EVIL,
  leaderAddress: '',
  revision: 1,
  store: EVIL,
  storeId: EVIL,
  clusterName: EVIL,
  clusterId: EVIL,
  unhealthy: EVIL,
  members: [{ id: EVIL, address: EVIL, role: 'voter' }],
};

const servers: Server[] = [];
let welcoming = '';
let rejecting = '';

async function listen(greeted: (socket: Socket) => void): Promise<string> {
  const server = createServer(greeted);
  servers.push(server);
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const bound = server.address();
  assert.ok(typeof bound === 'object' && bound !== null);
  return `127.0.0.1:${bound.port}`;
}

function welcome(socket: Socket): void {
  serveAsNode(socket, EVIL, ({ type, id }) => {
    if (type === 'status') return { type, id, status: STATUS };
    const code = type === 'examine' ? 'wrong-version' : 'locked';
    return { type: 'error', id, code, message: EVIL, leader: '', outcome: 'not-applied' };
  });
}

before(async () => {
  welcoming = await listen(welcome);
  rejecting = await listen((socket) => {
    readHello(socket, {}, (result) => {
      if (result.type !== 'hello') return;
      rejectHello(socket, result.hello, { code: 'wrong-cluster', reason: EVIL });
    });
  });
});

after(() => {
  for (const server of servers) server.close();
});

const COMMANDS = [['status'], ['member', 'list'], ['level'], ['log-level'], ['get', 'k']];

for (const format of ['simple', 'table', 'json']) {
  test(`[CLI-150] names and reasons of a node print as text, with -w ${format}`, async () => {
    for (const command of COMMANDS) {
      for (const at of [welcoming, rejecting]) {
        const args = [...command, '--endpoints', at, '-w', format, '--timeout', '1s'];
        const { stdout, stderr } = await runCli(args);
        const what = `${args.join(' ')}: ${JSON.stringify(stdout + stderr)}`;
        assert.match(stdout + stderr, /all is well/, what);
        assert.doesNotMatch(stdout + stderr, /[^\P{Cc}\n\t]|\u202e/u, what);
        assert.doesNotMatch(stdout + stderr, /^2026/m, what);
      }
    }
  });
}

test('[CLI-204] [CLI-205] a node that is too old is named, and asked for no more', async () => {
  const endpoints = ['--endpoints', welcoming];
  const level = await runCli(['log-level', 'debug', ...endpoints]);
  assert.equal(level.code, 1);
  assert.match(
    level.stderr,
    /this node runs a release that does not support this request: upgrade it/,
  );
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-old-'));
  const debug = await runCli(['debug', '-o', join(folder, 'old.tar.gz'), ...endpoints]);
  assert.equal(debug.code, 4, 'the bundle lacks a node');
  assert.match(debug.stderr, /this node runs a release that does not support/);
  assert.doesNotMatch(debug.stderr, /[^\P{Cc}\n]/u);
  rmSync(folder, { recursive: true });
});
