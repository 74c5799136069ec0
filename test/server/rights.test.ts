/** Requests other than commands: who may make them, and what ends when a right is revoked. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HoldfastError, NEWEST_LEVEL } from '../../src/base/index.ts';
import { decodeEvents, UNFILTERED, type Request, type Response } from '../../src/protocol/index.ts';
import {
  decodeLeaseResponse,
  encodeLeaseQuery,
  encodeQuery,
  GUEST,
  NODE,
  queueKey,
  withLeaseLogin,
  type SessionId,
} from '../../src/registry/index.ts';
import { encoded, put } from './support/registry.ts';
import { ClosedService, toRead } from './support/rights.ts';
import { delivered, TestChannel, TestService } from './support/service.ts';

const NOTHING: readonly [] = [];
const watch = { type: 'watch', from: 0, filter: UNFILTERED } as const;
const same = { id: 1, timeoutMs: 0 } as const;

async function settle(service: TestService): Promise<void> {
  for (let turn = 0; turn < 4; turn++) {
    service.node.turn();
    service.schedule.drain();
    await delivered();
  }
}

async function responseTo(
  service: TestService,
  client: TestChannel,
  request: Request,
): Promise<Response | undefined> {
  client.send(request);
  await settle(service);
  return client.single(request.id);
}

function rejection(response: Response | undefined): string {
  assert.equal(response?.type, 'error', JSON.stringify(response));
  return response?.type === 'error' ? response.code : '';
}

/** The keys of all changes that a watch was sent. */
function keysSent(client: TestChannel, id: number): string[] {
  return client.of(id).flatMap((response) => {
    if (response.type !== 'watchEvents') return [];
    const revisions = decodeEvents(response.payload);
    return revisions.flatMap(({ events }) => events.map(({ record }) => record.key));
  });
}

test('[SM-144] earlier clients can read why a query is rejected', async () => {
  const service = new ClosedService();
  const client = service.client('ann', [toRead('a', 'b')]);
  const ask = (id: number, key: string): Promise<Response | undefined> => {
    const query = encodeQuery({ type: 'get', key });
    return responseTo(service, client, { ...same, id, type: 'query', consistency: 'local', query });
  };
  assert.equal((await ask(1, 'a'))?.type, 'ok');
  const denied = await ask(2, 'b');
  assert.equal(rejection(denied), 'denied');
  assert.match(
    JSON.stringify(denied),
    /ann.* may not read key .*"b.*holdfast role grant ROLE read/,
  );
});

test('[SM-145] a watch is sent nothing from a state in which its right is gone', async () => {
  const service = new ClosedService();
  const client = service.client('ann', [toRead('a', 'c')]);
  client.send(
    { ...watch, id: 1, start: 'a', end: 'b' },
    { ...watch, id: 2, start: 'b', end: 'c' },
    { ...watch, id: 3, start: 'b', end: 'b\0' },
  );
  await settle(service);
  service.write(put('a', '1'));
  service.write(put('b', '1'));
  await settle(service);
  // The watches get all three changes in one batch.
  service.write(put('b', 'before'));
  service.role('ann', [toRead('a', 'b')]);
  service.write(put('b', 'after'));
  await settle(service);
  assert.deepEqual(keysSent(client, 1), ['a']);
  for (const id of [2, 3]) {
    assert.deepEqual(keysSent(client, id), ['b']);
    const end = client.of(id).at(-1);
    assert.ok(end?.type === 'watchEnded' && end.code === 'stopped', JSON.stringify(end));
  }
  const again = { ...watch, id: 4, start: 'b', end: 'c' } as const;
  assert.equal(rejection(await responseTo(service, client, again)), 'denied');
  service.role('ann', [toRead('a', 'c')]);
  client.send({ ...again, id: 5 });
  await settle(service);
  assert.equal(client.of(5)[0]?.type, 'watchStarted');
});

