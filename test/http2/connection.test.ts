/** What a connection of HTTP/2 does with right and wrong frames: RFC 9113. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../support/until.ts';
import { serve } from './support/server.ts';
import {
  ACK,
  END_HEADERS,
  END_STREAM,
  frame,
  GET,
  PADDED,
  PRIORITY,
  RawClient,
  Type,
  uint32,
} from './support/raw-client.ts';

const CODES = { protocol: 1, flowControl: 3, streamClosed: 5, frameSize: 6, rejected: 7 } as const;
const ALL = END_STREAM | END_HEADERS;
const open = frame(Type.headers, END_HEADERS, 1, GET);

/** Name and value as they are. */
function literal(name: string, value: string): string {
  return [name, value].reduce((all, text) => {
    const bytes = Buffer.from(text);
    return all + bytes.length.toString(16).padStart(2, '0') + bytes.toString('hex');
  }, '00');
}

test('[HTTP2-2] a frame that breaks a rule ends its connection with the code for it', async () => {
  const { port, ended } = await serve();
  const wrong: readonly (readonly [keyof typeof CODES, string, readonly Buffer[]])[] = [
    ['frameSize', 'a frame that is too long', [frame(Type.ping, 0, 0, new Uint8Array(16_385))]],
    ['frameSize', 'a ping of 7 bytes', [frame(Type.ping, 0, 0, '00'.repeat(7))]],
    ['frameSize', 'half a setting', [frame(Type.settings, 0, 0, '000300')]],
    ['frameSize', 'settings in an acknowledgement', [frame(Type.settings, ACK, 0, '000300000001')]],
    ['frameSize', 'a reset without a code', [open, frame(Type.reset, 0, 1)]],
    ['frameSize', 'a short priority', [frame(Type.priority, 0, 1, '00')]],
    ['protocol', 'settings on a stream', [frame(Type.settings, 0, 1)]],
    ['protocol', 'a ping on a stream', [frame(Type.ping, 0, 1, '00'.repeat(8))]],
    ['protocol', 'data on the connection', [frame(Type.data, 0, 0, '00')]],
    ['protocol', 'headers on the connection', [frame(Type.headers, ALL, 0, GET)]],
    ['protocol', 'a stream with an even number', [frame(Type.headers, ALL, 2, GET)]],
    ['protocol', 'a push by the client', [frame(Type.push, END_HEADERS, 1, `00000002${GET}`)]],
    ['protocol', 'a continuation of nothing', [frame(Type.continuation, END_HEADERS, 1, GET)]],
    ['protocol', 'a frame within headers', [frame(Type.headers, 0, 1), frame(Type.ping, 0, 0)]],
    ['protocol', 'more padding than payload', [open, frame(Type.data, PADDED, 1, '030000')]],
    ['protocol', 'data before headers', [frame(Type.data, 0, 1, '00')]],
    ['protocol', 'a reset before headers', [frame(Type.reset, 0, 1, uint32(8))]],
    ['protocol', 'a window opened by nothing', [frame(Type.window, 0, 0, uint32(0))]],
    ['protocol', 'an impossible setting', [frame(Type.settings, 0, 0, `0002${uint32(2)}`)]],
    ['flowControl', 'a window too large', [frame(Type.window, 0, 0, uint32(2 ** 31 - 1))]],
    [
      'flowControl',
      'a first window too large',
      [frame(Type.settings, 0, 0, `0004${'ff'.repeat(4)}`)],
    ],
    [
      'streamClosed',
      'data on a stream that is over',
      [open, frame(Type.reset, 0, 1, uint32(8)), frame(Type.data, 0, 1, '00')],
    ],
  ];
  for (const [code, what, frames] of wrong) {
    const client = new RawClient(port);
    client.send(...frames);
    assert.equal(await client.failure(), CODES[code], what);
  }
  await until('all connections end', () => ended.connections >= wrong.length);
});

