/** The JSON codec, compared with the JSON mapping of `@bufbuild/protobuf`. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as oracle from '@bufbuild/protobuf';
import {
  FieldDescriptorProto_Label as Label,
  FieldDescriptorProto_Type as Type,
  FileDescriptorProtoSchema,
} from '@bufbuild/protobuf/wkt';
import * as fc from 'fast-check';
import { codec, protobufFormat, type MessageName } from '../../src/gateways/etcd/api/index.ts';
import { jsonCodec } from '../../src/gateways/etcd/json/index.ts';
import { ENUMERATIONS, ONE_OF, UNSIGNED } from '../../src/gateways/etcd/json/names.ts';
import type { FieldPlan, MessagePlan } from '../../src/gateways/etcd/protobuf/index.ts';

const PLANS = [...codec.plans.values()];
const TYPES = {
  bytes: Type.BYTES,
  string: Type.STRING,
  bool: Type.BOOL,
  int: Type.INT64,
  long: Type.INT64,
  uint32: Type.UINT32,
  uint64: Type.UINT64,
} as const;

function descriptorOf(message: MessagePlan, { name, number, isRepeated, type }: FieldPlan): object {
  const path = `${message.name}.${name}`;
  const common = {
    name,
    number,
    jsonName: name.replace(/_(.)/g, (_all, letter: string) => letter.toUpperCase()),
    label: isRepeated ? Label.REPEATED : Label.OPTIONAL,
    ...(ONE_OF.has(message.name) && { oneofIndex: 0 }),
  };
  if (typeof type !== 'string') return { ...common, type: Type.MESSAGE, typeName: `.${type.name}` };
  if (path in ENUMERATIONS) return { ...common, type: Type.ENUM, typeName: `.${path}_` };
  return { ...common, type: TYPES[UNSIGNED[path] ?? type] };
}

const registry = oracle.createFileRegistry(
  oracle.create(FileDescriptorProtoSchema, {
    name: 'etcd.proto',
    syntax: 'proto3',
    messageType: PLANS.map((plan) => ({
      name: plan.name,
      field: plan.fields.map((field) => descriptorOf(plan, field)),
      oneofDecl: ONE_OF.has(plan.name) ? [{ name: 'choice' }] : [],
      enumType: plan.fields.flatMap((field) => {
        const value = ENUMERATIONS[`${plan.name}.${field.name}`]?.map((name, number) => ({
          name,
          number,
        }));
        return value === undefined ? [] : [{ name: `${field.name}_`, value }];
      }),
    })),
  }),
  () => undefined,
);

function valuesOf(message: MessagePlan, field: FieldPlan, depth: number): fc.Arbitrary<unknown> {
  const { type } = field;
  const path = `${message.name}.${field.name}`;
  if (typeof type !== 'string') return draftsOf(type, depth + 1);
  if (type === 'bytes') return fc.uint8Array();
  if (type === 'string') return fc.string({ unit: 'binary' });
  if (type === 'bool') return fc.boolean();
  if (type === 'long') return fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n });
  if (path in ENUMERATIONS) return fc.nat(6);
  if (UNSIGNED[path] === 'uint32') return fc.nat(2 ** 32 - 1);
  return path in UNSIGNED ? fc.maxSafeNat() : fc.maxSafeInteger();
}

function draftsOf(plan: MessagePlan, depth = 0): fc.Arbitrary<object> {
  if (depth > 4) return fc.constant({});
  const fields = plan.fields.map((field) => {
    const values = valuesOf(plan, field, depth);
    return { [field.name]: field.isRepeated ? fc.array(values, { maxLength: 2 }) : values };
  });
  if (ONE_OF.has(plan.name)) return fc.oneof(...fields.map((one) => fc.record(one)));
  return fc.record(Object.assign({}, ...fields) as Record<string, fc.Arbitrary<unknown>>, {
    requiredKeys: [],
  });
}

/** What each side makes of a text, as a message of the oracle; undefined for a rejection. */
function readByBoth(name: MessageName, text: string): { ours: unknown; theirs: unknown } {
  const schema = registry.getMessage(name)!;
  const attempt = (read: () => oracle.Message): unknown => {
    try {
      return oracle.toJson(schema, read());
    } catch {
      return undefined;
    }
  };
  const decoded = (): object => jsonCodec.decode(name, Buffer.from(text)) as object;
  return {
    ours: attempt(() => oracle.fromBinary(schema, protobufFormat.encode(name, decoded()))),
    theirs: attempt(() => oracle.fromJsonString(schema, text)),
  };
}

