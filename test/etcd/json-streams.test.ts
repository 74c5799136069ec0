/** Requests in JSON whose bodies are streams, in both versions of HTTP. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { request, type IncomingMessage } from 'node:http';
import { connect } from 'node:http2';
import { createInterface } from 'node:readline';
import { PassThrough, type Writable } from 'node:stream';
import { test, type TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import * as fc from 'fast-check';
import { ObjectSplitter } from '../../src/gateways/etcd/json/values.ts';
import { bytes, served } from './support/node.ts';

const STALL_MS = 150;
const on = served({ serviceLimits: { clientStallMs: STALL_MS }, log: () => undefined });

interface Duplex {
  readonly sent: Writable;
  /** Resolves to undefined once the response has ended. */
  next(): Promise<string | undefined>;
}

function open(t: TestContext, version: string, path: string): Duplex {
  const url = `http://${on().node.address}`;
  const received = new PassThrough();
  let sent: Writable;
  if (version === 'HTTP/2') {
    const session = connect(url).on('error', () => undefined);
    t.after(() => session.destroy());
    const stream = session.request({ ':method': 'POST', ':path': path });
    stream.pipe(received);
    sent = stream;
  } else {
    sent = request(url + path, { method: 'POST', agent: false }, (body) => body.pipe(received));
    t.after(() => sent.destroy());
  }
  sent.on('error', () => undefined).on('close', () => received.end());
  const lines = createInterface({ input: received })[Symbol.asyncIterator]();
  return { sent, next: async () => (await lines.next()).value };
}

for (const version of ['HTTP/1.1', 'HTTP/2']) {
  test(`[ETCD-104] in ${version}, a renewal counts as it arrives, after a pause`, async (t) => {
    const { ID } = await on().etcd.call('LeaseGrant', { TTL: 60 });
    const stream = open(t, version, '/v3/lease/keepalive');
    stream.sent.write(`{"ID":"${ID}"}\n`);
    assert.match((await stream.next()) ?? '', /"TTL":"60"/);
    await sleep(2 * STALL_MS);
    stream.sent.write(`{"ID":"${ID}"}{"ID"`);
    assert.match((await stream.next()) ?? '', /"TTL":"60"/);
    stream.sent.end(`:"${ID}"}`);
    assert.match((await stream.next()) ?? '', /"TTL":"60"/);
    assert.equal(await stream.next(), undefined);
  });

  test(`[ETCD-104] in ${version}, a watch is cancelled within its request`, async (t) => {
    const stream = open(t, version, '/v3/watch');
    stream.sent.write(`{"create_request":{"key":"${btoa(version)}"}}`);
    assert.match((await stream.next()) ?? '', /"created":true/);
    await on().etcd.call('Put', { key: bytes(version) });
    assert.match((await stream.next()) ?? '', /"events"/);
    stream.sent.write('{"cancel_request":{}}');
    assert.match((await stream.next()) ?? '', /"canceled":true/);
    stream.sent.write('nonsense');
    assert.match((await stream.next()) ?? '', /"grpc_code":3/);
  });

  test(`[ETCD-104] in ${version}, half a message has the deadline of a body`, async (t) => {
    const stream = open(t, version, '/v3/watch');
    stream.sent.write('{"create_request":{"key":"YQ=="}}{"create');
    assert.match((await stream.next()) ?? '', /"created":true/);
    assert.equal(await stream.next(), undefined);
  });
}

test('[ETCD-104] messages are found in whatever pieces they arrive', async () => {
  const tricky = fc.string({ unit: fc.constantFrom('{', '}', '"', '\\', 'a') });
  const messages = fc.array(tricky.map((text) => JSON.stringify({ [text]: { text } })));
  const property = fc.property(messages, fc.integer({ min: 1, max: 20 }), (texts, step) => {
    const body = Buffer.from(texts.join('\n'));
    const splitter = new ObjectSplitter();
    const found: string[] = [];
    for (let [from, to] = [0, step]; to < body.length + step; to += step) {
      const objects = splitter.objectsIn(body.subarray(from, to), to >= body.length);
      found.push(...Array.from(objects, String));
      from += splitter.usedBytes;
    }
    assert.deepEqual(found, texts);
  });
  await fc.assert(property);
});

test('[ETCD-104] a WebSocket is rejected with what to do instead', async () => {
  const headers = { connection: 'Upgrade', upgrade: 'websocket' };
  const sent = request(`http://${on().node.address}/v3/watch`, { headers, agent: false }).end();
  const [response] = (await once(sent, 'response')) as [IncomingMessage];
  assert.equal(response.statusCode, 501);
  assert.match((await response.toArray()).join(''), /WebSockets are not supported: send POST/);
});
