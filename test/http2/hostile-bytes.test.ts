/** Hostile input, generated from seeds: any bytes, in any chunks. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { HeaderDecoder } from '../../src/gateways/http2/hpack/index.ts';
import { FrameHandler, type FrameReceiver } from '../../src/gateways/http2/frame-handler.ts';
import { ConnectionError } from '../../src/gateways/http2/protocol.ts';
import { frame, GET, RawClient, Type } from './support/raw-client.ts';

const MAX_HEADER_BYTES = 4096;

/** Records the decoded frames. */
function recorder(events: string[]): FrameReceiver {
  const note =
    (name: string) =>
    (...values: readonly unknown[]): void => {
      const texts = values.map((value) =>
        value instanceof Uint8Array ? Buffer.from(value).toString('hex') : JSON.stringify(value),
      );
      events.push(`${name} ${texts.join(' ')}`);
    };
  return {
    headers: note('headers'),
    data: note('data'),
    reset: note('reset'),
    settings: note('settings'),
    ping: note('ping'),
    pong: note('pong'),
    worked: () => true,
    goAway: note('goAway'),
    allow: note('allow'),
  };
}

/** The events that the bytes caused, and the error that ended the connection. */
function read(chunks: Iterable<Uint8Array>): string[] {
  const events: string[] = [];
  const incoming = new FrameHandler(recorder(events), MAX_HEADER_BYTES);
  try {
    for (const chunk of chunks) incoming.push(chunk);
  } catch (error) {
    assert.ok(error instanceof ConnectionError, String(error));
    events.push(`${error.code} ${error.message}`);
  }
  return events;
}

const block = fc.constantFrom(
  GET,
  `${GET}40016101624001630164`,
  `${GET}bebf`,
  `${GET}0f0d83640eff`,
  '3fe11f828684',
);
const bytes = fc.uint8Array({ maxLength: 40 });
const stream = fc.constantFrom(0, 1, 3, 5);
const flags = fc.constantFrom(0, 1, 4, 5, 8, 13, 32, 45, 255);
/** Mostly valid frames, so that a connection gets far. */
const anyFrame = fc.oneof(
  {
    weight: 4,
    arbitrary: fc.record({ type: fc.constant<number>(Type.headers), flags, stream, body: block }),
  },
  {
    weight: 4,
    arbitrary: fc.record({ type: fc.constant<number>(Type.data), flags, stream, body: bytes }),
  },
  {
    weight: 2,
    arbitrary: fc.record({ type: fc.integer({ min: 0, max: 10 }), flags, stream, body: bytes }),
  },
);
const anyFrames = fc
  .array(anyFrame, { maxLength: 12 })
  .map((all) => all.map((one) => frame(one.type, one.flags, one.stream, one.body)));

function* cut(whole: Uint8Array, sizes: readonly number[]): Iterable<Uint8Array> {
  let at = 0;
  for (let i = 0; at < whole.length; i++) {
    const end = at + sizes[i % sizes.length]!;
    yield whole.subarray(at, end);
    at = end;
  }
}

test('[HTTP2-2] frames mean the same in whatever pieces they arrive', async () => {
  const sizes = fc.array(fc.integer({ min: 1, max: 30 }), { minLength: 1, maxLength: 5 });
  await fc.assert(
    fc.property(anyFrames, sizes, (frames, pieces) => {
      const whole = Buffer.concat([RawClient.opening(), ...frames]);
      assert.deepEqual(read(cut(whole, pieces)), read([whole]));
    }),
    { numRuns: 1000 },
  );
});

test('[HTTP2-2] any bytes are read, or rejected as an error of the connection', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 200 }), anyFrames, (noise, frames) => {
      read([Buffer.concat([RawClient.opening(), ...frames, noise])]);
    }),
    { numRuns: 1000 },
  );
  await fc.assert(
    fc.property(fc.array(fc.uint8Array({ maxLength: 60 }), { maxLength: 4 }), (blocks) => {
      const decoder = new HeaderDecoder(MAX_HEADER_BYTES);
      try {
        for (const one of blocks) decoder.decode(one);
      } catch (error) {
        assert.ok(error instanceof ConnectionError, String(error));
      }
    }),
    { numRuns: 5000 },
  );
});