test('[HTTP2-2] a connection that does not begin as it has to ends', async () => {
  const { port } = await serve();
  const preface = Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n');
  for (const opening of [
    Buffer.from('PRI * HTTP/3.0\r\n\r\n'),
    Buffer.concat([preface, frame(Type.ping, 0, 0, '00'.repeat(8))]),
  ]) {
    assert.equal(await new RawClient(port, opening).failure(), CODES.protocol);
  }
});

test('[HTTP2-3] a request that breaks a rule ends alone', async () => {
  const { port, streams } = await serve();
  const client = new RawClient(port);
  const wrong = [
    '8286',
    '',
    `${GET}${literal('Upper', 'case')}`,
    `${GET}${literal('connection', 'close')}`,
    `${GET}${literal('te', 'gzip')}`,
    `${GET}${literal('name', 'two\nlines')}`,
    `${GET}${literal(':unknown', '')}`,
    `${GET}84`,
    `${literal('before', 'all')}${GET}`,
  ];
  let stream = 1;
  for (const block of wrong) {
    client.send(frame(Type.headers, ALL, stream, block));
    const { payload } = await client.next(Type.reset, stream);
    assert.equal(payload.readUInt32BE(0), CODES.protocol, block);
    stream += 2;
  }
  assert.equal(streams.length, 0);
  const odd = [
    `${GET}${literal('te', 'trailers')}`,
    `${GET}${literal(':authority', 'http://a/#b')}`,
  ];
  for (const block of odd) {
    client.send(frame(Type.headers, ALL, stream, block));
    await client.next(Type.headers, stream);
    stream += 2;
  }
  assert.equal(streams[1]?.request.headers[':authority'], 'http://a/#b');
  client.close();
});

test('[HTTP2-3] a body of another length than its headers say ends its stream', async () => {
  const { port } = await serve();
  const client = new RawClient(port);
  const lengths = [0, 1, 3, 4];
  for (const [i, length] of lengths.entries()) {
    const id = 2 * i + 1;
    const headers = `${GET}${literal('content-length', String(length))}`;
    client.send(
      frame(Type.headers, END_HEADERS, id, headers),
      frame(Type.data, 0, id, '0102'),
      frame(Type.data, END_STREAM, id, '0102'),
    );
    const reset = length === 4 ? undefined : await client.next(Type.reset, id);
    assert.equal(reset?.payload.readUInt32BE(0), length === 4 ? undefined : CODES.protocol);
  }
  await client.next(Type.data, 7);
  client.send(frame(Type.headers, ALL, 9, `${GET}${literal('content-length', '1')}`));
  await client.next(Type.reset, 9);
  client.close();
});

test('[HTTP2-3] headers may come in pieces, with padding and a priority', async () => {
  const { port, streams } = await serve();
  const client = new RawClient(port);
  const flags = PADDED | PRIORITY | END_STREAM;
  client.send(
    frame(Type.headers, flags, 1, `02 00000000 10 82 0000`.replaceAll(' ', '')),
    frame(Type.continuation, 0, 1, '86'),
    frame(Type.continuation, END_HEADERS, 1, '84'),
    frame(99, 255, 1, 'ff'),
  );
  assert.equal((await client.next(Type.headers, 1)).flags, END_HEADERS);
  assert.deepEqual([streams[0]?.request.method, streams[0]?.request.path], ['GET', '/']);
  client.close();
});

test('[HTTP2-3] what is still sent on a stream after its response is ignored', async () => {
  const { port } = await serve((stream) => {
    stream.end(Uint8Array.of(0x88));
    return () => assert.fail('the stream is over');
  });
  const client = new RawClient(port);
  client.send(open);
  assert.equal((await client.next(Type.reset, 1)).payload.readUInt32BE(0), 0);
  client.send(frame(Type.data, 0, 1, '00'), frame(Type.headers, ALL, 1, '82'));
  await client.synchronize();
  client.close();
});

