import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HoldfastError } from '../../src/base/index.ts';
import type { Request } from '../../src/protocol/index.ts';
import {
  encodeBatch,
  encodeQuery,
  type RegistryCommand,
  type SessionId,
  type TxnOp,
} from '../../src/registry/index.ts';
import { AuditLog } from '../../src/server/audit/audit-log.ts';
import { encoded, put, remove } from './support/registry.ts';
import { delivered, TestService } from './support/service.ts';

const SECRET = 'do-not-show-this';
const NOTHING = new Uint8Array(0);

/** A service that records the lines of its audit file without time and client. */
function audited(): { readonly service: TestService; readonly lines: () => unknown[] } {
  const texts: string[] = [];
  const file = { metrics: [], append: (line: string) => void texts.push(line) };
  const service = new TestService({ audit: new AuditLog(file, () => 0) });
  service.node.registry.levelRaised(3, { index: 0, term: 1, time: 0 });
  const lines = (): unknown[] =>
    texts.splice(0).map((text) => {
      assert.ok(!text.includes(SECRET), text);
      const { time, client, host, pid, ...line } = JSON.parse(text) as Record<string, unknown>;
      assert.equal(time, '1970-01-01T00:00:00.000Z');
      assert.equal(client, 'the program of this node');
      assert.deepEqual([typeof host, pid], ['string', process.pid]);
      return line;
    });
  return { service, lines };
}

function sent(id: number, command: Uint8Array): Request {
  return { type: 'propose', id, timeoutMs: 0, command };
}

function putOp(key: string): TxnOp {
  return { type: 'put', key, value: Buffer.from(SECRET), ttlMs: 0, ephemeral: false };
}

/** Runs `success` while there is no key `x/1`. */
function txn(success: readonly TxnOp[], failure: readonly TxnOp[] = []): Uint8Array {
  const key = { start: 'x/1', end: 'x/1\0' };
  const compare = { ...key, target: 'version', operator: 'equal', operand: 0 } as const;
  return encoded({ type: 'txn', compares: [compare], success, failure });
}

const done = { result: 'done' };

test('[WHO-10] each write has a line with its names and result, and no value', async () => {
  const { service, lines } = audited();
  const client = service.open();
  const mapPut = { type: 'mapPut', map: 'm', created: 0, key: 'k', value: Buffer.from(SECRET) };
  const commands = [
    put('a "b"\x9b\xff', SECRET),
    remove('absent'),
    encoded({ type: 'closeSession', session: 9 as SessionId }),
    encoded(mapPut as RegistryCommand),
    encoded({ type: 'changeLimits', limits: { maxSessions: 9 } }),
    encoded({ type: 'openSession', ttlMs: 9_000, label: '', metadata: NOTHING, trapExits: false }),
  ];
  client.send(...commands.map((command, i) => sent(i + 1, command)));
  const get = encodeQuery({ type: 'get', key: 'a' });
  client.send({ type: 'query', id: 20, timeoutMs: 0, consistency: 'local', query: get });
  service.node.turn();
  await delivered();
  assert.deepEqual(lines(), [
    { request: 'put', keys: ['a "b"\ufffd\ufffd'], revision: 2, ...done },
    { request: 'closeSession', session: 9, result: 'session-expired' },
    { request: 'mapPut', maps: ['m'], keys: ['k'], result: 'no-such-map' },
    { request: 'changeLimits', action: 'set limits maxSessions=9', revision: 2, ...done },
    { request: 'openSession', session: 6, revision: 2, ...done },
  ]);
});

test('[WHO-10] what operators ask for has a line, and so has what the node rejects', async () => {
  const { service, lines } = audited();
  const client = service.open();
  const change = { type: 'remove', id: 'refused' } as const;
  client.send(
    { type: 'member', id: 1, timeoutMs: 0, change },
    { type: 'backup', id: 2, timeoutMs: 0, consistency: 'local' },
    { type: 'status', id: 3 },
    sent(4, encoded({ type: 'tick' })),
  );
  service.node.turn();
  await delivered();
  client.channel.close();
  service.service.quarantine('it differs');
  service.open().send(sent(1, put('k', SECRET)));
  await delivered();
  assert.deepEqual(lines(), [
    { request: 'tick', result: 'invalid-command' },
    { request: 'member', action: 'remove member refused', result: 'membership-refused' },
    { request: 'backup', result: 'connection-lost' },
    { request: 'put', keys: ['k'], result: 'quarantined' },
  ]);
});

