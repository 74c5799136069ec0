/** The memory that clients can make a node use is limited, and each client gets its own limits. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  encodeQuery,
  encodeRequest,
  REQUEST_FRAME,
  UNFILTERED,
  type Request,
} from '../../src/protocol/index.ts';
import type { FencingToken, SessionId } from '../../src/registry/index.ts';
import { encodeFrame, FrameKind } from '../../src/wire/index.ts';
import type { ServiceLimits } from '../../src/server/index.ts';
import { until } from '../support/until.ts';
import { NetworkClient, NetworkService } from './support/network.ts';
import { put } from './support/registry.ts';
import { delivered, TestService } from './support/service.ts';

const BIG_BYTES = 1_000_000;
const GET_BIG = encodeQuery({ type: 'get', key: 'big' });
/** More than the buffers of both kernels take. */
const MANY = 60;

function get(id: number, query = GET_BIG): Request {
  return { type: 'query', id, timeoutMs: 0, consistency: 'local', query };
}

function watch(id: number, start: string, end: string | undefined): Request {
  return { type: 'watch', id, start, end, from: 1, filter: UNFILTERED };
}

function gets(count: number): Request[] {
  return Array.from({ length: count }, (_, i) => get(i + 1));
}

/** A service that holds the value of `GET_BIG`. */
async function serviceWithBig(limits: Partial<ServiceLimits>): Promise<NetworkService> {
  const service = await NetworkService.start({ service: limits });
  service.node.apply(put('big', new Uint8Array(BIG_BYTES)));
  return service;
}

async function asked(service: NetworkService, count: number): Promise<void> {
  await until(`${count} requests arrive`, () => service.node.status().pendingCommands >= count);
  service.node.turn();
}

/** A client that asks for much and reads nothing. */
async function stuckClient(service: NetworkService): Promise<NetworkClient> {
  const client = await NetworkClient.connect(service);
  client.socket.pause();
  client.send(...gets(MANY));
  await asked(service, MANY);
  return client;
}

function rejectedFor(service: NetworkService, reason: RegExp): boolean {
  return service.log.some((line) => reason.test(line));
}

test('[SRV-39] a client that reads is sent all it asked for, however much that is', async () => {
  const limits = { pauseOutputBytes: 2 * BIG_BYTES, maxOutputBytes: 4 * BIG_BYTES };
  await using service = await serviceWithBig(limits);
  using client = await NetworkClient.connect(service);
  client.send(...gets(MANY));
  await asked(service, MANY);
  const [server] = service.accepted;
  let most = 0;
  await until('everything is answered', () => {
    most = Math.max(most, server?.writableLength ?? 0);
    return client.responses.length === MANY;
  });
  assert.ok(client.responses.every(({ type }) => type === 'ok'));
  assert.ok(most < limits.maxOutputBytes, `${most} bytes waited`);
});

test('[SRV-39] a client that reads very quickly does not hold up the node', async () => {
  const limits = { pauseOutputBytes: 2 * BIG_BYTES, maxOutputBytes: 4 * BIG_BYTES };
  await using service = await serviceWithBig(limits);
  using client = await NetworkClient.connect(service);
  client.send(...gets(MANY));
  const server = service.accepted[0]!;
  let inTurn = 0;
  let most = 0;
  let all = 0;
  // As if the client had read everything at once.
  Object.assign(server, {
    _write(chunk: Buffer, _encoding: string, done: () => void) {
      inTurn += chunk.length;
      done();
    },
    _writev(chunks: { readonly chunk: Buffer }[], done: () => void) {
      for (const { chunk } of chunks) inTurn += chunk.length;
      done();
    },
  });
  await asked(service, MANY);
  while (all < MANY * BIG_BYTES) {
    await new Promise((resolve) => setImmediate(resolve));
    most = Math.max(most, inTurn);
    all += inTurn;
    inTurn = 0;
  }
  assert.ok(most < 3 * limits.pauseOutputBytes, `${most} bytes were answered in one turn`);
});

/** The most bytes that a node sends at once while it serves a client's requests. */
async function mostAtOnce(
  pauseOutputBytes: number,
  say: (client: NetworkClient) => void,
): Promise<number> {
  await using service = await NetworkService.start({ service: { pauseOutputBytes } });
  using client = await NetworkClient.connect(service);
  const socket = service.accepted[0]!;
  const write = socket.write.bind(socket);
  let most = 0;
  socket.write = (chunk: string | Uint8Array): boolean => {
    most = Math.max(most, chunk.length);
    return write(chunk);
  };
  say(client);
  client.send({ type: 'status', id: 9999 });
  await until('everything is answered', () => client.of(9999).length === 1);
  return most;
}

test('[SRV-39] requests that came in one piece are read as fast as responses leave', async () => {
  const most = await mostAtOnce(2000, (client) => {
    client.send(...Array.from({ length: 500 }, (_, i) => ({ type: 'status', id: i + 1 }) as const));
  });
  assert.ok(most < 4000, `${most} bytes were answered at once`);
});

test('[SRV-39] so are pings', async () => {
  const most = await mostAtOnce(2000, ({ frames }) => {
    for (let i = 0; i < 5000; i++) {
      frames.begin();
      frames.end(FrameKind.ping);
    }
  });
  assert.ok(most < 4000, `${most} bytes were answered at once`);
});

test('[SRV-34] a client that takes no responses is disconnected, and others go on', async () => {
  const limits = { pauseOutputBytes: BIG_BYTES, clientStallMs: 200 };
  await using service = await serviceWithBig(limits);
  using other = await NetworkClient.connect(service);
  using stuck = await stuckClient(service);
  await until('the client has disconnected', () => service.service.clients === 1);
  assert.ok(
    rejectedFor(
      service,
      /^warn: .* does not read its responses: \d+ bytes .* 200 ms \(clientStallMs\)/,
    ),
  );
  other.send({ type: 'status', id: 1 });
  await until('the other client is answered', () => other.of(1).length === 1);
  assert.equal(stuck.responses.length, 0);
});

