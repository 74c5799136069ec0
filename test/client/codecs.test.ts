import assert from 'node:assert/strict';
import { test } from 'node:test';
import { z } from 'zod';
import { codecs, HoldfastError, type Codec, type ErrorCode } from '../../src/client/index.ts';

function rejection(work: () => unknown): HoldfastError {
  try {
    work();
  } catch (error) {
    if (error instanceof HoldfastError) return error;
    throw error;
  }
  return assert.fail('it was not refused');
}

function code(work: () => unknown): ErrorCode {
  return rejection(work).code;
}

function same<T>(codec: Codec<T>, value: T): void {
  assert.deepEqual(codec.decode(codec.encode(value)), value);
}

function bytesOf(text: string): Uint8Array {
  return new TextEncoder().encode(text);
}

const when = z.codec(z.iso.datetime(), z.date(), {
  decode: (text) => new Date(text),
  encode: (date) => date.toISOString(),
});
const user = z.object({
  name: z.string().min(1),
  age: z.number().int(),
  at: when,
  note: z.string().optional(),
});

test('[API-90] each codec decodes what it has encoded to an equal value', () => {
  same(codecs.bytes, new Uint8Array([0, 255, 128]));
  same(codecs.text, '\ufeffüñí 🦦');
  for (const json of ['text', 0, -1.5, true, null, [1, ['a']], { a: { b: [] } }]) {
    same(codecs.json, json);
  }
  const ada = { name: 'Ada', age: 36, at: new Date(0) };
  same(codecs.zod(user), ada);
  assert.deepEqual(JSON.parse(codecs.text.decode(codecs.zod(user).encode(ada))), {
    name: 'Ada',
    age: 36,
    at: '1970-01-01T00:00:00.000Z',
  });
  // Properties that are undefined are left out, as in JSON.
  same(codecs.zod(user), { ...codecs.zod(user).decode(codecs.zod(user).encode(ada)) });
  const sent = codecs.zod(user).encode({ ...ada, note: undefined });
  assert.deepEqual(codecs.zod(user).decode(sent), ada);
});

test("[API-91] encoding and decoding reject an invalid value with zod's issues", () => {
  const codec = codecs.zod(user);
  const wrong = { name: '', age: 'old' as unknown as number, at: new Date(0) };
  const stored = bytesOf('{"name":"","age":"old","at":"1970-01-01T00:00:00.000Z"}');
  for (const error of [
    rejection(() => codec.encode(wrong)),
    rejection(() => codec.decode(stored)),
  ]) {
    assert.equal(error.code, 'invalid-value');
    assert.equal(error.outcome, 'not-applied');
    assert.deepEqual(
      error.issues?.map(({ path }) => path),
      [['name'], ['age']],
    );
    assert.match(error.message, /name: .*; age: /);
    assert.ok(error.cause instanceof z.ZodError);
  }
  const more = rejection(() => codec.decode(bytesOf('{"name":"Ada"')));
  assert.match(more.message, /not JSON/);
});

test('[API-91] encoding and decoding reject what bytes, text or JSON cannot express', () => {
  const cases: readonly (readonly [() => unknown, RegExp])[] = [
    [() => codecs.bytes.encode('text' as unknown as Uint8Array), /must be a Uint8Array/],
    [() => codecs.text.encode(7 as unknown as string), /must be text/],
    [() => codecs.text.encode('\ud800'), /surrogate/],
    [() => codecs.text.decode(new Uint8Array([0xff])), /not UTF-8/],
    [() => codecs.json.decode(new Uint8Array([0xff])), /not UTF-8/],
    [() => codecs.json.decode(bytesOf('{')), /not JSON/],
    [() => codecs.json.encode(Number.NaN), /no JSON number/],
    [() => codecs.json.encode({ a: [undefined] } as unknown as null), /\[0\] is undefined/],
    [() => codecs.json.encode(new Date() as unknown as null), /of the type Date/],
    [() => codecs.zod(z.any()).encode(new Map()), /of the type Map/],
    [() => codecs.zod(z.any()).encode([undefined]), /undefined/],
  ];
  for (const [work, message] of cases) {
    const error = rejection(work);
    assert.equal(error.code, 'invalid-value');
    assert.match(error.message, message);
    assert.deepEqual(error.issues, [{ path: [], message: error.message }]);
  }
});

test('[API-91] one-way and asynchronous schemas are rejected', () => {
  const length = z.string().transform((text) => text.length);
  assert.equal(
    code(() => codecs.zod(length).encode(3)),
    'invalid-argument',
  );
  const slow = codecs.zod(z.string().refine(async (text) => Promise.resolve(text !== '')));
  assert.equal(
    code(() => slow.encode('a')),
    'invalid-argument',
  );
  assert.equal(
    code(() => slow.decode(bytesOf('"a"'))),
    'invalid-argument',
  );
});

test('[API-91] a schema of zod 4 is rejected only if each round trip changes a value', () => {
  // zod 4.0 treats every transform like this codec.
  const twice = z.codec(z.number(), z.number(), { decode: (n) => n * 100, encode: (n) => n * 100 });
  assert.match(rejection(() => codecs.schema(twice).encode(5)).message, /again on each read/);
  let salt = 0;
  const salted = z.codec(z.tuple([z.number(), z.string()]), z.string().trim(), {
    decode: ([, text]) => text,
    encode: (text): [number, string] => [++salt, text],
  });
  const codec = codecs.schema(salted);
  for (const text of ['a', ' a ']) assert.equal(codec.decode(codec.encode(text)), 'a');
});

/** Only compiled, not run: checks which types of values a codec accepts. */
type Takes<C, V> = C extends Codec<infer T> ? (V extends T ? true : false) : never;

test('[API-90] codecs carry the type of their values', () => {
  const codec = codecs.zod(user);
  const name: string = codec.decode(codec.encode({ name: 'Ada', age: 36, at: new Date(0) })).name;
  assert.equal(name, 'Ada');
  const types: [
    Takes<typeof codec, { name: string; age: number; at: Date }>,
    Takes<typeof codec, { name: string; age: number; at: string }>,
    Takes<typeof codecs.text, number>,
    Takes<typeof codecs.json, { a: (string | null)[] }>,
    Takes<typeof codecs.json, { at: Date }>,
  ] = [true, false, false, true, false];
  assert.equal(types.length, 5);
});