test('[WHO-11] a write has its line when its client has cancelled it or has gone', async () => {
  const { service, lines } = audited();
  const client = service.open();
  client.send(sent(1, put('a', SECRET)), { type: 'cancel', id: 1 }, sent(2, put('b', SECRET)));
  await delivered();
  client.channel.close();
  assert.deepEqual(lines(), []);
  service.node.turn();
  assert.deepEqual(lines(), [
    { request: 'put', keys: ['a'], revision: 2, ...done },
    { request: 'put', keys: ['b'], revision: 3, ...done },
  ]);
});

test('[WHO-12] a transaction has the names that its branch changed', async () => {
  const { service, lines } = audited();
  const client = service.open();
  const nested = { type: 'txn', compares: [], success: [putOp('deep')], failure: [] } as const;
  const all = { start: 'x/', end: 'x0' };
  const branch: TxnOp[] = [putOp('x/1'), { type: 'get', key: 'read' }, nested];
  const many = Array.from({ length: 103 }, (_, i) => putOp(`many/${i}`));
  client.send(
    sent(1, txn(branch, [putOp('not-run')])),
    sent(2, txn([putOp('not-run')], [{ type: 'get', key: 'read' }])),
    sent(
      3,
      txn(
        [],
        [
          { type: 'deleteRange', ...all },
          { type: 'delete', key: 'absent' },
        ],
      ),
    ),
    sent(4, encodeBatch([txn(many), remove('deep')])),
  );
  service.node.turn();
  await delivered();
  const keys = Array.from({ length: 100 }, (_, i) => `many/${i}`);
  assert.deepEqual(lines(), [
    { request: 'txn', keys: ['x/1', 'deep'], revision: 2, ...done },
    { request: 'txn', ranges: [{ from: 'x/', to: 'x0' }], revision: 3, ...done },
    { request: 'txn', keys, more: 3, revision: 4, ...done },
    { request: 'delete', keys: ['deep'], revision: 5, ...done },
  ]);
});

test('[WHO-10] a write that may have been carried out says so', async () => {
  const { service, lines } = audited();
  const client = service.open();
  service.node.propose = (_command, response) => {
    const error = new HoldfastError('timeout', 'no answer', { outcome: 'unknown' });
    response({ type: 'error', error });
  };
  client.send(sent(1, encodeBatch([put('a', SECRET), put('b', SECRET)])));
  await delivered();
  const unknown = { result: 'timeout', outcome: 'unknown' };
  assert.deepEqual(lines(), [
    { request: 'put', keys: ['a'], ...unknown },
    { request: 'put', keys: ['b'], ...unknown },
  ]);
});

test('[WHO-850] a flood of failed logins leaves few lines, and hides no other address', () => {
  const lines: Record<string, unknown>[] = [];
  const append = (line: string): void => void lines.push(JSON.parse(line) as (typeof lines)[0]);
  const audit = new AuditLog({ metrics: [], append }, () => 0);
  const fail = (address: string): void =>
    audit.loginFailed({ method: 'token', name: '' }, 'not-logged-in', {
      address,
      certificateNames: [],
    });
  for (let port = 1; port <= 1000; port++) fail(`10.0.0.1:${port}`);
  assert.equal(lines.length, 30);
  for (let host = 2; host <= 200; host++) fail(`10.0.0.${host}`);
  assert.deepEqual([lines.length, lines[30]?.['address']], [120, '10.0.0.2']);
  audit.close();
  assert.equal(lines.at(-1)?.['omittedLines'], 1199 - 120);
});
