/** Computes the lengths of encoded fields, for a message that is written front to back. */
import { isDefault } from './codec.ts';
import type { FieldPlan, List, MessagePlan } from './message-table.ts';

const MORE = 0x80;
const NEGATIVE_BYTES = 10;

/** The length of one value with its tag. */
export function fieldBytes(field: FieldPlan, value: unknown): number {
  const { number, type } = field;
  if (typeof type !== 'string') return countedBytes(field, messageBytes(type, value as object));
  if (type === 'bytes') return countedBytes(field, (value as Uint8Array).length);
  if (type === 'string') return countedBytes(field, Buffer.byteLength(value as string));
  const own = type === 'long' ? longBytes(value as bigint) : intBytes(Number(value));
  return intBytes(number * 8) + own;
}

/**
 * The size of a length-delimited field with `length` bytes of content, including tag and prefix.
 */
export function countedBytes({ number }: FieldPlan, length: number): number {
  return intBytes(number * 8) + intBytes(length) + length;
}

function messageBytes(plan: MessagePlan, draft: object): number {
  const values = draft as Readonly<Record<string, unknown>>;
  let bytes = 0;
  for (const field of plan.fields) {
    const value = values[field.name];
    if (value === undefined) continue;
    if (field.isRepeated) {
      const list = value as List<unknown>;
      for (let at = 0; at < list.length; at++) bytes += fieldBytes(field, list.at(at));
    } else if (!isDefault(field, value)) {
      bytes += fieldBytes(field, value);
    }
  }
  return bytes;
}

function intBytes(value: number): number {
  if (value < 0 || !Number.isSafeInteger(value)) return longBytes(BigInt(Math.trunc(value)));
  let bytes = 1;
  for (let rest = value; rest >= MORE; rest = Math.floor(rest / MORE)) bytes++;
  return bytes;
}

function longBytes(value: bigint): number {
  const signed = BigInt.asIntN(64, value);
  return signed < 0n ? NEGATIVE_BYTES : Math.ceil(signed.toString(2).length / 7);
}
