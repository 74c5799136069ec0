/** A connection that breaks a rule is closed with a logged reason, and no other is affected. */
import assert from 'node:assert/strict';
import type { Socket } from 'node:net';
import { afterEach, beforeEach, test } from 'node:test';
import { ConnectionTracker } from '../../src/connections/index.ts';
import type { ClientConnection } from '../../src/transport/index.ts';
import {
  acceptHello,
  decodeClientWelcome,
  decodeHelloReply,
  encodeClientWelcome,
  encodeFrame,
  encodeHello,
  FIRST_FREE_KIND,
  OutgoingBatch,
  PROTOCOL_VERSION,
  receiveFrames,
  type Frame,
} from '../../src/wire/index.ts';
import { encodePeerMessage } from '../../src/transport/message-codec.ts';
import { until } from '../support/until.ts';
import { concat } from './support/bytes.ts';
import { introduce, TcpTestNetwork, type TcpTestNode } from './support/networks.ts';
import { forward, heartbeat, identityOf, nodeId } from './support/recorder.ts';
import { CLIENT_HELLO, clientHello, Rogue } from './support/rogue.ts';

let network: TcpTestNetwork;
let a: TcpTestNode;
let b: TcpTestNode;
const rogues: Rogue[] = [];

beforeEach(async () => {
  network = new TcpTestNetwork({ limits: { maxFrameBytes: 1 << 20 } });
  a = await network.start('a');
  b = await network.start('b');
  introduce(a, b);
  await until('a healthy connection', () => a.transport.snapshotReady(nodeId('b')));
});

afterEach(async () => {
  for (const one of rogues.splice(0)) one.hangUp();
  await network.closeAll();
});

function newRogue(): Rogue {
  const one = new Rogue(b.address);
  rogues.push(one);
  return one;
}

let rounds = 0;
/** Checks that the well-behaved peer still gets through, on its original connection. */
async function assertHealthyPeerUnharmed(): Promise<void> {
  const round = ++rounds;
  a.transport.send(heartbeat('a', 'b', round));
  await until('the healthy peer is heard', () => b.recorder.rounds().includes(round));
  assert.deepEqual(a.recorder.lost, []);
}

async function assertThrownOut(one: Rogue, reason: RegExp): Promise<void> {
  await until('the connection is closed', () => one.closed);
  await until(`logged ${reason}`, () => b.recorder.noticed(reason) === 1);
  assert.ok(b.recorder.notices.every((line) => !line.includes('\n')));
  await assertHealthyPeerUnharmed();
}

function framed(message: Parameters<typeof encodePeerMessage>[1]): Uint8Array {
  const batch = new OutgoingBatch(Number.MAX_SAFE_INTEGER);
  encodePeerMessage(batch, message);
  return concat(batch.take());
}

/** A rogue whose hello was accepted. */
async function insider(): Promise<Rogue> {
  const one = newRogue().greet(identityOf('x'));
  await until('it is let in', () => b.recorder.hasSeen('x'));
  return one;
}

test('[NET-20] an HTTP request', async () => {
  await assertThrownOut(newRogue().send('GET /health HTTP/1.1\r\n\r\n'), /HTTP request\?/);
});

