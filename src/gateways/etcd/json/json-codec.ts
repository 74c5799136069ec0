/** Encodes and decodes the API's messages in protobuf's JSON mapping. */
import { isUtf8 } from 'node:buffer';
import { messageOf } from '../../../base/index.ts';
import { parseBoundedJson } from '../../../protocol/index.ts';
import { codec, maxRequestItems, type MessageFormat, type MessageName } from '../api/index.ts';
import { StatusCode, StatusError } from '../grpc/index.ts';
import {
  isDefault,
  segmentsOf,
  type FieldPlan,
  ItemCount,
  type List,
  type MessagePlan,
} from '../protobuf/index.ts';
import { ENUMERATIONS, ONE_OF, UNSIGNED } from './names.ts';
import { bytesIn, wholeNumberIn } from './scalars.ts';
import { TextParts } from './text-parts.ts';

/** The maximum nesting depth of messages. */
const MAX_DEPTH = 100;
/**
 * The value to which larger integers are clamped. Clients send such integers to mean "no limit".
 */
const LARGEST = Number.MAX_SAFE_INTEGER;
const LONE_SURROGATE = /\p{Surrogate}/u;
const RANGES = {
  int32: [-(2n ** 31n), 2n ** 31n - 1n],
  uint32: [0n, 2n ** 32n - 1n],
  int64: [-(2n ** 63n), 2n ** 63n - 1n],
  uint64: [0n, 2n ** 64n - 1n],
} as const;
/**
 * Options of the JSON parser. The depth is doubled, since each nested message can be inside an
 * array. Long numbers stay exact, since some clients write 64-bit lease ids as JSON numbers.
 */
const BOUNDS = {
  maxDepth: 2 * MAX_DEPTH + 2,
  keepsLongNumbers: true,
} as const;
/** A body of only white space, up to this length, counts as an empty message. */
const MAX_BLANK_BYTES = 64;

const EMPTY_LENGTH = '{}'.length;
const SPACE = 0x20;
const COMMA = Buffer.from(',');
const LIST_START = '['.charCodeAt(0);
const LIST_END = Buffer.from(']}');

/** The JSON representation of a field. */
interface JsonField {
  readonly plan: FieldPlan;
  readonly names: readonly string[] | undefined;
  /**
   * The field's integer type. JSON has 32-bit integers as numbers, and 64-bit integers as strings.
   */
  readonly numberType: keyof typeof RANGES;
}

interface JsonMessage {
  readonly fields: readonly JsonField[];
  /** The fields by each name that clients may use, such as `range_end` and `rangeEnd`. */
  readonly byName: ReadonlyMap<string, JsonField>;
}

const MESSAGES: ReadonlyMap<MessagePlan, JsonMessage> = new Map(
  [...codec.plans.values()].map((plan) => [plan, jsonMessage(plan)]),
);

/** The JSON message format. `decode` throws for an invalid message, and skips unknown fields. */
export const jsonCodec: MessageFormat = {
  decode: (name, bytes, maxItems = maxRequestItems()) =>
    readMessage(planOf(name), parsed(bytes, maxItems), 1, new ItemCount(maxItems)),
  encode: (name, draft) => encodeMessage(planOf(name), draft),
  encodeInChunks: (name, draft) => {
    const value = { length: undefined, chunks: chunksOf(planOf(name), draft) };
    return { next: () => ({ done: true, value }) };
  },
  joinLists: (messages) => {
    if (messages.length === 1) return messages;
    const open = messages.map((message) => message.subarray(0, -LIST_END.length));
    const rest = open.slice(1).flatMap((one) => [COMMA, one.subarray(one.indexOf(LIST_START) + 1)]);
    return [open[0]!, ...rest, LIST_END];
  },
  join: (one, other) => {
    if (one.length === EMPTY_LENGTH) return other;
    if (other.length === EMPTY_LENGTH) return one;
    return Buffer.concat([one.subarray(0, -1), COMMA, other.subarray(1)]);
  },
};

function planOf(name: MessageName): MessagePlan {
  return codec.plans.get(name)!;
}

function jsonMessage(message: MessagePlan): JsonMessage {
  const fields = message.fields.map((plan): JsonField => {
    const path = `${message.name}.${plan.name}`;
    const names = ENUMERATIONS[path];
    return { plan, names, numberType: names === undefined ? (UNSIGNED[path] ?? 'int64') : 'int32' };
  });
  const byName = fields.flatMap((field): [string, JsonField][] => {
    const { name } = field.plan;
    const camelCase = name.replace(/_([a-z])/g, (_all, letter: string) => letter.toUpperCase());
    return [
      [name, field],
      [camelCase, field],
    ];
  });
  return { fields, byName: new Map(byName) };
}

function encodeMessage(message: MessagePlan, draft: object): Uint8Array {
  const text = new TextParts();
  writeMessage(message, draft, text);
  return text.finish();
}

function writeMessage(message: MessagePlan, draft: object, text: TextParts): void {
  const values = draft as Readonly<Record<string, unknown>>;
  let before = '{';
  for (const field of MESSAGES.get(message)!.fields) {
    const { plan } = field;
    const value = values[plan.name];
    if (value === undefined) continue;
    const list = plan.isRepeated ? (value as List<unknown>) : undefined;
    if (list === undefined ? isDefault(plan, value) : list.length === 0) continue;
    text.add(`${before}"${plan.name}":`);
    before = ',';
    if (list === undefined) {
      writeValue(field, value, text);
      continue;
    }
    for (let i = 0; i < list.length; i++) {
      text.add(i === 0 ? '[' : ',');
      writeValue(field, list.at(i), text);
    }
    text.add(']');
  }
  text.add(before === '{' ? '{}' : '}');
}

