/** Data passes only as the windows of the other side allow. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Stream, StreamHandler } from '../../src/gateways/http2/index.ts';
import { DONE, OK, serve } from './support/server.ts';
import {
  END_HEADERS,
  END_STREAM,
  frame,
  GET,
  RawClient,
  Type,
  uint32,
  type ReceivedFrame,
} from './support/raw-client.ts';

const ALL = END_STREAM | END_HEADERS;
const WINDOW = 65_535;
const ask = (stream: number): Buffer => frame(Type.headers, ALL, stream, GET);
const allow = (stream: number, bytes: number): Buffer =>
  frame(Type.window, 0, stream, uint32(bytes));

const data = (length: number): Buffer => frame(Type.data, 0, 1, new Uint8Array(length));
const isOver = ({ type, flags }: ReceivedFrame): boolean => type === Type.headers && flags === ALL;

function sendMuch(stream: Stream): StreamHandler['data'] {
  stream.respond(OK);
  for (let i = 0; i < 50; i++) stream.send(new Uint8Array(1_000_000));
  return () => undefined;
}

/** Lengths of the data that has arrived, by stream. */
function arrived({ frames }: RawClient): Record<number, number> {
  const lengths: Record<number, number> = {};
  for (const { type, stream, payload } of frames) {
    if (type === Type.data) lengths[stream] = (lengths[stream] ?? 0) + payload.length;
  }
  return lengths;
}

test('[HTTP2-4] a response waits for the windows, and reports when it is fully sent', async () => {
  const sent: number[] = [];
  const { port } = await serve((stream) => {
    stream.respond(OK);
    stream.send(new Uint8Array(60_000), () => sent.push(stream.id));
    stream.send(new Uint8Array(20_000), () => sent.push(-stream.id));
    stream.end(DONE);
    return () => undefined;
  });
  const client = new RawClient(port);
  client.send(ask(1));
  await client.synchronize();
  assert.deepEqual([arrived(client), sent], [{ 1: WINDOW }, [1]]);
  // Now only the window of the stream is open, then only that of the connection.
  client.send(allow(1, 100_000));
  await client.synchronize();
  assert.deepEqual(arrived(client), { 1: WINDOW });
  client.send(allow(0, 80_000 - WINDOW));
  const last = await client.next(Type.headers, 1).then(() => client.next(Type.headers, 1));
  assert.equal(last.flags, ALL);
  assert.deepEqual([arrived(client), sent], [{ 1: 80_000 }, [1, -1]]);
  client.send(ask(3));
  await client.synchronize();
  assert.deepEqual([arrived(client)[3], sent.length], [undefined, 2]);
  client.close();
});

test('[HTTP2-4] a change of the first window counts for the streams that are open', async () => {
  const { port } = await serve((stream) => {
    stream.respond(OK);
    stream.send(new Uint8Array(1000));
    stream.end(DONE);
    return () => undefined;
  });
  const client = new RawClient(port, RawClient.opening(`0004${uint32(100)}`));
  client.send(ask(1), ask(3));
  await client.synchronize();
  assert.deepEqual(arrived(client), { 1: 100, 3: 100 });
  // The window is at -50, so the next 100 open it by 50.
  client.send(frame(Type.settings, 0, 0, `0004${uint32(50)}`), allow(1, 100));
  await client.synchronize();
  assert.deepEqual(arrived(client), { 1: 150, 3: 100 });
  client.send(frame(Type.settings, 0, 0, `0004${uint32(2000)}`));
  await client.next(Type.headers, 3).then(() => client.next(Type.headers, 3));
  assert.deepEqual(arrived(client), { 1: 1000, 3: 1000 });
  client.close();
});

test('[HTTP2-4] streams take turns, so a small response overtakes a large one', async () => {
  const { port } = await serve((stream) => {
    stream.respond(OK);
    stream.send(new Uint8Array(stream.id === 1 ? 1_000_000 : 10));
    stream.end(DONE);
    return () => undefined;
  });
  const client = new RawClient(port, RawClient.opening(`0004${uint32(10_000_000)}`));
  client.send(ask(1), ask(3));
  await client.synchronize();
  client.send(allow(0, 10_000_000));
  while (client.frames.filter(isOver).length < 2) await client.synchronize();
  assert.deepEqual(
    client.frames.filter(isOver).map(({ stream }) => stream),
    [3, 1],
  );
  assert.deepEqual(arrived(client), { 1: 1_000_000, 3: 10 });
  client.close();
});

test('[HTTP2-4] a client that sends more than its window loses the stream', async () => {
  const received: number[] = [];
  const { port } = await serve((stream) => (bytes) => {
    received.push(bytes.length);
    if (received.length === 1) stream.allow(100);
  });
  const client = new RawClient(port);
  client.send(frame(Type.headers, END_HEADERS, 1, GET));
  client.send(data(16_384), data(16_384), data(16_384), data(16_384), data(99), data(1));
  assert.equal((await client.next(Type.reset, 1)).payload.readUInt32BE(0), 3);
  assert.equal(received.length, 5);
  await client.synchronize();
  client.close();
});

test('[HTTP2-4] a window that is too large ends its stream', async () => {
  const { port } = await serve();
  const client = new RawClient(port);
  client.send(frame(Type.headers, END_HEADERS, 1, GET), allow(1, 2 ** 31 - 1));
  assert.equal((await client.next(Type.reset, 1)).payload.readUInt32BE(0), 3);
  client.send(frame(Type.headers, END_HEADERS, 3, GET), allow(3, 0));
  assert.equal((await client.next(Type.reset, 3)).payload.readUInt32BE(0), 1);
  client.close();
});

test('[HTTP2-6] a client that sends, but reads no responses, is disconnected', async () => {
  const { port, ended } = await serve(sendMuch, { tracked: { clientStallMs: 100 } });
  const client = new RawClient(port, RawClient.opening(`0004${uint32(2 ** 30)}`));
  client.socket.pause();
  client.send(allow(0, 2 ** 30), ask(1));
  while (ended.connections === 0) {
    client.send(frame(Type.priority, 0, 1, '0000000000'));
    await sleep(5);
  }
  assert.deepEqual(ended, { streams: 1, connections: 1 });
  client.close();
});

test('[HTTP2-5] a client that reads nothing is not read either', async () => {
  const { port } = await serve();
  const client = new RawClient(port);
  await client.synchronize();
  client.socket.pause();
  // Each ping causes another. The sockets of both sides take a few MB.
  const pings = Buffer.concat(
    Array.from({ length: 10_000 }, () => frame(Type.ping, 0, 0, '00'.repeat(8))),
  );
  let isTaken = true;
  for (let i = 0; i < 400 && isTaken; i++) {
    isTaken = await new Promise<boolean>((resolve) => {
      const timer = setTimeout(() => resolve(false), 300);
      client.socket.write(pings, () => {
        clearTimeout(timer);
        resolve(true);
      });
    });
  }
  assert.equal(isTaken, false);
  client.socket.resume();
  await client.synchronize();
  client.close();
});
