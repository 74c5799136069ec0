/** How calls in JSON begin and end, whatever their methods do. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { connect, type AddressInfo } from 'node:net';
import { test } from 'node:test';
import { connectionOf, ConnectionTracker } from '../../src/connections/index.ts';
import { jsonCodec, JsonGateway } from '../../src/gateways/etcd/json/index.ts';
import { Http1Response } from '../../src/gateways/http/http1-response.ts';
import { RequestBody } from '../../src/gateways/http/request-body.ts';
import { until } from '../support/until.ts';

test('[ETCD-23] streams that wait behind another one end with their connection', async (t) => {
  const calls = { begun: 0, closed: 0 };
  const handler = { message: () => {}, halfClosed: () => {}, closed: () => void calls.closed++ };
  const begin = (): typeof handler => {
    calls.begun++;
    return { ...handler };
  };
  const gateway = new JsonGateway(() => ({ begin, closed: () => {} }));
  const server = createServer((request, response) => {
    const connection = connectionOf(request.socket);
    const body = new RequestBody(connection, 0);
    body.end();
    const exchange = { request, body, response: new Http1Response(response, connection) };
    void gateway.handle('/v3/watch', exchange);
  });
  const tracker = new ConnectionTracker(() => undefined);
  server.on('connection', (socket) => void tracker.accept(socket));
  t.after(() => server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const socket = connect((server.address() as AddressInfo).port, '127.0.0.1');
  socket.write('POST /v3/watch HTTP/1.1\r\nhost: a\r\ncontent-length: 0\r\n\r\n'.repeat(5));
  await until('all have begun', () => calls.begun === 5);
  socket.destroy();
  await until('all have ended', () => calls.closed === 5);
});

test('[ETCD-21] a request in JSON has a limited number of values', () => {
  const body = Buffer.from(JSON.stringify({ compare: Array.from({ length: 40_000 }, () => ({})) }));
  assert.throws(() => jsonCodec.decode('TxnRequest', body), /over \d+ values/);
});
