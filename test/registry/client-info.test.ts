import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import {
  decodeSessionMetadata,
  encodeSessionMetadata,
  type ClientInfo,
} from '../../src/registry/schema/index.ts';

const MARK = new TextEncoder().encode('\0client\0');
const text = fc.string({ unit: 'grapheme' });
const anyClient: fc.Arbitrary<ClientInfo> = fc.record(
  { name: text, host: text, pid: fc.nat(), address: text },
  { requiredKeys: ['name', 'host', 'pid'], noNullPrototype: true },
);
const plain = fc.uint8Array({ maxLength: 40 });
/** Metadata of users that begins like a description. */
const marked = plain.map((rest) => Uint8Array.from([...MARK, ...rest]));
const anyMetadata = fc.oneof(plain, marked);

test('[WHO-1] metadata reads back with and without a description of the client', async () => {
  await fc.assert(
    fc.property(fc.option(anyClient, { nil: undefined }), anyMetadata, (client, metadata) => {
      const whole = client === undefined ? { metadata } : { client, metadata };
      assert.deepEqual(decodeSessionMetadata(encodeSessionMetadata(whole)), whole);
    }),
  );
  const client = { name: '夜間バッチ', host: 'bücher-1', pid: 4_242, address: '[::1]:50123' };
  const metadata = new TextEncoder().encode('{"job":"ночь"}');
  const stored = encodeSessionMetadata({ client, metadata });
  assert.deepEqual(decodeSessionMetadata(stored), { client, metadata });
});

test('[WHO-1] metadata of a client that does not describe itself stays as it is', async () => {
  await fc.assert(
    fc.property(plain, (metadata) => {
      assert.equal(encodeSessionMetadata({ metadata }), metadata);
      assert.deepEqual(decodeSessionMetadata(metadata), { metadata });
    }),
  );
});

test('[WHO-1] bytes that only begin like a description are the metadata of the user', () => {
  const stored = encodeSessionMetadata({
    client: { name: 'n', host: 'h', pid: 1 },
    metadata: new Uint8Array(0),
  });
  for (let length = 0; length < stored.length; length++) {
    const cut = stored.slice(0, length);
    assert.deepEqual(decodeSessionMetadata(cut), { metadata: cut }, `${length} bytes`);
  }
  // Complete fields, but none that a description must have.
  const other = Uint8Array.from([...MARK, 3, 9, 1, 65]);
  assert.deepEqual(decodeSessionMetadata(other), { metadata: other });
});
