import assert from 'node:assert/strict';
import { hostname } from 'node:os';
import { test } from 'node:test';
import type { Request } from '../../src/protocol/index.ts';
import {
  encodeBatch,
  encodeQuery,
  encodeSessionMetadata,
  EXCLUSIVE,
  type FencingToken,
  type RegistryCommand,
  type SessionId,
} from '../../src/registry/index.ts';
import { until } from '../support/until.ts';
import { NetworkClient, NetworkService } from './support/network.ts';
import { encoded, put } from './support/registry.ts';
import { delivered, TestService } from './support/service.ts';

const TICKS_PER_MS = 100;
const NOTHING = new Uint8Array(0);

function propose(id: number, command: RegistryCommand): Request {
  return { type: 'propose', id, timeoutMs: 0, command: encoded(command) };
}

function openSession(host: string): Uint8Array {
  const client = { name: 'report.js', host, pid: process.pid };
  const metadata = encodeSessionMetadata({ client, metadata: NOTHING });
  return encoded({ type: 'openSession', ttlMs: 9_000, label: '', metadata, trapExits: false });
}

test('[WHO-5] the log names what operators ask for, and the result', async () => {
  const { node, open, log } = new TestService();
  node.registry.levelRaised(2, { index: 0, term: 1, time: 0 });
  const client = open();
  const asked = { timeoutMs: 0 } as const;
  const add = { type: 'add', id: 'd', address: 'd:1', promote: true } as const;
  client.send(
    { ...asked, type: 'member', id: 1, change: add },
    { ...asked, type: 'member', id: 2, change: { type: 'remove', id: 'refused' } },
    { ...asked, type: 'transfer', id: 3, to: 'b' },
    { ...asked, type: 'maintain', id: 4, action: 'quarantine' },
  );
  await delivered();
  const breaking = { type: 'breakLock', name: 'jobs\nx', token: 7 as FencingToken } as const;
  client.send(
    propose(5, { ...breaking, reason: 'stuck' }),
    propose(6, { type: 'changeLimits', limits: { maxSessions: 9 } }),
    { type: 'propose', id: 7, timeoutMs: 0, command: put('k', 'v') },
  );
  node.turn();
  await delivered();
  const by = 'info: the program of this node asked to';
  assert.deepEqual(
    log.map((line) => line.replace(/^(.*not-held): .*/, '$1')),
    [
      `${by} add member d at d:1: done`,
      `${by} remove member refused: membership-refused: a change is under way`,
      `${by} transfer leadership to b: done`,
      `${by} put this node into quarantine: done`,
      `${by} break lock 'jobs\\nx' (token 7, reason: 'stuck'): not-held`,
      `${by} set limits maxSessions=9: done`,
    ],
  );
});

test('[WHO-5] closing a session is logged when another client opened it', async () => {
  const { node, open, log } = new TestService();
  node.apply(openSession(hostname()));
  node.apply(openSession('web-1'));
  const client = open();
  const closing = [1, 2].map((id) =>
    propose(id, { type: 'closeSession', session: id as SessionId }),
  );
  client.send(...closing);
  node.turn();
  await delivered();
  const whose = `session 2 of report.js on web-1 (pid ${process.pid})`;
  assert.deepEqual(log, [`info: the program of this node asked to close ${whose}: done`]);
});

