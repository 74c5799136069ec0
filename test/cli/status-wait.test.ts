/** status --all --wait, at nodes whose reports change with each request. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { test, type TestContext } from 'node:test';
import type { StatusReport } from '../../src/protocol/index.ts';
import { freePorts } from '../support/ports.ts';
import { serveAsNode } from './fake-node.ts';
import { runCli, type CliResult } from './run-cli.ts';

/** What a node reports to its nth connection, beyond being ready; undefined while it is down. */
type Script = (count: number) => Partial<StatusReport> | undefined;

/** Runs the command with --all and the endpoint of `a`, which leads, or else with each endpoint. */
async function waitFor(
  t: TestContext,
  wait: string,
  scripts: Record<string, Script>,
  all = true,
): Promise<CliResult> {
  const ports = await freePorts(Object.keys(scripts).length);
  const members = Object.keys(scripts).map((id, at) => ({
    id,
    address: `127.0.0.1:${ports[at]}`,
    role: 'voter' as const,
  }));
  const indexes = { term: 1, commitIndex: 1, appliedIndex: 1, snapshotIndex: 0, lastIndex: 1 };
  const names = { store: 'file', storeId: '', clusterName: 'c', clusterId: 'c', unhealthy: '' };
  const level = { level: 7, release: '0.8.0', newestLevel: 7, waitsFor: '' };
  const common = { ...indexes, ...names, level, revision: 1, role: 'follower', leaderAddress: '' };
  for (const [at, { id, address }] of members.entries()) {
    let count = 0;
    const server = createServer((socket) => {
      const report = scripts[id]!(++count);
      const status = { ...common, id, address, members, leader: 'a', ready: true, ...report };
      if (report === undefined) socket.destroy();
      else serveAsNode(socket, id, (request) => ({ type: 'status', id: request.id, status }));
    });
    t.after(() => void server.close());
    await once(server.listen(ports[at], '127.0.0.1'), 'listening');
  }
  const endpoints = members.map(({ address }) => address);
  const scope = all ? ['--all', '--endpoints', endpoints[0]!] : ['--endpoints', endpoints.join()];
  return await runCli(['status', '--wait', wait, ...scope]);
}

const MISSING = { missing: 'b at host:1 has not responded for 4 s' };

test('[CLI-570] it waits while the leader still misses a member that is ready', async (t) => {
  const { code, stdout } = await waitFor(t, '1m', {
    a: (n) => (n < 3 ? MISSING : {}),
    b: () => ({}),
  });
  assert.equal(code, 0);
  assert.doesNotMatch(stdout, /has not responded/);
  const late = await waitFor(t, '50ms', { a: () => MISSING, b: () => ({}) });
  assert.equal(late.code, 1);
  assert.match(late.stderr, /not ready in time: b at host:1 has not responded/);
});

test('[CLI-570] it waits for all members, though the named node was down at first', async (t) => {
  const { code, stdout } = await waitFor(t, '1m', {
    a: (n) => (n < 2 ? undefined : {}),
    b: (n) => ({ ready: n > 1 }),
  });
  assert.equal(code, 0);
  assert.match(stdout, /^b .* yes/m);
});

test('[CLI-570] a member that stays down is named by its id', async (t) => {
  const { code, stderr } = await waitFor(t, '50ms', { a: () => ({}), b: () => undefined });
  assert.equal(code, 1);
  assert.match(stderr, /not ready in time: b: /);
});

test('[CLI-570] a node of another cluster is reported, though it is ready', async (t) => {
  const scripts = { a: () => ({}), b: () => ({ clusterId: 'other', leader: 'b' }) };
  const conflict = /different clusters.*\(a at \S+ in c; b at \S+ in other\)/;
  const members = await waitFor(t, '50ms', scripts);
  assert.equal(members.code, 1);
  assert.match(members.stderr, conflict);
  const endpoints = await waitFor(t, '1m', scripts, false);
  assert.equal(endpoints.code, 0);
  assert.match(endpoints.stderr, conflict);
});
