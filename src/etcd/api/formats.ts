import { ItemCount } from '../protobuf/index.ts';
import { codec, type MessageName } from './messages.ts';

/** Twice as many values as the largest transaction has that the registry takes. */
export const MAX_REQUEST_ITEMS = 32_768;

/** One way to write the messages. */
export interface MessageFormat {
  /** Reads a request. Throws `StatusError` or `MalformedBytesError`. */
  decode(name: MessageName, bytes: Uint8Array): unknown;
  encode(name: MessageName, draft: object): Uint8Array;
  /** Joins two encoded messages, of which each has the fields that the other lacks. */
  join(one: Uint8Array, other: Uint8Array): Uint8Array;
}

/** The limit of one request. */
export function requestItems(): ItemCount {
  return new ItemCount(MAX_REQUEST_ITEMS);
}

export const protobufFormat: MessageFormat = {
  decode: (name, bytes) => codec.decode(name, bytes, requestItems()),
  encode: (name, draft) => codec.encode(name, draft),
  // Fields may come in any order.
  join: (one, other) => (other.length === 0 ? one : Buffer.concat([one, other])),
};