test('[SM-145] a watch that receives nothing ends, too, and other changes end none', async () => {
  const service = new ClosedService();
  const client = service.client('ann', [toRead('a', 'b')]);
  client.send({ ...watch, id: 1, start: 'a', end: 'b' });
  await settle(service);
  service.role('other', [toRead('a', 'b')]);
  await settle(service);
  assert.equal(client.of(1).length, 1);
  service.role('ann', NOTHING);
  await settle(service);
  assert.equal(client.of(1).at(-1)?.type, 'watchEnded');
});

test('[SM-145] a watch that reads history ends, even if not notified of the change', async () => {
  const service = new ClosedService({ service: { watchSliceBytes: 1000 } });
  const client = service.client('ann', [toRead('a', 'b')]);
  for (let i = 0; i < 200; i++) service.write(put('a', 'x'.repeat(100)));
  client.send({ ...watch, id: 1, start: 'a', end: 'b', from: 1 });
  service.schedule.step();
  await delivered();
  const { length } = keysSent(client, 1);
  assert.ok(length > 0 && length < 200, String(length));
  service.role('ann', NOTHING);
  // The service is not notified while a long command is unfinished, and watches keep reading.
  service.schedule.drain();
  await delivered();
  assert.equal(keysSent(client, 1).length, length);
  assert.equal(client.of(1).at(-1)?.type, 'watchEnded');
});

test('[SM-145] watches of machines and of places in queues end with their rights', async () => {
  const service = new ClosedService();
  const machine = { kind: 'machines', verbs: ['read'], start: 'm', end: 'm\0' } as const;
  const lock = { kind: 'keys', verbs: ['lock'], start: 'job', end: 'job\0' } as const;
  const client = service.client('ann', [machine, lock]);
  const place = queueKey('job', 7 as SessionId);
  client.send(
    { ...watch, id: 1, start: '\0vm\0', end: '\0vm\x01' },
    { ...watch, id: 2, start: place, end: `${place}\0`, isPlace: true },
    { ...watch, id: 3, start: '\0vn\0', end: '\0vn\x01' },
  );
  await settle(service);
  assert.deepEqual(
    [1, 2, 3].map((id) => client.single(id)?.type),
    ['watchStarted', 'watchStarted', 'error'],
  );
  service.role('ann', [machine]);
  await settle(service);
  assert.deepEqual([client.of(1).length, client.of(2).at(-1)?.type], [1, 'watchEnded']);
  service.role('ann', NOTHING);
  await settle(service);
  assert.equal(client.of(1).at(-1)?.type, 'watchEnded');
});

test('[SM-146] a backup takes its right, and ends when that is taken away', async () => {
  const service = new ClosedService({ service: { watchWindowBytes: 1000 } });
  for (let i = 0; i < 60; i++) service.write(put(`k${i}`, new Uint8Array(20_000)));
  const backup = { ...same, type: 'backup', consistency: 'linearizable' } as const;
  const reader = service.client('reader', [toRead('', undefined)]);
  assert.equal(rejection(await responseTo(service, reader, backup)), 'denied');
  const client = service.client('ann', NOTHING, ['backup']);
  client.send(backup);
  await settle(service);
  const { length } = client.of(1);
  assert.equal(client.of(1).at(-1)?.type, 'backupChunk');
  service.role('ann', NOTHING);
  client.send({ type: 'watchCredit', id: 1, bytes: 1_000_000 });
  service.schedule.drain();
  await delivered();
  assert.equal(rejection(client.of(1).at(-1)), 'denied');
  assert.equal(client.of(1).length, length + 1);
});

const REMOVE = { ...same, type: 'member', change: { type: 'remove', id: 'b' } } as const;

test('[SM-147] a node learns of the latest rights before it acts for an operator', async () => {
  const service = new ClosedService();
  const client = service.client('ann', NOTHING, ['admin']);
  client.send(REMOVE);
  service.role('ann', NOTHING);
  await settle(service);
  assert.equal(rejection(client.single(1)), 'denied');
  assert.deepEqual(service.node.membershipChanges, []);
  service.role('ann', NOTHING, ['admin', 'operate']);
  assert.equal((await responseTo(service, client, { ...REMOVE, id: 2 }))?.type, 'ok');
  const transfer = { ...same, id: 3, type: 'transfer', to: '' } as const;
  assert.equal((await responseTo(service, client, transfer))?.type, 'ok');
  assert.deepEqual([service.node.membershipChanges.length, service.node.transfers.length], [1, 1]);
});