test('[NET-20] garbage', async () => {
  await assertThrownOut(newRogue().send(Buffer.alloc(5000, 0xee)), /not Holdfast's protocol/);
});

test('[NET-20] a protocol version that no release speaks, which gets the reason', async () => {
  const hello = { streamKind: 'peer', version: 2, payload: new Uint8Array(0) } as const;
  const one = newRogue().send(encodeHello(hello));
  await assertThrownOut(one, /runs Holdfast before 0\.8\.0/);
  const reply = decodeHelloReply(one.response()!);
  assert.equal(reply.type === 'refused' && reply.code, 'wrong-version');
});

test('[NET-20] a foreign cluster, which gets the reason', async () => {
  const one = newRogue().greet(identityOf('x', { clusterName: 'foreign' }));
  await assertThrownOut(one, /'x' has the cluster name 'foreign', but 'b' has 'test'/);
  const reply = decodeHelloReply(one.response()!);
  assert.equal(reply.type === 'refused' && reply.code, 'wrong-cluster');
});

test('[NET-20] a hello too long for an unauthenticated client', async () => {
  const payload = new Uint8Array(100_000);
  await assertThrownOut(
    newRogue().send(encodeHello({ streamKind: 'peer', version: PROTOCOL_VERSION, payload })),
    /limit here is/,
  );
});

test('[NET-20] a hello whose identity cannot be read', async () => {
  const payload = Uint8Array.of(1, 2, 3);
  const hello = encodeHello({ streamKind: 'peer', version: PROTOCOL_VERSION, payload });
  await assertThrownOut(newRogue().send(hello), /malformed peer identity/);
});

test('[NET-20] garbage after a proper hello', async () => {
  const one = await insider();
  await assertThrownOut(one.send(Buffer.alloc(500, 0xee)), /'x'.*frame header fails its checksum/);
});

test('[NET-20] a frame over the limit', async () => {
  const one = await insider();
  one.send(framed(forward('x', 'b', new Uint8Array(1 << 20))));
  await assertThrownOut(one, /'x'.*the limit here is 1048576/);
});

test('[NET-20] a frame cut off by the end of the connection', async () => {
  const one = await insider();
  one.send(framed(heartbeat('x', 'b', 999)).subarray(0, 18)).socket.end();
  await assertThrownOut(one, /'x'.*ended in the middle of a frame/);
  assert.ok(!b.recorder.rounds().includes(999));
});

test('[NET-20] a frame with a flipped bit', async () => {
  const one = await insider();
  const frame = framed(heartbeat('x', 'b', 999));
  frame[frame.length - 1]! ^= 1;
  await assertThrownOut(one.send(frame), /'x'.*fails its checksum/);
  assert.ok(!b.recorder.rounds().includes(999));
});

test('[NET-20] a frame that is whole but no message', async () => {
  const one = await insider();
  one.send(encodeFrame(FIRST_FREE_KIND, Uint8Array.of(0xff)));
  await assertThrownOut(one, /'x'.*bytes wanted/);
});

test('[NET-20] a kind of frame that is for no message', async () => {
  const one = await insider();
  one.send(encodeFrame(FIRST_FREE_KIND - 1, new Uint8Array(3)));
  await assertThrownOut(one, /'x'.*unknown kind 15/);
});

test('[LEVEL-4] a kind of message that a later release sends is passed over', async () => {
  const one = await insider();
  one.send(encodeFrame(100, new Uint8Array(3)));
  one.send(framed(heartbeat('x', 'b', 7)));
  await until('what comes after it is heard', () => b.recorder.rounds().includes(7));
});

test('[NET-20] an unknown connection that keeps coming back is logged once', async () => {
  for (let i = 0; i < 5; i++) {
    const one = newRogue().send('GET / HTTP/1.1\r\n\r\n');
    await until('it is thrown out', () => one.closed);
  }
  assert.equal(b.recorder.noticed(/HTTP/), 1);
});

test('[NET-20] a health check that sends nothing is not logged', async () => {
  const one = newRogue();
  await until('it is connected', () => one.socket.readyState === 'open');
  one.socket.end();
  await until('it is gone', () => one.closed);
  await assertHealthyPeerUnharmed();
  assert.deepEqual(b.recorder.notices, []);
});

test('[NET-13] the node says whether a second store gets the id of a connected peer', async () => {
  const first = await insider();
  // Only the node knows which store is on record.
  b.recorder.rejection = 'another node has this name';
  const second = newRogue().greet(identityOf('x', { storeId: 'another' }));
  await assertThrownOut(second, /rejected peer 'x'.*another node has this name/);
  assert.equal(first.closed, false);
  b.recorder.rejection = undefined;
  const third = newRogue().greet(identityOf('x', { storeId: 'another' }));
  await until('the first is closed', () => first.closed);
  third.send(framed(heartbeat('x', 'b', 6000)));
  await until('the new one is heard', () => b.recorder.rounds().includes(6000));
});

test('[NET-16] a peer that reconnects replaces its old connection', async () => {
  const first = await insider();
  const second = newRogue().greet(identityOf('x'));
  await until('the old one is closed', () => first.closed);
  second.send(framed(heartbeat('x', 'b', 5000)));
  await until('the new one is heard', () => b.recorder.rounds().includes(5000));
  assert.deepEqual(b.recorder.notices, []);
});

test('[NET-24] silent unknown connections are limited in number and in time', async () => {
  const limits = { maxPendingConnections: 3, handshakeTimeoutMs: 300 };
  const connections = new ConnectionTracker((_level, line) => b.recorder.notice(line), limits);
  b = await network.start('c', {}, '127.0.0.1:0', { connections });
  const silent = Array.from({ length: 6 }, () => newRogue());
  await until('those over the limit are closed', () => {
    return silent.filter((one) => one.closed).length >= 3;
  });
  assert.ok(b.recorder.noticed(/more than 3 connections are still in their handshake/) === 1);
  await until('the rest is closed in time', () => silent.every((one) => one.closed));
  const welcome = newRogue().greet(identityOf('x'));
  await until('there is room again', () => b.recorder.hasSeen('x'));
  assert.equal(welcome.closed, false);
});

const CLIENT = { streamKind: 'client', version: PROTOCOL_VERSION } as const;

test('[NET-23] a client is handed over with what it sent after its hello', async () => {
  const clients: ClientConnection[] = [];
  b = await network.start('c', {}, '127.0.0.1:0', { onClient: (one) => void clients.push(one) });
  const early = encodeFrame(40, Uint8Array.of(1));
  const one = newRogue().send(concat([clientHello(), early]));
  await until('it is handed over', () => clients.length === 1);
  const { socket, hello, decoder } = clients[0]!;
  assert.deepEqual(hello, CLIENT_HELLO);
  const names = { nodeId: 'c', clusterName: 'test', clusterId: '', leaderAddress: 'x:1' };
  const welcome = names;
  acceptHello(socket, CLIENT, encodeClientWelcome(welcome));
  const frames: Frame[] = [];
  receiveFrames(socket, decoder, { frame: (frame) => void frames.push(frame), closed() {} });
  assert.equal(frames.length, 1, 'what came with the hello is there at once');
  one.send(encodeFrame(41, Uint8Array.of(2)));
  await until('both frames are there', () => frames.length === 2);
  assert.deepEqual(
    frames.map((frame) => frame.kind),
    [40, 41],
  );
  await until('the welcome is there', () => one.received.length > 0);
  const reply = decodeHelloReply(one.response()!);
  assert.ok(reply.type === 'accepted');
  assert.deepEqual(decodeClientWelcome(reply.payload), welcome);
});

test('[NET-23] a rejected client gets the reason, which is also logged', async () => {
  b = await network.start('c', {}, '127.0.0.1:0', {
    onClient: () => assert.fail('not to be handed over'),
  });
  const one = newRogue().send(clientHello({ clusterName: 'elsewhere' }));
  await until('the connection is closed', () => one.closed);
  const reply = decodeHelloReply(one.response()!);
  assert.deepEqual(reply, {
    type: 'refused',
    code: 'wrong-cluster',
    reason:
      "this is cluster 'test', not 'elsewhere': check the client's endpoints and cluster name",
  });
  assert.equal(b.recorder.noticed(/rejected a client.*elsewhere/), 1);
});

test('[NET-23] a node that serves no clients says so', async () => {
  const one = newRogue().send(clientHello());
  await until('the connection is closed', () => one.closed);
  const reply = decodeHelloReply(one.response()!);
  assert.match(reply.type === 'refused' ? reply.reason : '', /serves no clients/);
});

test('[NET-24] connections with a valid hello do not count as unknown', async () => {
  const limits = { maxPendingConnections: 1 };
  const connections = new ConnectionTracker((_level, line) => b.recorder.notice(line), limits);
  b = await network.start('c', {}, '127.0.0.1:0', { connections });
  for (const name of ['x', 'y', 'z']) {
    newRogue().greet(identityOf(name));
    await until('it is let in', () => b.recorder.hasSeen(name));
  }
  assert.deepEqual(b.recorder.notices, []);
});

test('[NET-18] what arrives while the transport closes does not reach the node', async () => {
  const one = await insider();
  one.send(framed(heartbeat('x', 'b', 1)));
  await until('it is heard', () => b.recorder.received.length === 1);
  const closing = b.transport.close();
  one.send(framed(heartbeat('x', 'b', 2)));
  await closing;
  await until('it is closed', () => one.closed);
  assert.equal(b.recorder.received.length, 1);
});

test('[NET-18] closing closes clients too, after what was written to them', async () => {
  let clientSocket: Socket | undefined;
  b = await network.start('c', {}, '127.0.0.1:0', {
    limits: { closeGraceMs: 120_000 },
    onClient({ socket, decoder }) {
      acceptHello(socket, CLIENT, new Uint8Array(0));
      receiveFrames(socket, decoder, { frame() {}, closed() {} });
      clientSocket = socket;
    },
  });
  const one = newRogue().send(clientHello());
  await until('it is in', () => one.received.length > 0);
  const before = one.received.length;
  const farewell = new Uint8Array(4 << 20);
  clientSocket?.write(farewell);
  const closing = b.transport.close();
  await until('it is closed', () => one.closed);
  await closing;
  assert.equal(one.received.length, before + farewell.length);
});
