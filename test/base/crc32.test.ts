import assert from 'node:assert/strict';
import { test } from 'node:test';
import { crc32 as reference } from 'node:zlib';
import * as fc from 'fast-check';
import { crc32 } from '../../src/base/index.ts';

void test('[REG-19] checksums of snapshots are CRC-32, in one go or in pieces', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 200 }), fc.nat(200), (bytes, cut) => {
      assert.equal(crc32(bytes), reference(bytes));
      const at = Math.min(cut, bytes.length);
      assert.equal(crc32(bytes, at, bytes.length, crc32(bytes, 0, at)), reference(bytes));
    }),
  );
});

void test('[REG-19] no bytes leave a checksum as it is', () => {
  assert.equal(crc32(new Uint8Array(new ArrayBuffer(0)), 0, 0, 123), 123);
});
