/** The same port under TLS. The certificates are test fixtures that nothing else trusts. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { afterEach, test } from 'node:test';
import { ConnectionTracker } from '../../src/connections/index.ts';
import { connect as connectTls } from 'node:tls';
import type { TlsOptions } from '../../src/transport/index.ts';
import { openSocket, parseAddress } from '../../src/wire/index.ts';
import { until } from '../support/until.ts';
import { introduce, TcpTestNetwork, type TcpTestNode } from './support/networks.ts';
import { forward, heartbeat, nodeId } from './support/recorder.ts';
import { Rogue } from './support/rogue.ts';

// The tests run from the compiled tree; the fixtures stay beside the sources.
const FIXTURES = new URL('../../../test/transport/fixtures/', import.meta.url);

function fixture(name: string): string {
  return readFileSync(new URL(name, FIXTURES), 'utf8');
}

const cluster = { key: fixture('cluster.key'), cert: fixture('cluster.pem') };
const outsider = { key: fixture('stranger.key'), cert: fixture('stranger.pem') };
const ca = fixture('cluster-ca.pem');
const mutual: TlsOptions = { ...cluster, ca, requestClientCertificate: true };

const network = new TcpTestNetwork();
afterEach(() => network.closeAll());

function start(name: string, tls: TlsOptions | undefined): Promise<TcpTestNode> {
  return network.start(name, {}, '127.0.0.1:0', tls === undefined ? {} : { tls });
}

test('[NET-26] peers with certificates of one authority talk, snapshots included', async () => {
  const a = await start('a', mutual);
  const b = await start('b', mutual);
  introduce(a, b);
  await until('they are connected', () => a.recorder.hasSeen('b') && b.recorder.hasSeen('a'));
  await until('snapshots may go', () => a.transport.snapshotReady(nodeId('b')));
  a.transport.send(heartbeat('a', 'b', 1));
  a.transport.send(forward('a', 'b', new Uint8Array(1 << 20)));
  await until('all has arrived', () => b.recorder.received.length === 2);
  assert.deepEqual([a.recorder.notices, b.recorder.notices], [[], []]);
});

test('[NET-26] a peer whose certificate another authority signed is rejected', async () => {
  const a = await start('a', mutual);
  const b = await start('b', { ...outsider, ca, requestClientCertificate: true });
  a.transport.setPeers(new Map([[nodeId('b'), b.address]]));
  b.transport.setPeers(new Map([[nodeId('a'), a.address]]));
  await until('the dialer says why', () => a.recorder.noticed(/peer 'b'.*verify/) > 0);
  await until('the one dialed says why', () => a.recorder.noticed(/TLS failed.*not trusted/) > 0);
  assert.deepEqual([a.recorder.seen, b.recorder.seen], [[], []]);
});

test('[NET-26] a client without a certificate is rejected when one is demanded', async () => {
  const a = await start('a', mutual);
  const socket = connectTls({ ...parseAddress(a.address), ca });
  let said = '';
  socket.on('error', () => undefined).on('data', (bytes: Buffer) => (said += bytes.toString()));
  await until('the connection is closed', () => socket.destroyed);
  assert.match(said, /wrong-certificate.*your certificate is missing/);
  await until('with a reason', () => a.recorder.noticed(/TLS failed.*certificate is missing/) > 0);
});

test('[NET-26] a browser without a certificate reads why it is rejected', async () => {
  const a = await start('a', mutual);
  const socket = connectTls({ ...parseAddress(a.address), ca });
  socket.write(`GET / HTTP/1.1\r\nHost: ${a.address}\r\n\r\n`);
  let said = '';
  socket.on('error', () => undefined).on('data', (bytes: Buffer) => (said += bytes.toString()));
  await until('the connection is closed', () => socket.destroyed);
  assert.match(said, /^HTTP\/1\.1 403 [^]*\r\n\r\nyour certificate is missing: .*\nInstall a/);
});

test('[NET-26] plain speech to a port with TLS is rejected, and the other way round', async () => {
  const a = await start('a', mutual);
  const plain = await start('p', undefined);
  const rogue = new Rogue(a.address).send('HLDF\u0001\u0000\u0001\u0000');
  await until('the connection is closed', () => rogue.closed);
  await until('with a reason', () => a.recorder.noticed(/TLS failed/) > 0);
  a.transport.setPeers(new Map([[nodeId('p'), plain.address]]));
  await until(
    'TLS is noticed',
    () => plain.recorder.noticed(/a TLS connection to a plaintext port/) > 0,
  );
  assert.deepEqual([a.recorder.seen, plain.recorder.seen], [[], []]);
});

test('[NET-24] connections that never finish TLS count as unauthenticated', async () => {
  const limits = { maxPendingConnections: 2, handshakeTimeoutMs: 200 };
  const connections = new ConnectionTracker((_level, line) => a.recorder.notice(line), limits);
  const a = await network.start('a', {}, '127.0.0.1:0', { tls: mutual, connections });
  const rogues = Array.from({ length: 4 }, () => new Rogue(a.address));
  await until('too many are noticed', () => a.recorder.noticed(/more than 2/) === 1);
  await until('all are closed in time', () => rogues.every((rogue) => rogue.closed));
  const b = await start('b', mutual);
  b.transport.setPeers(new Map([[nodeId('a'), a.address]]));
  await until('there is room for a peer', () => b.recorder.hasSeen('a'));
});

test('[NET-60] a connection sends at once and has keep-alive, with TLS and without', async () => {
  const a = await start('a', mutual);
  const plain = await start('p', undefined);
  for (const [node, tls] of [
    [a, { ...cluster, ca }],
    [plain, undefined],
  ] as const) {
    const socket = openSocket(parseAddress(node.address), tls).on('error', () => undefined);
    let connected = false;
    socket.once(tls === undefined ? 'connect' : 'secureConnect', () => (connected = true));
    await until('it is connected', () => connected);
    assert.deepEqual(settingsOf(socket), { kSetNoDelay: true, kSetKeepAlive: true });
    socket.destroy();
  }
});

/** What Node.js has set on the socket; there is no function that returns it. */
function settingsOf(socket: object): Record<string, unknown> {
  const names = ['kSetNoDelay', 'kSetKeepAlive'];
  const symbols = Object.getOwnPropertySymbols(socket);
  return Object.fromEntries(
    names.map((name) => {
      const symbol = symbols.find(({ description }) => description === name);
      return [name, symbol && Reflect.get(socket, symbol)];
    }),
  );
}
