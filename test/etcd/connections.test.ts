/** Connections of etcd's clients with TLS. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { connect, type TLSSocket } from 'node:tls';
import { Holdfast, MemoryLogStore } from '../../src/index.ts';
import { SETTINGS } from '../embed/support/cluster.ts';
import { EtcdClient } from './support/client.ts';

const FIXTURES = new URL('../../../test/transport/fixtures/members/', import.meta.url);
const pem = (name: string): string => readFileSync(new URL(`${name}.pem`, FIXTURES), 'utf8');

test('[HTTP2-9] with TLS a client gets HTTP/2, unless it knows only HTTP/1.1', async () => {
  const tls = { ca: pem('ca'), cert: pem('a'), key: pem('a') };
  await using node = await Holdfast.start({
    id: 'a',
    listen: '127.0.0.1:0',
    store: new MemoryLogStore(),
    settings: SETTINGS,
    etcd: true,
    http: true,
    tls: { ...tls, clientCertificates: 'optional' },
  });
  const port = Number(node.address.split(':')[1]);
  const open = async (protocols: readonly string[]): Promise<TLSSocket> => {
    const options = { port, host: '127.0.0.1', ca: tls.ca, checkServerIdentity: () => undefined };
    const socket = connect({ ...options, ALPNProtocols: [...protocols] });
    await new Promise((resolve, reject) =>
      socket.once('secureConnect', resolve).once('error', reject),
    );
    return socket;
  };
  const old = await open(['http/1.1']);
  assert.equal(old.alpnProtocol, 'http/1.1');
  old.destroy();
  const socket = await open(['http/1.1', 'h2']);
  assert.equal(socket.alpnProtocol, 'h2');
  const etcd = new EtcdClient(node.address, () => socket);
  assert.equal((await etcd.call('MemberList', {})).members[0]?.name, 'a');
  etcd.close();
});
