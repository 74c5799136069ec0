import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import * as fc from 'fast-check';
import {
  ByteReader,
  ByteWriter,
  MalformedBytesError,
  byteStringToBytes,
  byteStringToUtf8,
  bytesToByteString,
  utf8ToByteString,
} from '../../src/base/index.ts';

const EDGES = [0, 7, 14, 28, 31, 32, 35, 49].flatMap((bits) => [2 ** bits - 1, 2 ** bits]);

test('varints of every length are read back as written', () => {
  for (const value of [...EDGES, Number.MAX_SAFE_INTEGER]) {
    const reader = new ByteReader(new ByteWriter().varint(value).finish());
    assert.equal(reader.varint(), value);
    reader.end();
  }
});

test('any sequence of fields is read back as written', async () => {
  const field = fc.oneof(
    fc.record({ kind: fc.constant('varint' as const), value: fc.maxSafeNat() }),
    fc.record({ kind: fc.constant('f64' as const), value: fc.double({ noNaN: true }) }),
    fc.record({ kind: fc.constant('bytes' as const), value: fc.uint8Array({ maxLength: 600 }) }),
    fc.record({ kind: fc.constant('text' as const), value: fc.string({ unit: 'binary' }) }),
    fc.record({ kind: fc.constant('boolean' as const), value: fc.boolean() }),
  );
  await fc.assert(
    fc.property(fc.array(field), (fields) => {
      const writer = new ByteWriter(1);
      for (const one of fields) {
        if (one.kind === 'varint') writer.varint(one.value);
        else if (one.kind === 'f64') writer.f64(one.value);
        else if (one.kind === 'bytes') writer.bytes(one.value);
        else if (one.kind === 'text') writer.text(one.value);
        else writer.boolean(one.value);
      }
      const reader = new ByteReader(writer.finish());
      const read = fields.map((one) => reader[one.kind]());
      reader.end();
      assert.deepEqual(
        read,
        fields.map((one) => one.value),
      );
    }),
  );
});

test('a long value and the short fields around it take little more memory than their bytes', () => {
  const writer = new ByteWriter()
    .varint(300)
    .bytes(new Uint8Array(1_000_000))
    .varint(2 ** 50)
    .u8(1);
  assert.ok(writer.memory.length < 1_001_000, `${writer.memory.length} bytes`);
});

test('a byte string is read right whatever was expected', () => {
  for (const text of ['', 'a', 'b', 'node-1', 'node-2', 'node-12', '\u00ff']) {
    for (const expected of ['', 'a', 'node-1', '\u0100']) {
      const reader = new ByteReader(new ByteWriter().byteString(text).u8(7).finish());
      assert.equal(reader.byteStringLike(expected), text);
      assert.equal(reader.u8(), 7);
    }
  }
});

test('truncated bytes are rejected at every length', () => {
  const whole = new ByteWriter().varint(300).text('grüße').f64(1.5).u32(7).finish();
  for (let length = 0; length < whole.length; length++) {
    const reader = new ByteReader(whole.subarray(0, length));
    assert.throws(() => {
      reader.varint();
      reader.text();
      reader.f64();
      reader.u32();
    }, MalformedBytesError);
  }
});

test('invalid fields and left-over bytes are rejected', () => {
  const tooBig = new Uint8Array(8).fill(0xff);
  assert.throws(() => new ByteReader(tooBig).varint(), MalformedBytesError);
  assert.throws(() => new ByteReader(Uint8Array.of(0x80, 0x80)).varint(), MalformedBytesError);
  assert.throws(() => new ByteReader(Uint8Array.of(2)).boolean(), MalformedBytesError);
  assert.throws(() => new ByteReader(Uint8Array.of(1, 0xff)).text(), MalformedBytesError);
  assert.throws(() => new ByteReader(Uint8Array.of(1)).end(), MalformedBytesError);
});

test('byte strings hold any bytes, and sort like them', async () => {
  await fc.assert(
    fc.property(fc.uint8Array(), fc.uint8Array(), (a, b) => {
      const [left, right] = [bytesToByteString(a), bytesToByteString(b)];
      assert.deepEqual(byteStringToBytes(left), a);
      const order = Buffer.compare(a, b);
      assert.equal(left < right, order < 0);
      assert.equal(left === right, order === 0);
    }),
  );
});

test('UTF-8 agrees with the platform encoder; a lone surrogate becomes U+FFFD', async () => {
  await fc.assert(
    fc.property(fc.string({ unit: 'binary' }), (text) => {
      const expected = Buffer.from(text, 'utf8').toString('latin1');
      assert.equal(utf8ToByteString(text), expected);
      assert.equal(byteStringToUtf8(expected), Buffer.from(expected, 'latin1').toString('utf8'));
    }),
  );
  assert.equal(byteStringToUtf8(utf8ToByteString('a\ud800b')), 'a\ufffdb');
});

test('UTF-8 keeps a byte order mark, and rejects all that is not well formed', () => {
  assert.equal(byteStringToUtf8('\xef\xbb\xbfa'), '\ufeffa');
  for (const bytes of ['\x80', '\xd0', '\xc0\xaf', '\xed\xa0\x80', '\xf4\x90\x80\x80'])
    assert.throws(() => byteStringToUtf8(bytes), /not UTF-8/);
});

test('a long text that is not ASCII needs memory only for its bytes', () => {
  const module = new URL('../../src/base/byte-strings.js', import.meta.url);
  const program = `
    const { byteStringToUtf8, utf8ToByteString } = await import('${module.href}');
    console.log(byteStringToUtf8(utf8ToByteString('я'.repeat(3e6))).length);`;
  const options = ['--max-old-space-size=64', '--input-type=module', '--eval', program];
  assert.equal(String(execFileSync(process.execPath, options)).trim(), '3000000');
});

test('an infinite varint is rejected', () => {
  assert.throws(() => new ByteWriter().varint(Infinity), RangeError);
});
