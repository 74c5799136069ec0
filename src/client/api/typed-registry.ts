/** A registry for values of one type, which a codec converts to and from bytes. */

import type { Accepted } from './accepted.ts';
import type { Duration, Key } from './common.ts';
import type {
  GetOptions,
  IncrementOptions,
  ListOptions,
  PutOptions,
  RegistryRecord,
  UpdateOptions,
  WriteOptions,
} from './keys.ts';
import type { SwapOptions } from './transactions.ts';
import type {
  Watch,
  WatchCause,
  WatchEvent,
  WatchOptions,
  WatchProgress,
  WatchProgressOptions,
} from './watches.ts';

/**
 * A record whose value is decoded when `data` is first read. If the codec rejects the value, only
 * reading `data` throws `invalid-value`, so one invalid value does not break a list or a watch.
 */
export interface TypedRecord<T> {
  readonly key: string;
  readonly data: T;
  readonly modRevision: number;
  /** The complete record, with the value as bytes. */
  readonly record: RegistryRecord;
}
/** A page of decoded records, as `list` returns it. */
export interface TypedPage<T> {
  readonly records: readonly TypedRecord<T>[];
  /** The revision at which all records of the page were read. */
  readonly revision: number;
  /** Whether there are more records. To get them, call again with `after` and this `revision`. */
  readonly more: boolean;
}
/** The options of `list`, except `keysOnly`, which would leave nothing to decode. */
export type TypedListOptions = Omit<ListOptions, 'keysOnly'>;
/**
 * The state that `compareAndSwap` expects: a record read before, a value (compared as the codec
 * encodes it), or undefined for an absent key.
 */
export type TypedExpected<T> = { readonly modRevision: number } | { readonly value: T } | undefined;
/** The result of a swap; see `SwapOutcome`. */
export interface TypedSwapOutcome<T> {
  readonly swapped: boolean;
  readonly revision: number;
  readonly record: TypedRecord<T> | undefined;
}

interface TypedChange<T> {
  readonly revision: number;
  readonly key: string;
  readonly previous: TypedRecord<T> | undefined;
  readonly cause: WatchCause;
  readonly last: boolean;
  /** The event as received, not decoded. */
  readonly event: WatchEvent;
}
/** An event of a watch. `data` is decoded as in a `TypedRecord`; a deleted key has none. */
export type TypedWatchEvent<T> =
  | (TypedChange<T> & { readonly type: 'put'; readonly data: T })
  | (TypedChange<T> & { readonly type: 'delete'; readonly data: undefined });

/**
 * The calls of a `Registry` that read and write values, for values of one type. `registry.as`
 * returns it.
 */
export interface TypedRegistry<T> {
  get(key: Key, options?: GetOptions): Promise<TypedRecord<T> | undefined>;
  /** Rejects with `invalid-value`, and sends nothing, if the codec cannot encode the value. */
  put(key: Key, value: Accepted<T>, options?: PutOptions): Promise<TypedRecord<T>>;
  delete(key: Key, options?: WriteOptions): Promise<TypedRecord<T> | undefined>;
  expire(key: Key, ttl: Duration, options?: WriteOptions): Promise<boolean>;
  persist(key: Key, options?: WriteOptions): Promise<TypedRecord<T> | undefined>;
  /** For a codec that stores numbers as decimal text, like JSON. It does not see the sum. */
  increment(
    this: TypedRegistry<number>,
    key: Key,
    by?: number,
    options?: IncrementOptions,
  ): Promise<number>;
  /**
   * Like `Registry.update`, but `change` gets the value.
   * @example
   * const carts = registry.as(codecs.schema(z.array(z.string())));
   * await carts.update('carts/7', (items = []) => [...items, 'tea']);
   */
  update<Next extends Accepted<T> | undefined>(
    key: Key,
    change: (value: T | undefined) => Next | Promise<Next>,
    options?: UpdateOptions,
  ): Promise<TypedRecord<T> | Extract<Next, undefined>>;
  list(options?: TypedListOptions): Promise<TypedPage<T>>;
  records(options?: TypedListOptions): AsyncIterable<TypedRecord<T>>;
  compareAndSwap(
    key: Key,
    expected: TypedExpected<Accepted<T>>,
    value: Accepted<T>,
    options?: SwapOptions,
  ): Promise<TypedSwapOutcome<T>>;
  putIfAbsent(key: Key, value: Accepted<T>, options?: SwapOptions): Promise<TypedSwapOutcome<T>>;
  watch(options: WatchProgressOptions): Watch<TypedWatchEvent<T> | WatchProgress>;
  watch(options?: WatchOptions): Watch<TypedWatchEvent<T>>;
}
