import { ItemCount, protobufChunks, type Chunks } from '../protobuf/index.ts';
import { codec, type MessageName } from './messages.ts';

/**
 * How many decoded field values a request may have per transaction operation: about twice as many
 * as the largest operation, a range request, has.
 */
const ITEMS_PER_OPERATION = 32;
const MIN_REQUEST_ITEMS = 32_768;

/** A message encoding: protobuf or JSON. */
export interface MessageFormat {
  /** Decodes a request. Throws `StatusError` or `MalformedBytesError`. */
  decode(name: MessageName, bytes: Uint8Array, maxItems?: number): unknown;
  encode(name: MessageName, draft: object): Uint8Array;
  /**
   * Prepares a long message in steps, and returns chunks that are encoded only when they are read.
   */
  encodeInChunks(name: MessageName, draft: object): Iterator<undefined, Chunks, undefined>;
  /**
   * Merges two encoded messages that have disjoint fields. `other` may be just the first chunk of a
   * message.
   */
  join(one: Uint8Array, other: Uint8Array): Uint8Array;
  /**
   * Merges encoded messages whose only field is the same list. Returns the chunks of one message.
   */
  joinLists(messages: readonly Uint8Array[]): readonly Uint8Array[];
}

/** The maximum number of values in one request. Any transaction within `maxTxnOps` fits. */
export function maxRequestItems(maxTxnOps = 0): number {
  return Math.max(MIN_REQUEST_ITEMS, ITEMS_PER_OPERATION * maxTxnOps);
}

export const protobufFormat: MessageFormat = {
  decode: (name, bytes, maxItems = maxRequestItems()) =>
    codec.decode(name, bytes, new ItemCount(maxItems)),
  encode: (name, draft) => codec.encode(name, draft),
  encodeInChunks: (name, draft) => protobufChunks(codec.plans.get(name)!, draft),
  joinLists: (messages) => messages,
  // Protobuf allows fields in any order, so concatenating two messages merges them.
  join: (one, other) => (one.length === 0 ? other : Buffer.concat([one, other])),
};
