/** A node whose transport has not been started yet, since its store takes long to open. */
import assert from 'node:assert/strict';
import type { Socket } from 'node:net';
import { afterEach, test } from 'node:test';
import { TcpTransport } from '../../src/transport/index.ts';
import { decodeHelloReply } from '../../src/wire/index.ts';
import { until } from '../support/until.ts';
import { QUICK_LIMITS, TcpTestNetwork } from './support/networks.ts';
import { identityOf, nodeId, Recorder, systemEnvironment } from './support/recorder.ts';
import { clientHello, Rogue } from './support/rogue.ts';

const ends: (() => unknown)[] = [];

afterEach(async () => {
  for (const end of ends.splice(0)) await end();
});

function transportAt(port: number, probes: Socket[] = []): TcpTransport {
  const transport = new TcpTransport({
    host: '127.0.0.1',
    port,
    environment: systemEnvironment,
    limits: QUICK_LIMITS,
    onClient: () => assert.fail('not before the start'),
    onHttp: (socket) => void probes.push(socket),
  });
  ends.push(() => transport.close());
  return transport;
}

function speaking(address: string): Rogue {
  const one = new Rogue(address);
  ends.push(() => one.hangUp());
  return one;
}

test('[NET-51] before the start, probes are served, and others are asked to retry', async () => {
  const probes: Socket[] = [];
  const transport = transportAt(0, probes);
  transport.listenEarly();
  await until('it listens', () => !transport.address().endsWith(':0'));
  const address = transport.address();
  speaking(address).send('GET /livez HTTP/1.1\r\n\r\n');
  await until('the probe is handed over', () => probes.length === 1);
  const client = speaking(address).send(clientHello());
  await until('the client is turned away', () => client.closed);
  const reason = 'it is still opening its store';
  assert.deepEqual(decodeHelloReply(client.response()!), {
    type: 'refused',
    code: 'no-leader',
    reason,
  });

  const network = new TcpTestNetwork();
  ends.push(() => network.closeAll());
  const peer = await network.start('b');
  peer.transport.setPeers(new Map([[nodeId('a'), address]]));
  await until('the peer is told why', () => peer.recorder.noticed(/still opening its/) === 1);
  assert.deepEqual(peer.recorder.seen, []);

  const recorder = new Recorder(identityOf('a', { address }));
  await transport.start(recorder);
  assert.equal(transport.address(), address);
  await until('the peer is let in', () => recorder.hasSeen('b'));
});

test('[NET-51] the start listens again if the address was in use before it', async () => {
  const first = transportAt(0);
  await first.start(new Recorder(identityOf('a')));
  const second = transportAt(Number(first.address().split(':')[1]));
  second.listenEarly();
  await assert.rejects(second.start(new Recorder(identityOf('b'))), { code: 'address-in-use' });
  const third = transportAt(Number(first.address().split(':')[1]));
  third.listenEarly();
  await new Promise((resolve) => setTimeout(resolve, 50));
  await first.close();
  await third.start(new Recorder(identityOf('c')));
});
