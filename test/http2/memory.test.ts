/**
 * The memory that an unauthenticated client can make a server retain, after garbage collections.
 */
import assert from 'node:assert/strict';
import { connect } from 'node:net';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { until } from '../support/until.ts';
import { serve } from './support/server.ts';
import {
  END_HEADERS,
  END_STREAM,
  frame,
  GET,
  RawClient,
  Type,
  uint32,
} from './support/raw-client.ts';

setFlagsFromString('--expose-gc');
const collect = runInNewContext('gc') as () => void;
const CLIENTS = 10;
const SETTLING_TRIES = 20;
/** What the server may retain while the client is connected, including response buffers. */
const MOST_BYTES = 64 * 1024;

function usedBytes(): number {
  collect();
  collect();
  const { heapUsed, external } = process.memoryUsage();
  return heapUsed + external;
}

const times = (count: number, make: (i: number) => readonly Buffer[]): Buffer =>
  Buffer.concat(Array.from({ length: count }, (_, i) => make(i)).flat());
/** A header of 3,000 bytes that goes into the table. */
const long = (i: number): string => `40 0161 7fb916 ${i.toString(16).padStart(6000, 'a')}`;

/** What a client sends. */
const ATTACKS: Readonly<Record<string, Buffer>> = {
  'streams that never end': times(2000, (i) => [frame(Type.headers, END_HEADERS, 2 * i + 1, GET)]),
  'streams that are reset at once': times(2000, (i) => [
    frame(Type.headers, END_HEADERS, 2 * i + 1, GET),
    frame(Type.reset, 0, 2 * i + 1, uint32(8)),
  ]),
  settings: times(2000, () => [frame(Type.settings, 0, 0, `0004${uint32(9)}`)]),
  'tables full of large headers': times(50, (i) => [
    frame(Type.headers, END_HEADERS | END_STREAM, 2 * i + 1, GET + long(i).replaceAll(' ', '')),
  ]),
  'a frame without its end': frame(Type.headers, 0, 1, new Uint8Array(16_000)).subarray(0, 15_000),
};

for (const [what, bytes] of Object.entries(ATTACKS)) {
  test(`[HTTP2-5] a connection keeps little of ${what}`, async () => {
    const server = await serve();
    const opening = RawClient.opening();
    const sockets = Array.from({ length: CLIENTS }, () =>
      connect(server.port, '127.0.0.1').resume(),
    );
    for (const socket of sockets) socket.write(opening);
    const all = async (length: number): Promise<void> => {
      await until('all bytes arrive', () => server.receivedBytes() >= length, { everyMs: 2 });
      // The responses are sent in a later turn.
      await sleep(2);
    };
    // The first connection includes the memory for the server's code.
    const [first, ...others] = sockets;
    first!.write(bytes);
    await all(CLIENTS * opening.length + bytes.length);
    server.streams.length = 0;
    const before = usedBytes();
    for (const socket of others) socket.write(bytes);
    await all(CLIENTS * (opening.length + bytes.length));
    const kept = (): number => {
      // Frames that have arrived may be handled in later turns.
      server.streams.length = 0;
      return (usedBytes() - before) / others.length;
    };
    let keptBytes = kept();
    // The clients are in this process, so responses count until they have read them.
    for (let i = 0; i < SETTLING_TRIES && keptBytes >= MOST_BYTES; i++) {
      await sleep(50);
      keptBytes = kept();
    }
    assert.ok(keptBytes < MOST_BYTES, `${Math.round(keptBytes)} B of each connection`);
    for (const socket of sockets) socket.destroy();
  });
}
