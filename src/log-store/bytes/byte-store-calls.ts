/** Calls a user's `ByteStore`: one call at a time, with checked results and Holdfast's errors. */
import { inspect, types } from 'node:util';
import { HoldfastError, invalid, messageOf } from '../../base/index.ts';
import { isFull } from '../errors.ts';
import type { ByteStore } from './contract.ts';

const METHODS = ['open', 'keys', 'get', 'write', 'close', 'destroy'] as const;
type Method = (typeof METHODS)[number];

const MANUAL = 'see docs/developers/how-to/custom-log-store.md';

function shown(value: unknown): string {
  return inspect(value, { depth: 1, maxArrayLength: 3, maxStringLength: 20, breakLength: 200 });
}

/** A failed call says nothing about the stored data, so it is never reported as damage. */
function failureOf(method: Method, error: unknown): HoldfastError {
  if (error instanceof HoldfastError) return error;
  // A failed connection to a name with several addresses has a code, but no message.
  const reason = messageOf(error) || shown(Object(error).code);
  return new HoldfastError(
    isFull(error) ? 'disk-full' : 'disk-failed',
    `\`${method}\` of the ByteStore failed: ${reason}`,
    method === 'write' ? { outcome: 'unknown', cause: error } : { cause: error },
  );
}

function wrongResult(call: string, result: unknown, expected: string): HoldfastError {
  const found = `\`${call}\` of the ByteStore resolved to ${shown(result)}`;
  return invalid(`${found}: it must resolve to ${expected}; ${MANUAL}`);
}

export class ByteStoreCalls implements ByteStore {
  readonly #store: ByteStore;
  /** Resolves when the newest call has finished or failed. */
  #idle: Promise<unknown> = Promise.resolve();

  /** @throws HoldfastError `invalid-argument` if a method is missing */
  constructor(store: ByteStore) {
    const missing = METHODS.filter((name) => typeof Object(store)[name] !== 'function');
    if (missing.length > 0) {
      const rule = `logStoreOn takes an object with the methods ${METHODS.join(', ')}`;
      throw invalid(`${rule}, but this one lacks ${missing.join(', ')}: ${MANUAL}`);
    }
    this.#store = store;
  }

  #call<T>(method: Method, call: () => Promise<T>): Promise<T> {
    const result = this.#idle.then(call).catch((error: unknown) => {
      throw failureOf(method, error);
    });
    // Resolves to nothing, so that the last value is not kept in memory.
    this.#idle = Promise.allSettled([result]).then(() => undefined);
    return result;
  }

  async open(): Promise<void> {
    await this.#call('open', () => this.#store.open());
  }

  async keys(): Promise<readonly string[]> {
    const keys: unknown = await this.#call('keys', () => this.#store.keys());
    if (Array.isArray(keys) && keys.every((key) => typeof key === 'string')) return keys;
    throw wrongResult('keys()', keys, 'an array of strings');
  }

  async get(key: string): Promise<Uint8Array | undefined> {
    const value: unknown = await this.#call('get', () => this.#store.get(key));
    if (value === undefined || types.isUint8Array(value)) return value;
    throw wrongResult(`get('${key}')`, value, 'a Uint8Array, or to undefined for a missing key');
  }

  async write(changes: ReadonlyMap<string, Uint8Array | undefined>): Promise<void> {
    await this.#call('write', () => this.#store.write(changes));
  }

  ownershipLost(): Error | undefined {
    return this.#store.ownershipLost?.();
  }

  async close(): Promise<void> {
    await this.#call('close', () => this.#store.close());
  }

  async destroy(): Promise<void> {
    await this.#call('destroy', () => this.#store.destroy());
  }
}
