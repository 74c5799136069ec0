/** A resumed TLS session shows no certificate: the one of its first connection counts. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { afterEach, test } from 'node:test';
import { connect as connectTls, type ConnectionOptions } from 'node:tls';
import { NEWEST_LEVEL } from '../../src/base/index.ts';
import { encodeIdentity } from '../../src/transport/identity-codec.ts';
import type { TlsOptions } from '../../src/transport/index.ts';
import {
  encodeClientHello,
  offerHello,
  parseAddress,
  PROTOCOL_VERSION,
  type HelloResult,
  type StreamKind,
} from '../../src/wire/index.ts';
import { until } from '../support/until.ts';
import { TcpTestNetwork, type TcpTestNode } from './support/networks.ts';
import { identityOf, systemEnvironment } from './support/recorder.ts';

const FIXTURES = new URL('../../../test/transport/fixtures/', import.meta.url);
const pem = (name: string): string => readFileSync(new URL(name, FIXTURES), 'utf8');

const own = { key: pem('cluster.key'), cert: pem('cluster.pem') };
const ca = pem('cluster-ca.pem');
const mutual: TlsOptions = { ...own, ca, requestClientCertificate: true };
const setTimer = systemEnvironment.setTimer.bind(systemEnvironment);

const network = new TcpTestNetwork();
afterEach(() => network.closeAll());

interface Attempt {
  readonly response: HelloResult;
  readonly resumed: boolean;
  /** The ticket that resumes the session; it may arrive after the response. */
  readonly ticket: () => Buffer | undefined;
}

function visit(
  node: TcpTestNode,
  streamKind: StreamKind,
  options: ConnectionOptions,
): Promise<Attempt> {
  const payload =
    streamKind === 'client'
      ? encodeClientHello({ newestLevel: NEWEST_LEVEL, clientProtocolVersion: 5, clusterName: '' })
      : encodeIdentity(identityOf('b'));
  return new Promise((resolve) => {
    let ticket: Buffer | undefined;
    const socket = connectTls({ ...parseAddress(node.address), ca, ...options }, () => {
      const resumed = socket.isSessionReused();
      const hello = { streamKind, version: PROTOCOL_VERSION, payload };
      offerHello(socket, hello, { timeoutMs: 2000, setTimer }, (response) => {
        socket.destroy();
        resolve({ response, resumed, ticket: () => ticket });
      });
    });
    socket.on('session', (given: Buffer) => (ticket = given)).on('error', () => undefined);
  });
}

for (const streamKind of ['client', 'peer', 'bulk'] as const) {
  test(`[NET-26] a ${streamKind} without a certificate is rejected at its second try`, async () => {
    const node = await network.start('a', {}, '127.0.0.1:0', { tls: mutual });
    const first = await visit(node, streamKind, {});
    await until('it gets a ticket all the same', () => first.ticket() !== undefined);
    const second = await visit(node, streamKind, { session: first.ticket() });
    for (const { response } of [first, second]) {
      assert.ok(
        response.type === 'refused' && response.code === 'wrong-certificate',
        response.type,
      );
      assert.match(response.reason, /your certificate is missing/);
    }
    assert.deepEqual(node.recorder.seen, []);
  });
}

for (const peerCertificates of ['any', 'id'] as const) {
  test(`[NET-63] only clients may come without a certificate (${peerCertificates})`, async () => {
    const tls = { ...mutual, peerCertificates, clientCertificates: 'optional' } as const;
    const node = await network.start('a', {}, '127.0.0.1:0', { tls });
    const client = await visit(node, 'client', {});
    await until('it gets a ticket', () => client.ticket() !== undefined);
    const peer = await visit(node, 'peer', {});
    const resumed = await visit(node, 'peer', { session: client.ticket() });
    const bulk = await visit(node, 'bulk', {});
    // This node serves no clients, and says so.
    assert.ok(client.response.type === 'refused' && client.response.code !== 'wrong-certificate');
    for (const { response } of [peer, resumed, bulk]) {
      assert.ok(
        response.type === 'refused' && response.code === 'wrong-certificate',
        response.type,
      );
      assert.match(response.reason, /'\w+' sent no certificate/);
    }
    const named = await visit(node, 'peer', own);
    assert.equal(named.response.type, 'accepted');
  });
}

test("[NET-63] an outsider's certificate is rejected though clients need none", async () => {
  const tls = { ...mutual, clientCertificates: 'optional' } as const;
  const node = await network.start('a', {}, '127.0.0.1:0', { tls });
  const outsider = { key: pem('stranger.key'), cert: pem('stranger.pem') };
  const { response } = await visit(node, 'client', outsider);
  assert.ok(response.type === 'refused' && response.code === 'wrong-certificate', response.type);
  assert.match(response.reason, /your certificate is not trusted/);
});

test('[NET-26] a session that began with a certificate is resumed and let in', async () => {
  const node = await network.start('a', {}, '127.0.0.1:0', { tls: mutual });
  const first = await visit(node, 'peer', own);
  await until('it gets a ticket', () => first.ticket() !== undefined);
  const second = await visit(node, 'peer', { ...own, session: first.ticket() });
  assert.deepEqual([first.response.type, second.response.type], ['accepted', 'accepted']);
  assert.deepEqual([first.resumed, second.resumed], [false, true]);
});

test('[NET-40] a node is checked though the environment turns TLS checks off', async () => {
  const name = 'NODE_TLS_REJECT_UNAUTHORIZED';
  const before = process.env[name];
  process.env[name] = '0';
  try {
    const outsider = { key: pem('stranger.key'), cert: pem('stranger.pem') };
    const a = await network.start('a', {}, '127.0.0.1:0', { tls: mutual });
    const b = await network.start('b', {}, '127.0.0.1:0', { tls: outsider });
    a.transport.setPeers(new Map([[b.recorder.own.id, b.address]]));
    await until('the dialer says why', () => a.recorder.noticed(/peer 'b'.*verify/) > 0);
    assert.deepEqual(b.recorder.seen, []);
  } finally {
    if (before === undefined) delete process.env[name];
    else process.env[name] = before;
  }
});
