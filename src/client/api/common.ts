/** Types that all calls share: keys, values, durations, timeouts and codecs. */

/**
 * A key, as text or bytes. Text is stored as UTF-8. A key has at least one byte, at most 4 KiB by
 * default, and does not begin with a zero byte.
 */
export type Key = string | Uint8Array;

/**
 * A value to store. Bytes are stored unchanged and strings as UTF-8. Numbers, booleans, null,
 * arrays and plain objects are stored as JSON text, without their undefined properties. What JSON
 * would alter, such as a `Date`, a `Map` or `NaN`, is rejected with an error that names the field.
 */
export type Value = Uint8Array | JsonValue;

/** Any value that JSON can represent. */
export type JsonValue =
  | string
  | number
  | boolean
  | null
  | readonly JsonValue[]
  | { readonly [name: string]: JsonValue };

/** A number of milliseconds, or a string such as `'250ms'`, `'10s'`, `'5m'`, `'2h'`, `'1d'`. */
export type Duration = number | string;

/** Options of every call. */
export interface CallOptions {
  /** Maximum time to wait for the response; the client's `requestTimeout` by default. */
  readonly timeout?: Duration;
  /** Aborts the wait for the response. A write that was already sent may still be applied. */
  readonly signal?: AbortSignal;
}

/**
 * Converts values of one type to bytes and back. Both methods throw a `HoldfastError` with code
 * `invalid-value` for input that they cannot convert. A value that `encode` rejects is never sent.
 */
export interface Codec<T> {
  encode(value: T): Uint8Array;
  decode(bytes: Uint8Array): T;
}
