/** Nodes, replicas and clients before 0.8.0 are rejected, with the step to take. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type AddressInfo, type Socket } from 'node:net';
import { afterEach, beforeEach, test, type TestContext } from 'node:test';
import { ByteWriter, FieldWriter } from '../../src/base/index.ts';
import { encodeIdentity } from '../../src/transport/identity-codec.ts';
import type { PeerIdentity } from '../../src/transport/index.ts';
import {
  acceptHello,
  decodeHelloReply,
  encodeHello,
  readHello,
  rejectHello,
  UNKNOWN_HELLO,
  type Hello,
} from '../../src/wire/index.ts';
import { until } from '../support/until.ts';
import { TcpTestNetwork, type TcpTestNode } from './support/networks.ts';
import { identityOf, nodeId } from './support/recorder.ts';
import { Rogue } from './support/rogue.ts';

const ADVICE = /upgrade nodes and clients to 0\.8\.0 first, or stop all nodes and upgrade them/;

let network: TcpTestNetwork;
let node: TcpTestNode;
let clients: number;

beforeEach(async () => {
  clients = 0;
  network = new TcpTestNetwork({ onClient: ({ socket }) => void (clients++, socket.destroy()) });
  node = await network.start('a');
});

afterEach(() => network.closeAll());

function peerOf(release: string): PeerIdentity {
  return identityOf('x', { release: { ...identityOf('x').release, release } });
}

/** Returns the reason, after checking that it has come in the version of the hello. */
async function rejectionOf(hello: Hello): Promise<string> {
  const old = new Rogue(node.address).send(encodeHello(hello));
  await until('the connection is closed', () => old.closed);
  assert.equal(old.received.readUInt16LE(4), hello.version);
  const reply = decodeHelloReply(old.response()!);
  assert.ok(reply.type === 'refused');
  assert.equal(reply.code, 'wrong-version');
  assert.match(reply.reason, ADVICE);
  await until('it is logged', () => node.recorder.noticed(ADVICE) > 0);
  return reply.reason;
}

/** Lets the node dial a peer that handles the hello with `respond`. */
async function dialPeer(
  t: TestContext,
  respond: (socket: Socket, hello: Hello) => void,
): Promise<void> {
  const server = createServer((socket) => {
    socket.on('error', () => undefined);
    t.after(() => socket.destroy());
    readHello(socket, {}, (result) => result.type === 'hello' && respond(socket, result.hello));
  });
  t.after(() => void server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  node.transport.setPeers(new Map([[nodeId('x'), `127.0.0.1:${port}`]]));
}

for (const streamKind of ['peer', 'bulk', 'client'] as const) {
  test(`[LEVEL-3] a ${streamKind} hello of 0.1.0 is rejected in its own version`, async () => {
    const payload = new ByteWriter().varint(5).text('test').finish();
    await rejectionOf({ streamKind, version: 3, payload });
  });
}

for (const release of ['0.2.0', '0.7.0', '0.7.12']) {
  test(`[LEVEL-3] a node of ${release} is rejected`, async () => {
    const payload = encodeIdentity(peerOf(release));
    const reason = await rejectionOf({ streamKind: 'peer', version: 4, payload });
    assert.ok(reason.startsWith(`'x' runs Holdfast ${release}, `), reason);
    assert.ok(!node.recorder.hasSeen('x'));
  });
}

for (const release of ['0.8.0', '0.10.0', '1.0.0']) {
  test(`[LEVEL-3] a node of ${release} is accepted`, async (t) => {
    const peer = new Rogue(node.address).greet(peerOf(release));
    t.after(() => peer.hangUp());
    await until('it is accepted', () => node.recorder.hasSeen('x'));
  });
}

test('[LEVEL-3] a client is rejected unless it announces a level, as from 0.7.0 on', async (t) => {
  const fields = new FieldWriter().number(1, 6).text(2, 'test').number(6, 1).finish();
  const hello = { streamKind: 'client', version: 4 } as const;
  await rejectionOf({ ...hello, payload: fields });
  assert.equal(clients, 0);
  const payload = Buffer.concat([fields, new FieldWriter().number(7, 7).finish()]);
  const client = new Rogue(node.address).send(encodeHello({ ...hello, payload }));
  t.after(() => client.hangUp());
  await until('it is accepted', () => clients === 1);
});

test('[LEVEL-3] a node that dials one of 0.7.0 rejects it', async (t) => {
  await dialPeer(t, (socket, hello) => acceptHello(socket, hello, encodeIdentity(peerOf('0.7.0'))));
  await until('it is logged', () => node.recorder.noticed(ADVICE) > 0);
  assert.ok(!node.recorder.hasSeen('x'));
});

test('[LEVEL-3] a node that dials one of 0.1.0 logs the step, and keeps its version', async (t) => {
  await dialPeer(t, (socket, { version }) => {
    assert.equal(version, 4);
    rejectHello(socket, UNKNOWN_HELLO, { code: 'wrong-version', reason: 'protocol version 4' });
  });
  await until('it is logged', () => node.recorder.noticed(ADVICE) > 0);
});
