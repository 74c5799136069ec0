/** HTTP connections that are idle, slow or stuck: they keep neither probes nor `stop` waiting. */
import assert from 'node:assert/strict';
import { EventEmitter, once } from 'node:events';
import { readFileSync } from 'node:fs';
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net';
import { afterEach, test } from 'node:test';
import { connect as connectTls, TLSSocket } from 'node:tls';
import { ConnectionTracker, type ConnectionLimits } from '../../src/connections/index.ts';
import {
  HttpApiServer,
  openPort,
  type MountedApi,
  type OwnPort,
} from '../../src/gateways/http/index.ts';

const PROBE = 'GET /livez HTTP/1.1\r\nhost: here\r\n\r\n';
const OK = /^HTTP\/1\.1 200 OK\r\n[^]*ok\n$/;
const pem = readFileSync(
  new URL('../../../test/transport/fixtures/members/a.pem', import.meta.url),
  'utf8',
);

const closing: (() => void)[] = [];

afterEach(() => {
  for (const close of closing.splice(0)) close();
});

/** An HTTP server on a port, and a function that connects to it. */
async function open(
  limits: Partial<ConnectionLimits>,
  mounted?: MountedApi,
): Promise<() => Promise<Socket>> {
  const apiServer = new HttpApiServer({ names: [], log: () => undefined, mounted });
  const tracker = new ConnectionTracker(() => undefined, limits);
  const server: Server = createServer((socket) =>
    apiServer.serve(tracker.accept(socket).socket),
  ).listen(0, '127.0.0.1');
  await once(server, 'listening');
  closing.push(() => {
    server.close();
    apiServer.close();
  });
  const { port } = server.address() as AddressInfo;
  return async () => {
    const socket = connect(port, '127.0.0.1').on('error', () => undefined);
    await once(socket, 'connect');
    // An unread response would keep the socket open.
    return socket.resume();
  };
}

async function result(socket: Socket, request: string): Promise<string> {
  socket.write(request);
  const [data] = (await once(socket, 'data')) as [Buffer];
  return String(data);
}

test('[HTTP-5] idle connections make way for new ones', async () => {
  const dial = await open({ maxPendingConnections: 2 });
  const idle = [await dial(), await dial()];
  for (const socket of idle) assert.match(await result(socket, PROBE), OK);
  const closed = idle.map((socket) => once(socket, 'close'));
  for (const socket of [await dial(), await dial()]) assert.match(await result(socket, PROBE), OK);
  await Promise.all(closed);
});

test('[HTTP-5] connections of another API take no slot, however long they last', async () => {
  const dial = await open(
    { maxPendingConnections: 1 },
    {
      owns: (path) => path === '/endless',
      maxBodyBytes: 0,
      handle: (_path, { response }) => Promise.resolve(response.write(Buffer.from('begun'))),
      serveHttp2: () => assert.fail('no client speaks HTTP/2'),
    },
  );
  const endless: Socket[] = [];
  for (let i = 0; i < 2; i++) {
    const socket = await dial();
    assert.match(await result(socket, PROBE.replace('/livez', '/endless')), /begun/);
    endless.push(socket);
  }
  assert.match(await result(await dial(), PROBE), OK);
  assert.ok(endless.every(({ closed }) => !closed));
});

test('[HTTP-5] a request that does not arrive in time ends its connection', async () => {
  const dial = await open({ clientStallMs: 50 });
  const [silent, slow] = [await dial(), await dial()];
  const closed = [silent, slow].map((socket) => once(socket, 'close'));
  assert.match(await result(slow, PROBE.slice(0, 20)), /^HTTP\/1\.1 408 /);
  await Promise.all(closed);
});

/** A port with TLS and no authority. */
async function openSecure(serve: (socket: Socket) => void): Promise<[OwnPort, number]> {
  const tracker = new ConnectionTracker(() => undefined);
  const tls = { key: pem, cert: pem };
  const port = await openPort({ host: '127.0.0.1', port: 0 }, tls, tracker, serve);
  closing.push(() => port.close());
  return [port, Number(port.address.split(':')[1])];
}

test('[HTTP-6] a connection without a TLS handshake does not outlive its node', async () => {
  const [port, number] = await openSecure(() => undefined);
  const socket = connect(number, '127.0.0.1')
    .on('error', () => undefined)
    .resume();
  await once(socket, 'connect');
  // Without `close`, the deadline of the handshake would end the connection after 10 s.
  const closed = once(socket, 'close', { signal: AbortSignal.timeout(5_000) });
  port.close();
  await closed;
});

test('[HTTP-11] certificates of public authorities give no rights', async () => {
  const served = new EventEmitter();
  const [, port] = await openSecure((socket) => void served.emit('socket', socket));
  const client = connectTls({ port, key: pem, cert: pem, rejectUnauthorized: false });
  const [socket] = (await once(served, 'socket')) as [Socket];
  client.destroy();
  assert.ok(socket instanceof TLSSocket);
  assert.equal(socket.getPeerX509Certificate(), undefined);
});
