/** Splits a long message into segments that are quick to encode, in any format. */
import { isDefault } from './codec.ts';
import type { FieldPlan, List, MessagePlan } from './message-table.ts';
import { fieldBytes } from './sizes.ts';

/**
 * A segment ends as soon as it has this many list items. A message with more items counts as long.
 */
const MAX_ITEMS = 256;
/** A segment ends as soon as it reaches this length. */
const SEGMENT_BYTES = 128 * 1024;

export type Segment =
  /** The next values of a field. `bytes` is their length in protobuf. */
  | { readonly type: 'values'; readonly field: FieldPlan; values: unknown[]; bytes: number }
  /** The next value of a field is a long message, whose segments follow until `close`. */
  | { readonly type: 'open' | 'close'; readonly field: FieldPlan };

/**
 * Returns the number of items in all lists of a message. A list that makes its items on demand
 * counts as more than `MAX_ITEMS`.
 */
export function itemsIn(plan: MessagePlan, draft: object): number {
  const values = draft as Readonly<Record<string, unknown>>;
  let items = 0;
  for (const { name, type, isRepeated } of plan.fields) {
    const value = values[name];
    if (value === undefined) continue;
    if (!isRepeated) {
      if (typeof type !== 'string') items += itemsIn(type, value as object);
    } else if (!Array.isArray(value)) {
      // A list that makes its items on demand always counts as long, since its items are many or
      // large.
      items += MAX_ITEMS + 1;
    } else {
      items += value.length;
      if (typeof type !== 'string') for (const item of value) items += itemsIn(type, item);
    }
  }
  return items;
}

export function isLong(plan: MessagePlan, draft: object): boolean {
  return itemsIn(plan, draft) > MAX_ITEMS;
}

/**
 * Yields the segments of a message. Encode each at once, since its values may be views of the
 * store.
 */
export function* segmentsOf(plan: MessagePlan, draft: object): Generator<Segment, void> {
  const values = draft as Readonly<Record<string, unknown>>;
  for (const field of plan.fields) {
    const value = values[field.name];
    if (value === undefined) continue;
    if (field.isRepeated) yield* segmentsOfField(field, value as List<unknown>);
    else if (!isDefault(field, value)) yield* segmentsOfField(field, [value]);
  }
}

function* segmentsOfField(field: FieldPlan, list: List<unknown>): Generator<Segment, void> {
  const { type } = field;
  for (let at = 0; at < list.length;) {
    const segment = { type: 'values' as const, field, values: [] as unknown[], bytes: 0 };
    let long: object | undefined;
    for (let items = 0; at < list.length && items < MAX_ITEMS && segment.bytes < SEGMENT_BYTES;) {
      const value = list.at(at++);
      const inside = typeof type === 'string' ? 0 : itemsIn(type, value as object);
      if (inside > MAX_ITEMS) {
        long = value as object;
        break;
      }
      items += 1 + inside;
      segment.values.push(value);
      segment.bytes += fieldBytes(field, value);
    }
    if (segment.values.length > 0) yield segment;
    if (long === undefined) continue;
    yield { type: 'open', field };
    yield* segmentsOf(type as MessagePlan, long);
    yield { type: 'close', field };
  }
}