/** Yields the same text as `writeMessage`, one segment at a time. */
function* chunksOf(message: MessagePlan, draft: object): Generator<Uint8Array, void> {
  /** The stack of unfinished nested messages, each with the field that was written last. */
  const open: { readonly plan: MessagePlan; last?: FieldPlan }[] = [{ plan: message }];
  const end = (): string => {
    const { last } = open.pop()!;
    return last === undefined ? '{}' : last.isRepeated ? ']}' : '}';
  };
  for (const segment of segmentsOf(message, draft)) {
    if (segment.type === 'close') {
      yield Buffer.from(end());
      continue;
    }
    const { field } = segment;
    const within = open.at(-1)!;
    const text = new TextParts();
    text.add(beforeValue(within.last, field));
    within.last = field;
    if (segment.type === 'values') {
      const json = MESSAGES.get(within.plan)!.byName.get(field.name)!;
      segment.values.forEach((value, i) => {
        if (i > 0) text.add(',');
        writeValue(json, value, text);
      });
    } else {
      open.push({ plan: field.type as MessagePlan });
    }
    yield text.finish();
  }
  yield Buffer.from(end());
}

/**
 * Returns the JSON punctuation and field name that precede a value of the field `next`. `last` is
 * the field of the previous value.
 */
function beforeValue(last: FieldPlan | undefined, next: FieldPlan): string {
  if (last === next) return ',';
  const separator = last === undefined ? '{' : last.isRepeated ? '],' : ',';
  return `${separator}"${next.name}":${next.isRepeated ? '[' : ''}`;
}

function writeValue(field: JsonField, value: unknown, text: TextParts): void {
  const { type } = field.plan;
  if (typeof type !== 'string') {
    writeMessage(type, value as object, text);
  } else if (type === 'bytes') {
    const { buffer, byteOffset, length } = value as Uint8Array;
    text.add(`"${Buffer.from(buffer, byteOffset, length).toString('base64')}"`);
  } else if (type === 'string' || type === 'bool') {
    text.add(JSON.stringify(value));
  } else if (field.numberType === 'int32' || field.numberType === 'uint32') {
    text.add(JSON.stringify(field.names?.[value as number] ?? value));
  } else {
    const isUnsigned = field.numberType === 'uint64' && typeof value === 'bigint';
    text.add(`"${String(isUnsigned ? BigInt.asUintN(64, value) : value)}"`);
  }
}

function parsed(bytes: Uint8Array, maxValues: number): unknown {
  if (bytes.length <= MAX_BLANK_BYTES && bytes.every((byte) => byte <= SPACE)) return {};
  if (!isUtf8(bytes)) throw malformed('the body is not valid UTF-8');
  try {
    return parseBoundedJson(bytes, { ...BOUNDS, maxValues });
  } catch (error) {
    throw malformed(messageOf(error));
  }
}

function malformed(message: string): StatusError {
  return new StatusError(StatusCode.invalidArgument, message);
}

function readMessage(
  message: MessagePlan,
  value: unknown,
  depth: number,
  items: ItemCount,
): object {
  if (depth > MAX_DEPTH) throw malformed(`messages are nested over ${MAX_DEPTH} deep`);
  if (typeof value !== 'object' || value === null || Array.isArray(value)) {
    throw malformed(`${message.name} has to be an object`);
  }
  const read: Record<string, unknown> = { ...message.initial };
  const { byName } = MESSAGES.get(message)!;
  const given: string[] = [];
  for (const [name, one] of Object.entries(value)) {
    const field = byName.get(name);
    if (field === undefined || one === null) continue;
    const { plan } = field;
    if (given.includes(plan.name)) throw malformed(`${plan.name} is given twice`);
    given.push(plan.name);
    if (!plan.isRepeated) {
      read[plan.name] = readValue(field, one, depth, items);
    } else if (Array.isArray(one)) {
      read[plan.name] = one.map((item) => readValue(field, item, depth, items));
    } else {
      throw malformed(`${name} has to be a list`);
    }
  }
  if (given.length > 1 && ONE_OF.has(message.name)) {
    throw malformed(`${message.name} takes only one of ${given.join(', ')}`);
  }
  return read;
}

function readValue(field: JsonField, value: unknown, depth: number, items: ItemCount): unknown {
  const { type, name } = field.plan;
  items.add();
  if (typeof type !== 'string') return readMessage(type, value, depth + 1, items);
  if (type === 'bool') {
    if (typeof value === 'boolean') return value;
    throw malformed(`${name} has to be true or false`);
  }
  if (type === 'string') {
    if (typeof value === 'string' && !LONE_SURROGATE.test(value)) return value;
    throw malformed(`${name} has to be a string of Unicode characters`);
  }
  if (type !== 'bytes') return readNumber(field, value);
  const bytes = bytesIn(value);
  if (bytes === undefined) throw malformed(`${name} has to be bytes in base64`);
  return bytes;
}

function readNumber({ plan, names, numberType }: JsonField, value: unknown): number | bigint {
  const index = names?.indexOf(value as string) ?? -1;
  if (index >= 0) return index;
  const number = wholeNumberIn(value);
  const [min, max] = RANGES[numberType];
  if (number === undefined || number < min || number > max) {
    const whole = `a whole number from ${min} to ${max}`;
    throw malformed(`${plan.name} has to be ${names ? `one of ${names.join(', ')}` : whole}`);
  }
  if (plan.type === 'long') return BigInt.asIntN(64, number);
  return Math.max(-LARGEST, Math.min(Number(number), LARGEST));
}
