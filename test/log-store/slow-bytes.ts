/** A `ByteStore` in memory whose calls take a turn of the event loop, as those of a server do. */
import assert from 'node:assert/strict';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { ByteStore } from '../../src/log-store/index.ts';

export class SlowBytes implements ByteStore {
  readonly values: Map<string, Uint8Array> = new Map();
  /** The calls so far, such as `get head`. */
  readonly calls: string[] = [];
  /** Runs during each call, which it may delay or fail. */
  during: (call: string) => void | Promise<void> = () => {};
  #running: string | undefined;

  async #call(call: string): Promise<void> {
    assert.equal(this.#running, undefined, `${call} overlaps ${this.#running}`);
    this.#running = call;
    this.calls.push(call);
    try {
      await nextTurn();
      await this.during(call);
    } finally {
      this.#running = undefined;
    }
  }

  open(): Promise<void> {
    return this.#call('open');
  }

  async keys(): Promise<readonly string[]> {
    await this.#call('keys');
    return [...this.values.keys()].toReversed();
  }

  async get(key: string): Promise<Uint8Array | undefined> {
    await this.#call(`get ${key}`);
    return this.values.get(key)?.slice();
  }

  async write(changes: ReadonlyMap<string, Uint8Array | undefined>): Promise<void> {
    await this.#call('write');
    for (const [key, value] of changes) {
      if (value === undefined) this.values.delete(key);
      else this.values.set(key, Uint8Array.from(value));
    }
  }

  close(): Promise<void> {
    return this.#call('close');
  }

  async destroy(): Promise<void> {
    await this.#call('destroy');
    this.values.clear();
  }
}