test('[WHO-6] a slow request is logged with its key, client and stages', async () => {
  const { node, open, log } = new TestService();
  node.registry.levelRaised(3, { index: 0, term: 1, time: 0 });
  const { clock } = node;
  const client = open();
  const lock = { type: 'lock', name: 'jobs', wait: false, metadata: NOTHING } as const;
  const get = encodeQuery({ type: 'get', key: 'a' });
  const both = encodeBatch([put('a', 'x'), put('b', 'x')]);
  client.send(
    { type: 'propose', id: 1, timeoutMs: 0, command: put('config/rate', 'x') },
    { type: 'query', id: 2, timeoutMs: 0, consistency: 'linearizable', query: get },
    propose(3, { ...lock, terms: EXCLUSIVE }),
    { type: 'propose', id: 4, timeoutMs: 0, command: both },
  );
  clock.ticks += 300 * TICKS_PER_MS;
  const takenAt = clock.ticks;
  clock.ticks += 699 * TICKS_PER_MS;
  const decidedAt = clock.ticks;
  clock.passed(takenAt, decidedAt);
  const apply = node.apply.bind(node);
  node.apply = (command) => {
    clock.ticks += TICKS_PER_MS;
    clock.passed(takenAt, decidedAt);
    return apply(command);
  };
  node.turn();
  await delivered();
  assert.deepEqual(log, [
    "warn: slow request: put 'config/rate' by the program of this node took " +
      '1000 ms: queued 300 ms, committed in 699 ms, applied in 1 ms, responded in 0 ms',
    "warn: slow request: get 'a' by the program of this node took " +
      '1000 ms: queued 300 ms, confirmed in 699 ms, applied in 1 ms, responded in 0 ms',
    "warn: slow request: lock 'jobs' by the program of this node took " +
      '1001 ms: queued 300 ms, committed in 699 ms, applied in 2 ms, responded in 0 ms; ' +
      'it failed: invalid-argument',
    "warn: slow request: 2 commands from put 'a' on by the program of this node took " +
      '1002 ms: queued 300 ms, committed in 699 ms, applied in 3 ms, responded in 0 ms',
  ]);
});

test('[WHO-6] a query that itself takes long is logged', async () => {
  const service = new TestService();
  const { node, open, log } = service;
  const query = node.registry.query.bind(node.registry);
  node.registry.queryInSteps = (request) => {
    service.unseenMs = 1_500;
    return query(request);
  };
  node.clock.ticks = 1;
  const get = encodeQuery({ type: 'get', key: 'a' });
  open().send({ type: 'query', id: 1, timeoutMs: 0, consistency: 'linearizable', query: get });
  node.clock.passed(1, 1);
  node.turn();
  await delivered();
  assert.deepEqual(log, [
    "warn: slow request: get 'a' by the program of this node took " +
      '1500 ms: queued 0 ms, confirmed in 0 ms, applied in 0 ms, responded in 1500 ms',
  ]);
});

test('[WHO-6] of many slow requests a few are logged, and the others counted', async () => {
  for (const slowRequestMs of [1_000, 0]) {
    const { node, open, log, timers } = new TestService({ service: { slowRequestMs } });
    const client = open();
    const command = put('k', 'v');
    const requests = Array.from({ length: 12 }, (_, i) => i + 1);
    client.send(...requests.map((id) => ({ type: 'propose', id, timeoutMs: 0, command }) as const));
    node.clock.ticks += 2_000 * TICKS_PER_MS;
    node.turn();
    await delivered();
    for (const timer of timers) timer();
    const lines = log.filter((line) => line.includes('slow request'));
    assert.equal(lines.length, slowRequestMs === 0 ? 0 : 6);
    if (slowRequestMs > 0) assert.match(lines.at(-1) ?? '', /: 7 more slow requests/);
  }
});

test('[WHO-6] a service that closes counts slow requests, and leaves no timer behind', () => {
  const { node, open, log, timers, service } = new TestService();
  const command = put('k', 'v');
  const ids = Array.from({ length: 7 }, (_, i) => i + 1);
  open().send(...ids.map((id) => ({ type: 'propose', id, timeoutMs: 0, command }) as const));
  node.clock.ticks += 2_000 * TICKS_PER_MS;
  service.close();
  assert.deepEqual(timers, []);
  assert.match(log.at(-1) ?? '', /: 2 more slow requests/);
});

test('[WHO-4] the log names a client by program, host, pid and address', async () => {
  await using server = await NetworkService.start({ logsDebug: true });
  const program = { name: 'report.js', host: 'web-1', pid: 17 };
  const client = await NetworkClient.connect(server, { program });
  client.send({ type: 'transfer', id: 1, timeoutMs: 0, to: '' });
  await until('an answer', () => client.responses.length > 0);
  client.socket.destroy();
  await until('the end in the log', () => server.log.length === 3);
  const lines = server.log.map((line) => line.replace(/127\.0\.0\.1:\d+/, 'ADDRESS'));
  const named = 'report.js on web-1 (pid 17, ADDRESS)';
  assert.deepEqual(lines, [
    `debug: ${named} connected`,
    `info: ${named} asked to transfer leadership: done`,
    `debug: ${named} disconnected`,
  ]);
});
