import { MalformedBytesError } from '../../../base/index.ts';
import { BackwardsWriter } from './backwards-writer.ts';
import { ItemCount } from './item-count.ts';
import {
  planned,
  type Draft,
  type FieldPlan,
  type List,
  type Message,
  type MessagePlan,
  type MessageTable,
} from './message-table.ts';
import { FieldReader, WireType } from './reader.ts';

/** The maximum nesting depth of messages. */
const MAX_DEPTH = 100;

/** Encodes and decodes, in protobuf, the messages that a `MessageTable` describes. */
export class MessageCodec<Table extends MessageTable> {
  /** The message layouts by name. Public, so that the JSON codec can use them. */
  readonly plans: ReadonlyMap<string, MessagePlan>;

  constructor(table: Table) {
    this.plans = planned(table);
  }

  /**
   * Decodes a message. Skips unknown fields, and keeps the last value of a non-repeated field that
   * occurs twice. Byte fields are views of `bytes`. Throws `MalformedBytesError`.
   */
  decode<Name extends keyof Table & string>(
    name: Name,
    bytes: Uint8Array,
    items: ItemCount = new ItemCount(Infinity),
  ): Message<Table, Name> {
    return readMessage(this.#plan(name), new FieldReader(bytes), 1, items) as Message<Table, Name>;
  }

  encode<Name extends keyof Table & string>(name: Name, draft: Draft<Table, Name>): Uint8Array {
    const writer = new BackwardsWriter();
    writeMessage(this.#plan(name), draft, writer);
    return writer.finish();
  }

  #plan(name: string): MessagePlan {
    return this.plans.get(name)!;
  }
}

function readMessage(
  plan: MessagePlan,
  reader: FieldReader,
  depth: number,
  items: ItemCount,
): object {
  if (depth > MAX_DEPTH) throw new MalformedBytesError(`messages nested over ${MAX_DEPTH} deep`);
  const message: Record<string, unknown> = { ...plan.initial };
  while (reader.hasMore) {
    const tag = reader.int();
    const wireType = tag % 8;
    const field = plan.byNumber.get(Math.floor(tag / 8));
    const isPacked = field !== undefined && field.isRepeated && wireType === WireType.counted;
    if (field === undefined || (!isPacked && wireType !== wireTypeOf(field))) {
      items.add();
      reader.skip(wireType);
    } else if (!field.isRepeated) {
      message[field.name] = readValue(field, reader, depth, items);
    } else {
      const found = message[field.name] as unknown[];
      const list = found === plan.initial[field.name] ? [] : found;
      message[field.name] = list;
      if (!isPacked || wireTypeOf(field) === WireType.counted) {
        list.push(readValue(field, reader, depth, items));
        continue;
      }
      items.add();
      for (const part = reader.part(); part.hasMore;)
        list.push(readValue(field, part, depth, items));
    }
  }
  return message;
}

function wireTypeOf({ type }: FieldPlan): number {
  return type === 'int' || type === 'long' || type === 'bool' ? WireType.varint : WireType.counted;
}

function readValue(
  { type }: FieldPlan,
  reader: FieldReader,
  depth: number,
  items: ItemCount,
): unknown {
  items.add();
  if (typeof type !== 'string') return readMessage(type, reader.part(), depth + 1, items);
  if (type === 'bool') return reader.long() !== 0n;
  return reader[type]();
}

function writeMessage(plan: MessagePlan, draft: object, writer: BackwardsWriter): void {
  const values = draft as Readonly<Record<string, unknown>>;
  for (let i = plan.fields.length - 1; i >= 0; i--) {
    const field = plan.fields[i]!;
    const value = values[field.name];
    if (value === undefined) continue;
    if (field.isRepeated) {
      const list = value as List<unknown>;
      for (let at = list.length - 1; at >= 0; at--) writeField(field, list.at(at), writer);
    } else if (!isDefault(field, value)) {
      writeField(field, value, writer);
    }
  }
}

/** Whether a non-repeated field has its default value, and can be omitted. */
export function isDefault({ type }: FieldPlan, value: unknown): boolean {
  if (typeof type !== 'string') return false;
  return type === 'bytes' ? (value as Uint8Array).length === 0 : !value;
}

/** Writes one value with its tag. */
export function writeField(
  { number, type }: FieldPlan,
  value: unknown,
  writer: BackwardsWriter,
): void {
  const before = writer.length;
  if (type === 'int') writer.int(value as number);
  else if (type === 'long') writer.long(value as bigint);
  else if (type === 'bool') writer.int(value === true ? 1 : 0);
  else {
    if (type === 'bytes') writer.raw(value as Uint8Array);
    else if (type === 'string') writer.string(value as string);
    else writeMessage(type, value as object, writer);
    writer.int(writer.length - before);
    writer.int(number * 8 + WireType.counted);
    return;
  }
  writer.int(number * 8 + WireType.varint);
}
