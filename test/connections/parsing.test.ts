/** Input whose cost its sender can shape is rejected before it is parsed. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { crc32 } from '../../src/base/index.ts';
import { decodeRequest, encodeRequest, parseBoundedJson } from '../../src/protocol/index.ts';
import {
  BATCHED_HEADER_BYTES,
  writeFrameHeader,
  writeBatchedHeader,
} from '../../src/wire/frame.ts';
import { FRAME_HEADER_BYTES, FrameDecoder, FrameKind } from '../../src/wire/index.ts';

const BOUNDS = { maxDepth: 3, maxValues: 5, keepsLongNumbers: true };
const parse = (text: string): unknown => parseBoundedJson(Buffer.from(text), BOUNDS);

test('[CONN-4] JSON beyond a bound never reaches the parser', (t) => {
  const parser = t.mock.method(JSON, 'parse');
  assert.throws(() => parse('[[[{}]]]'), /nested over 3 deep/);
  assert.throws(() => parse('[1,2,3,4,5,6]'), /over 5 values/);
  assert.throws(() => parse('1234567890123456 '.repeat(6)), /over 5 values/);
  assert.throws(() => parse('1'.repeat(101)), /over 100 digits/);
  assert.throws(() => parse(`{${'"a":'.repeat(257)}`), /over 256 members/);
  assert.equal(parser.mock.callCount(), 0);
  assert.deepEqual(parse('[[["[[\\",,,,,"]],2,3]'), [[['[[",,,,,']], 2, 3]);
});

test('[CONN-4] long whole numbers keep their digits, all else is as in JSON.parse', async () => {
  const long = '[-1234567890123456789,0.1234567890123456,"1234567890123456",1234567890123456e1]';
  const expected = [
    '-1234567890123456789',
    0.1234567890123456,
    '1234567890123456',
    1234567890123456e1,
  ];
  assert.deepEqual(parse(long), expected);
  assert.throws(() => parse('[0123456789012345678]'), /not valid JSON/);
  const wide = { maxDepth: 1000, maxValues: 100_000 };
  await fc.assert(
    fc.property(fc.json({ stringUnit: 'grapheme' }), (text) => {
      assert.deepEqual(parseBoundedJson(Buffer.from(text), wide), JSON.parse(text));
    }),
  );
});

test('[CONN-4] a native request without a payload is not decoded beyond 1 MiB', () => {
  const bytes = encodeRequest({ type: 'transfer', id: 7, timeoutMs: 0, to: 'a'.repeat(2 ** 20) });
  assert.throws(() => decodeRequest(bytes), { name: 'OversizedRequestError', id: 7 });
});

test('[CONN-4] a series cannot hold any number of frames', () => {
  const size = 20_000 * BATCHED_HEADER_BYTES;
  const bytes = new Uint8Array(FRAME_HEADER_BYTES + size);
  for (let at = FRAME_HEADER_BYTES; at < bytes.length; at += BATCHED_HEADER_BYTES) {
    writeBatchedHeader(bytes, at, FrameKind.ping, 0);
  }
  const headChecksum = crc32(bytes, FRAME_HEADER_BYTES, bytes.length);
  writeFrameHeader(bytes, 0, {
    kind: FrameKind.ping,
    size,
    headSize: 0,
    headChecksum,
    isSeries: true,
  });
  const decoder = new FrameDecoder({ maxFrameBytes: bytes.length });
  decoder.push(bytes);
  assert.throws(() => {
    while (decoder.next() !== undefined);
  }, /a series of more than 16384 frames/);
});
