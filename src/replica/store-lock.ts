import type { LogStore } from '../log-store/index.ts';
import type { Environment } from '../node/index.ts';

/**
 * Keeps the empty store of a replica open while no node does. Otherwise a second process could
 * start on the same directory, and the first would fail only when it is needed as a member.
 */
export class StoreLock {
  readonly #store: LogStore;
  readonly #environment: Environment;
  #isHeld = false;

  constructor(store: LogStore, environment: Environment) {
    this.#store = store;
    this.#environment = environment;
  }

  /** Opens the store, which locks it. Rejects with `data-in-use` if another process has it open. */
  async take(): Promise<void> {
    await this.#store.open({ newStoreId: this.#environment.newId() });
    this.#isHeld = true;
  }

  async release(): Promise<void> {
    if (!this.#isHeld) return;
    this.#isHeld = false;
    // Ignore errors: nothing was written, and the node that opens the store reports a lasting
    // fault.
    await this.#store.close().catch(() => undefined);
  }
}