test('[SRV-34] so is one that sends part of a request and then nothing', async () => {
  await using service = await NetworkService.start({ service: { clientStallMs: 200 } });
  using client = await NetworkClient.connect(service);
  const query = new Uint8Array(BIG_BYTES);
  const frame = encodeFrame(REQUEST_FRAME, encodeRequest(get(1, query)));
  client.socket.write(frame.subarray(0, BIG_BYTES / 2));
  await until('the client has disconnected', () => client.closed);
  assert.ok(rejectedFor(service, /sent only part of a request/));
});

test('[SRV-48] when too much waits for all, who took nothing for longest goes first', async () => {
  const bytesLeft = 4 * BIG_BYTES;
  const limits = { pauseOutputBytes: BIG_BYTES, maxBacklogBytes: bytesLeft, clientStallMs: 60_000 };
  await using service = await serviceWithBig(limits);
  const clients: NetworkClient[] = [];
  for (let i = 0; i < 6; i++) clients.push(await stuckClient(service));
  const waiting = service.accepted.map((socket) => (socket.destroyed ? 0 : socket.writableLength));
  assert.ok(
    waiting.reduce((sum, bytes) => sum + bytes) <= bytesLeft,
    `${waiting.join(' + ')} bytes`,
  );
  const gone = service.accepted.map((socket) => socket.destroyed);
  assert.ok(gone[0], 'the first is gone');
  assert.ok(!gone.at(-1), 'the last is not');
  assert.equal(gone.lastIndexOf(true), gone.indexOf(false) - 1, 'in their order');
  assert.ok(rejectedFor(service, /are queued for all clients \(maxBacklogBytes\)/));
  for (const client of clients) client.socket.destroy();
});

test('[SRV-49] clients over the limits, in total or per address, get the reason', async () => {
  for (const name of ['maxClients', 'maxClientsPerAddress']) {
    await using service = await NetworkService.start({ service: { [name]: 2 } });
    using first = await NetworkClient.connect(service);
    using second = await NetworkClient.connect(service);
    await assert.rejects(NetworkClient.connect(service), new RegExp(`overloaded: .*2.*${name}`));
    await assert.rejects(NetworkClient.connect(service), /overloaded/);
    assert.equal(service.log.length, 1, 'one line for both');
    first.socket.destroy();
    await until('one has left', () => service.service.clients === 1);
    using third = await NetworkClient.connect(service);
    assert.ok(!second.closed && !third.closed);
  }
});

test('[SRV-14] what a client watches and waits for is limited in bytes', async () => {
  const service = new TestService({ service: { maxWatchBytesPerClient: 100 } });
  const [greedy, other] = [service.open(), service.open()];
  const place = { session: 1 as SessionId, token: 99 as FencingToken };
  greedy.send(watch(1, 'a'.repeat(40), 'b'.repeat(40)));
  greedy.send({ type: 'awaitGrant', id: 2, name: 'l'.repeat(21), ...place });
  greedy.send(watch(3, 'a'.repeat(10), 'b'.repeat(10)), watch(4, 'a', 'b'));
  other.send(watch(1, 'a'.repeat(40), 'b'.repeat(40)));
  await delivered();
  const rejection = greedy.single(2);
  assert.ok(rejection?.type === 'error' && rejection.code === 'overloaded');
  assert.match(rejection.message, /100 bytes together, the limit \(maxWatchBytesPerClient\)/);
  assert.equal(greedy.single(3)?.type, 'watchStarted');
  assert.equal(greedy.single(4)?.type, 'error');
  assert.equal(other.single(1)?.type, 'watchStarted');
  greedy.send({ type: 'cancel', id: 1 }, watch(5, 'a', 'b'));
  await delivered();
  assert.equal(greedy.single(5)?.type, 'watchStarted', 'what ended makes room');
});

test('[SRV-14] so are the bytes of its requests in flight', async () => {
  const service = new TestService({ service: { maxRequestBytesInFlight: 100 } });
  const client = service.open();
  const long = encodeQuery({ type: 'get', key: 'k'.repeat(90) });
  client.send(get(1, long), get(2, long));
  await delivered();
  const rejection = client.single(2);
  assert.match(rejection?.type === 'error' ? rejection.message : '', /maxRequestBytesInFlight/);
  service.node.turn();
  client.send(get(3, long));
  service.node.turn();
  await delivered();
  assert.deepEqual([client.single(1)?.type, client.single(3)?.type], ['ok', 'ok']);
});

test('[REG-85] a watch and a wait for a lock name no longer key than there can be', async () => {
  const service = new TestService({ registry: { maxKeyBytes: 10 } });
  const client = service.open();
  const long = 'k'.repeat(11);
  const place = { session: 1 as SessionId, token: 99 as FencingToken };
  client.send(watch(1, long, undefined), watch(2, '', long));
  client.send({ type: 'awaitGrant', id: 3, name: long, ...place });
  client.send(watch(4, 'k'.repeat(10), `${'k'.repeat(10)}\0`));
  service.node.turn();
  await delivered();
  for (const id of [1, 2, 3]) {
    const rejection = client.single(id);
    assert.ok(rejection?.type === 'error' && rejection.code === 'too-large', `request ${id}`);
    assert.match(rejection.message, /11 bytes: the limit is 10 \(maxKeyBytes\)/);
  }
  assert.equal(client.single(4)?.type, 'watchStarted');
});