test('[SM-147] a node that has yet to apply that there are users waits for that', async () => {
  const service = new TestService();
  service.node.level = NEWEST_LEVEL;
  const guest = new TestChannel(service.service, GUEST);
  service.node.barrierError = new HoldfastError('no-quorum', 'cut off');
  assert.equal(rejection(await responseTo(service, guest, REMOVE)), 'no-quorum');
  assert.deepEqual(service.node.membershipChanges, []);
});

test('[SM-147] without a quorum a node goes by the rights that it knows', async () => {
  const service = new ClosedService();
  service.fail(new HoldfastError('no-quorum', 'cut off'));
  const client = service.client('ann', NOTHING, ['operate', 'admin']);
  const quarantine = { ...same, type: 'maintain', action: 'quarantine' } as const;
  assert.equal((await responseTo(service, client, quarantine))?.type, 'ok');
  assert.equal(rejection(await responseTo(service, client, { ...REMOVE, id: 2 })), 'no-quorum');
  const guest = new TestChannel(service.service, GUEST);
  assert.equal(rejection(await responseTo(service, guest, quarantine)), 'not-logged-in');
  assert.deepEqual(service.maintained, ['quarantine']);
});

test('[SM-147] any client may ask for the status, and operators for the log', async () => {
  const service = new ClosedService();
  const guest = new TestChannel(service.service, GUEST);
  assert.equal((await responseTo(service, guest, { type: 'status', id: 1 }))?.type, 'status');
  const diagnose = { type: 'examine', id: 2, diagnostic: { type: 'log' } } as const;
  assert.equal(rejection(await responseTo(service, guest, diagnose)), 'not-logged-in');
  // This node has no diagnostics, which only authorized users learn.
  const operator = service.client('ann', NOTHING, ['operate']);
  assert.equal(rejection(await responseTo(service, operator, diagnose)), 'invalid-argument');
});

test('[SM-148] only the user of a session waits for its lock', async () => {
  const service = new ClosedService();
  const asked = { ttlMs: 60_000, label: '', metadata: new Uint8Array(0), trapExits: false };
  service.write(encoded({ type: 'openSession', ...asked }));
  const session = service.node.appliedIndex as SessionId;
  const wait = { type: 'awaitGrant', id: 1, name: 'job', session, token: 1 } as Request;
  const outsider = service.client('ann', NOTHING);
  assert.equal(rejection(await responseTo(service, outsider, wait)), 'denied');
  const owner = new TestChannel(service.service, NODE);
  assert.equal((await responseTo(service, owner, wait))?.type, 'ok');
});

test('[SM-150] the node, not the client, names the renewing user to the leader', async () => {
  const service = new ClosedService();
  service.node.registry.leaderSide.elected(0);
  const asked = { ttlMs: 60_000, label: '', metadata: new Uint8Array(0), trapExits: false };
  service.write(encoded({ type: 'openSession', ...asked }));
  const sessions = [service.node.appliedIndex as SessionId];
  const query = encodeLeaseQuery({ type: 'keepAlive', sessions });
  const renew = { ...same, type: 'leaderQuery', query } as const;
  const renewed = async (client: TestChannel, id: number): Promise<unknown> => {
    const response = await responseTo(service, client, { ...renew, id });
    return response?.type === 'ok' ? decodeLeaseResponse(response.payload) : rejection(response);
  };
  const [owner, guest] = [NODE, GUEST].map((login) => new TestChannel(service.service, login));
  const outsider = service.client('ann', NOTHING);
  assert.deepEqual(await renewed(owner!, 1), { type: 'keepAlive', ttlMs: [60_000] });
  assert.deepEqual(await renewed(outsider, 1), { type: 'keepAlive', ttlMs: [0] });
  assert.equal(await renewed(guest!, 1), 'not-logged-in');
  const forged = { ...renew, id: 2, query: withLeaseLogin(NODE, query) } as const;
  assert.equal(rejection(await responseTo(service, outsider, forged)), 'invalid-command');
});