test('[HTTP2-5] streams beyond the limit are rejected, and change nothing for others', async () => {
  const { port, streams } = await serve();
  const client = new RawClient(port);
  const ids = Array.from({ length: 11 }, (_, i) => 2 * i + 1);
  client.send(...ids.map((id) => frame(Type.headers, END_HEADERS, id, GET)));
  assert.equal((await client.next(Type.reset, 21)).payload.readUInt32BE(0), CODES.rejected);
  client.send(frame(Type.data, END_STREAM, 21, '00'), frame(Type.data, END_STREAM, 1, '01'));
  assert.equal((await client.next(Type.data, 1)).payload[0], 1);
  client.send(frame(Type.headers, ALL, 23, GET));
  await client.next(Type.headers, 23);
  assert.equal(streams.length, 11);
  client.close();
});

test('[HTTP2-5] headers without end, and too many of them, are rejected', async () => {
  const { port } = await serve();
  const calm = 11;
  const endless = new RawClient(port);
  const piece = frame(Type.continuation, 0, 1, new Uint8Array(1000));
  endless.send(frame(Type.headers, 0, 1, GET), piece, piece, piece, piece, piece);
  assert.equal(await endless.failure(), calm);
  const empty = new RawClient(port);
  empty.send(frame(Type.headers, 0, 1, GET));
  for (let i = 0; i < 70; i++) empty.send(frame(Type.continuation, 0, 1));
  assert.equal(await empty.failure(), calm);
  const many = new RawClient(port);
  many.send(frame(Type.headers, ALL, 1, GET + '90'.repeat(200)));
  assert.equal((await many.next(Type.reset, 1)).payload.readUInt32BE(0), calm);
  many.send(frame(Type.headers, ALL, 3, GET));
  await many.next(Type.headers, 3);
  many.close();
});

test('[HTTP2-6] pings and settings are acknowledged at once', async () => {
  const { port } = await serve();
  const client = new RawClient(port);
  assert.equal((await client.next(Type.settings)).flags, 0);
  assert.equal((await client.next(Type.settings)).flags, ACK);
  client.send(frame(Type.ping, 0, 0, '0102030405060708'));
  const { flags, payload } = await client.next(Type.ping);
  assert.deepEqual([flags, payload.toString('hex')], [ACK, '0102030405060708']);
  client.close();
});

test('[HTTP2-6] a silent client is asked for a sign, and given up without one', async () => {
  const { port, ended } = await serve(undefined, {
    tracked: { clientIdleMs: 150, clientStallMs: 150 },
  });
  const silent = new RawClient(port);
  const alive = new RawClient(port);
  const mute = new RawClient(port, Buffer.from('PRI '));
  for (let i = 0; i < 3; i++) {
    const { payload } = await alive.next(Type.ping);
    alive.send(frame(Type.ping, ACK, 0, payload));
  }
  await Promise.all([silent.closed, mute.closed]);
  assert.equal(ended.connections, 2);
  alive.close();
});

test('[HTTP2-7] a server that stops lets the streams under way end', async () => {
  const { port, connections, ended } = await serve();
  const client = new RawClient(port);
  client.send(open);
  await client.next(Type.headers, 1);
  const closing = connections.close();
  const first = await client.next(Type.goAway);
  assert.deepEqual(first.payload.readUInt32BE(0), 2 ** 31 - 1);
  // This frame was already in flight.
  client.send(frame(Type.headers, ALL, 3, GET));
  await client.next(Type.headers, 3);
  const { payload } = await client.next(Type.ping);
  client.send(frame(Type.ping, ACK, 0, payload));
  assert.equal((await client.next(Type.goAway)).payload.readUInt32BE(0), 3);
  client.send(frame(Type.headers, ALL, 5, GET), frame(Type.data, END_STREAM, 1, '07'));
  assert.equal((await client.next(Type.data, 1)).payload[0], 7);
  await client.closed;
  assert.ok(!client.frames.some(({ stream }) => stream === 5));
  await closing;
  assert.deepEqual(ended, { streams: 2, connections: 1 });
});

test('[HTTP2-7] a client that leaves gets the responses that it waits for', async () => {
  const { port } = await serve();
  const client = new RawClient(port);
  client.send(open, frame(Type.goAway, 0, 0, uint32(0) + uint32(0)));
  client.send(frame(Type.data, END_STREAM, 1, '07'));
  assert.equal((await client.next(Type.data, 1)).payload[0], 7);
  await client.closed;
});
