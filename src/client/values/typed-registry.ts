import { invalid } from '../../base/index.ts';
import { isStandardSchema } from '../../base/standard-schema.ts';
import { unawaited } from '../../system/index.ts';
import type { Accepted } from '../api/accepted.ts';
import type { Codec, Duration, Key } from '../api/common.ts';
import type {
  GetOptions,
  IncrementOptions,
  PutOptions,
  RegistryRecord,
  UpdateOptions,
  WriteOptions,
} from '../api/keys.ts';
import type { Registry } from '../api/registry.ts';
import type { Expected, SwapOptions, SwapOutcome } from '../api/transactions.ts';
import type {
  TypedExpected,
  TypedListOptions,
  TypedPage,
  TypedRecord,
  TypedRegistry,
  TypedSwapOutcome,
  TypedWatchEvent,
} from '../api/typed-registry.ts';
import type {
  Watch,
  WatchEvent,
  WatchOptions,
  WatchProgress,
  WatchProgressOptions,
} from '../api/watches.ts';
import { checkChange } from './arguments.ts';
import { usedAsValue } from './records.ts';

class DecodedRecord<T> implements TypedRecord<T> {
  readonly record: RegistryRecord;
  readonly #codec: Codec<T>;
  #decoded: { readonly data: T } | undefined = undefined;

  constructor(record: RegistryRecord, codec: Codec<T>) {
    this.record = record;
    this.#codec = codec;
  }

  get key(): string {
    return this.record.key;
  }

  get modRevision(): number {
    return this.record.modRevision;
  }

  get data(): T {
    this.#decoded ??= { data: this.#codec.decode(this.record.value) };
    return this.#decoded.data;
  }

  valueOf(): never {
    throw usedAsValue(this.key, 'read the value from record.data');
  }
}

/** A registry whose values go through a codec. */
export class CodecRegistry<T> implements TypedRegistry<T> {
  readonly #registry: Registry;
  readonly #codec: Codec<T>;

  constructor(registry: Registry, codec: Codec<T>) {
    if (isStandardSchema(codec) && typeof codec.decode !== 'function') {
      throw invalid('`as` takes a codec: pass `codecs.schema(schema)`');
    }
    this.#registry = registry;
    this.#codec = {
      encode: (value) => unawaited('a codec', codec.encode(value)),
      decode: (bytes) => codec.decode(bytes),
    };
  }

  async get(key: Key, options?: GetOptions): Promise<TypedRecord<T> | undefined> {
    return this.#maybe(await this.#registry.get(key, options));
  }

  async put(key: Key, value: T, options?: PutOptions): Promise<TypedRecord<T>> {
    return this.#typed(await this.#registry.put(key, this.#codec.encode(value), options));
  }

  async delete(key: Key, options?: WriteOptions): Promise<TypedRecord<T> | undefined> {
    return this.#maybe(await this.#registry.delete(key, options));
  }

  expire(key: Key, ttl: Duration, options?: WriteOptions): Promise<boolean> {
    return this.#registry.expire(key, ttl, options);
  }

  async persist(key: Key, options?: WriteOptions): Promise<TypedRecord<T> | undefined> {
    return this.#maybe(await this.#registry.persist(key, options));
  }

  increment(key: Key, by?: number, options?: IncrementOptions): Promise<number> {
    return this.#registry.increment(key, by, options);
  }

  async update<Next extends Accepted<T> | undefined>(
    key: Key,
    change: (value: T | undefined) => Next | Promise<Next>,
    options?: UpdateOptions,
  ): Promise<TypedRecord<T> | Extract<Next, undefined>> {
    checkChange(change);
    const encoded = async (record: RegistryRecord | undefined): Promise<Uint8Array | undefined> => {
      const value = await change(this.#maybe(record)?.data);
      return value === undefined ? undefined : this.#codec.encode(value as T);
    };
    // The record is absent only if `change` returned undefined.
    return this.#maybe(await this.#registry.update(key, encoded, options))!;
  }

  async list(options?: TypedListOptions): Promise<TypedPage<T>> {
    const { records, revision, more } = await this.#registry.list(options);
    return { records: records.map(this.#typed), revision, more };
  }

  records(options?: TypedListOptions): AsyncGenerator<TypedRecord<T>> {
    return this.#records(this.#registry.records(options));
  }

  async *#records(all: AsyncIterable<RegistryRecord>): AsyncGenerator<TypedRecord<T>> {
    for await (const record of all) yield this.#typed(record);
  }

  async compareAndSwap(
    key: Key,
    expected: TypedExpected<T>,
    value: T,
    options?: SwapOptions,
  ): Promise<TypedSwapOutcome<T>> {
    const before = this.#expected(expected);
    const next = this.#codec.encode(value);
    return this.#outcome(await this.#registry.compareAndSwap(key, before, next, options));
  }

  async putIfAbsent(key: Key, value: T, options?: SwapOptions): Promise<TypedSwapOutcome<T>> {
    const next = this.#codec.encode(value);
    return this.#outcome(await this.#registry.putIfAbsent(key, next, options));
  }

  watch(options: WatchProgressOptions): Watch<TypedWatchEvent<T> | WatchProgress>;
  watch(options?: WatchOptions): Watch<TypedWatchEvent<T>>;
  watch(
    options: WatchOptions | WatchProgressOptions = {},
  ): Watch<TypedWatchEvent<T>> | Watch<TypedWatchEvent<T> | WatchProgress> {
    if (options.progress !== true) {
      return mapped(this.#registry.watch({ ...options, progress: false }), this.#event);
    }
    return mapped(this.#registry.watch({ ...options, progress: true }), (item) =>
      item.type === 'progress' ? item : this.#event(item),
    );
  }

  readonly #typed = (record: RegistryRecord): TypedRecord<T> =>
    new DecodedRecord(record, this.#codec);

  #maybe(record: RegistryRecord | undefined): TypedRecord<T> | undefined {
    return record === undefined ? undefined : this.#typed(record);
  }

  #expected(expected: TypedExpected<T>): Expected {
    if (expected === undefined || 'modRevision' in expected) return expected;
    return this.#codec.encode(expected.value);
  }

  #outcome({ swapped, revision, record }: SwapOutcome): TypedSwapOutcome<T> {
    return { swapped, revision, record: this.#maybe(record) };
  }

  readonly #event = (event: WatchEvent): TypedWatchEvent<T> => {
    const { type, revision, key, cause, last } = event;
    const change = { revision, key, cause, last, event, previous: this.#maybe(event.previous) };
    if (type === 'delete') return { ...change, type, data: undefined };
    const typed = this.#typed(event.record);
    return {
      ...change,
      type,
      get data(): T {
        return typed.data;
      },
    };
  };
}

/** Returns a watch that applies `map` to each item of another one. */
function mapped<From, To>(watch: Watch<From>, map: (item: From) => To): Watch<To> {
  return {
    started: watch.started,
    progress: (options) => watch.progress(options),
    close: () => watch.close(),
    [Symbol.asyncDispose]: () => watch.close(),
    [Symbol.asyncIterator]: () => {
      const items = watch[Symbol.asyncIterator]();
      return {
        next: async () => {
          const { done, value } = await items.next();
          return done === true ? { done, value: undefined } : { done: false, value: map(value) };
        },
        return: async () => {
          await watch.close();
          return { done: true, value: undefined };
        },
      };
    },
  };
}