test('[ETCD-103] every message is written and read by the JSON mapping of proto3', async () => {
  for (const plan of PLANS) {
    const name = plan.name as MessageName;
    const schema = registry.getMessage(name)!;
    const property = fc.property(draftsOf(plan), fc.boolean(), fc.boolean(), (draft, one, two) => {
      const message = oracle.fromBinary(schema, protobufFormat.encode(name, draft));
      const written: unknown = JSON.parse(Buffer.from(jsonCodec.encode(name, draft)).toString());
      assert.deepEqual(written, oracle.toJson(schema, message, { useProtoFieldName: true }));
      const form = { useProtoFieldName: one, enumAsInteger: two, alwaysEmitImplicit: one === two };
      const { ours } = readByBoth(name, oracle.toJsonString(schema, message, form));
      assert.deepEqual(ours, oracle.toJson(schema, message));
    });
    await fc.assert(property, { numRuns: 20 });
  }
});

/** The oracle also skips blanks and misplaced padding, and mixes the alphabets. etcd does not. */
const isBase64 = (text: string): boolean =>
  ['[A-Za-z0-9+/]', '[A-Za-z0-9_-]'].some((digit) =>
    new RegExp(`^(${digit}{4})*(${digit}{2}(==)?|${digit}{3}=?)?$`).test(text),
  );

test('[ETCD-103] a text is bytes only if it is base64, and then the same bytes', async () => {
  const texts = fc.string({ unit: fc.constantFrom(...'AQgz9+/-_= #'.split('')), maxLength: 9 });
  const examples = ['hello', 'false', '1', 'localhost', 'YmFyM', 'zzzzz', 'YQ=', '=', 'AAAA===='];
  const property = fc.property(texts, (text) => {
    const { ours, theirs } = readByBoth('DeleteRangeRequest', JSON.stringify({ range_end: text }));
    assert.deepEqual(ours, isBase64(text) ? (theirs ?? 'accepted') : undefined);
  });
  await fc.assert(property, { numRuns: 1000, examples: examples.map((text) => [text]) });
  assert.deepEqual(readByBoth('PutRequest', '{"key":"YWJj\\nZA==\\n"}').ours, { key: 'YWJjZA==' });
});

test('[ETCD-103] a number outside its type is rejected, and never wraps around', async () => {
  const edges = fc.constantFrom(0n, 2n ** 31n, 2n ** 32n, 2n ** 63n, 2n ** 64n);
  const numbers = fc
    .tuple(edges, fc.bigInt({ min: -2n, max: 2n }), fc.constantFrom(1n, -1n))
    .map(([edge, near, sign]) => sign * edge + near);
  const property = fc.property(numbers, (number) => {
    for (const [name, text] of [
      ['LeaseRevokeRequest', `{"ID":"${number}"}`],
      ['MemberIdRequest', `{"ID":"${number}"}`],
      ['HashResponse', `{"hash":${number}}`],
      ['RangeRequest', `{"sort_order":${number}}`],
    ] as const) {
      const { ours, theirs } = readByBoth(name, text);
      assert.deepEqual(ours, theirs, text);
    }
  });
  await fc.assert(property, { numRuns: 200 });
});

test('[ETCD-103] other forms are accepted or rejected as proto3 says', () => {
  const key = '{"key":"YQ=="}';
  for (const [name, text] of [
    ['RangeRequest', '{"limit":1e3,"revision":2.0,"key":null}'],
    ['RangeRequest', '{"limit":1.5}'],
    ['RangeRequest', '{"limit":true}'],
    ['RangeRequest', '{"range_end":"YQ==","rangeEnd":"Yg=="}'],
    ['RangeRequest', '{"keys_only":"true"}'],
    ['TxnRequest', '{"success":[null]}'],
    ['RequestOp', `{"request_put":${key},"request_delete_range":${key}}`],
    ['AuthRoleAddRequest', '{"name":"\\ud800"}'],
    ['AuthRoleAddRequest', '{"name":"\\ud83d\\ude00"}'],
  ] as const) {
    const { ours, theirs } = readByBoth(name, text);
    assert.deepEqual(ours, theirs, text);
  }
  // The mapping allows an exponent within a string, too.
  const { ours } = readByBoth('LeaseRevokeRequest', '{"ID":"9.223372036854775807e18"}');
  assert.deepEqual(ours, { ID: '9223372036854775807' });
  const latin1 = Buffer.from('{"name":"é"}', 'latin1');
  assert.throws(() => jsonCodec.decode('AuthRoleAddRequest', latin1), /not valid UTF-8/);
});
