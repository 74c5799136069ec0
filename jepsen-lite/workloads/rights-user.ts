/**
 * A user that records the permissions each call requires. It has some of them, and lacks others.
 */
import { branches, op } from '../../src/client/index.ts';
import { inBackground } from './background.ts';
import { below, pick } from './random-choice.ts';
import { readResult, writeResult } from './records.ts';
import { AREAS } from './rights-setup.ts';
import type { WorkloadContext } from './workload.ts';

const MAX_PAUSE_MS = 25;
const KEYS_PER_AREA = 2;
const LOCK_WAIT_MS = 60;
/** Clients reopen a watch after this many events. */
const MAX_EVENTS = 80;

export function anyKey(context: WorkloadContext, area: string): string {
  return `${area}${below(context, KEYS_PER_AREA)}`;
}

export class RightsUser {
  readonly #context: WorkloadContext;
  readonly #name: string;

  constructor(context: WorkloadContext, name: string) {
    this.#context = context;
    this.#name = name;
  }

  async work(): Promise<void> {
    const context = this.#context;
    const watching = inBackground(context, (signal) => this.#watch(signal));
    while (!context.stopped()) {
      await this.#act(pick(context, AREAS));
      await context.pause(context.random() * MAX_PAUSE_MS);
    }
    await watching.stop();
  }

  async #act(area: string): Promise<void> {
    const chance = this.#context.random();
    if (chance < 0.3) await this.put(area);
    else if (chance < 0.45) await this.get(area);
    else if (chance < 0.65) await this.#list(area);
    else if (chance < 0.75) await this.#delete(area);
    else if (chance < 0.9) await this.#changeNested(area);
    else await this.#lock(area);
  }

  #needing(...needs: readonly string[]): {
    readonly user: string;
    readonly needs: readonly string[];
  } {
    return { user: this.#name, needs };
  }

  async put(area: string): Promise<void> {
    const { registry } = this.#context;
    const key = anyKey(this.#context, area);
    const what = { key, value: this.#needing(`write ${area}`) };
    await this.#context.invoke('put', what, () => registry.put(key, this.#name), writeResult);
  }

  async get(area: string): Promise<void> {
    const { registry } = this.#context;
    const key = anyKey(this.#context, area);
    const what = { key, value: this.#needing(`read ${area}`) };
    await this.#context.invoke('get', what, () => registry.get(key), readResult);
  }

  /**
   * Lists a prefix, in half of the cases by a local read. A partitioned node must then enforce the
   * permissions in its own state, and show nothing newer.
   */
  async #list(area: string): Promise<void> {
    const { registry } = this.#context;
    const isLocal = this.#context.random() < 0.5;
    const consistency = isLocal ? 'local' : 'linearizable';
    await this.#context.invoke(
      isLocal ? 'local-list' : 'list',
      { key: area, value: this.#needing(`read ${area}`) },
      () => registry.list({ prefix: area, consistency }),
      ({ records, revision }) => ({ output: records.length, revision }),
    );
  }

  async #delete(area: string): Promise<void> {
    const { registry } = this.#context;
    const key = anyKey(this.#context, area);
    const what = { key, value: this.#needing(`write ${area}`, `read ${area}`) };
    await this.#context.invoke('delete', what, async () => {
      await registry.delete(key);
    });
  }

  /**
   * Runs a transaction that puts a key under one prefix, and in a nested branch a key under the
   * other prefix.
   */
  async #changeNested(area: string): Promise<void> {
    const { registry } = this.#context;
    const other = AREAS.find((one) => one !== area)!;
    const key = anyKey(this.#context, area);
    const nested = branches().then(op.put(anyKey(this.#context, other), this.#name));
    await this.#context.invoke(
      'txn',
      { key, value: this.#needing(`write ${area}`, `write ${other}`) },
      () => registry.txn().then(op.put(key, this.#name), op.txn(nested)).commit(),
      ({ revision }) => ({ output: null, revision }),
    );
  }

  /**
   * Acquires and releases a lock. Releasing requires no permission, so it must work even after a
   * revocation.
   */
  async #lock(area: string): Promise<void> {
    const { registry } = this.#context;
    const key = `${area}lock`;
    const what = { key, value: this.#needing(`lock ${area}`) };
    const lock = await this.#context.invoke(
      'lock',
      what,
      () => registry.lock(key, { wait: LOCK_WAIT_MS }),
      ({ token }) => ({ output: token }),
    );
    if (lock === undefined) return;
    await this.#context.pause(this.#context.random() * MAX_PAUSE_MS);
    await this.#context.invoke('unlock', { key, value: this.#needing() }, () => lock.unlock());
  }

  async #watch(signal: AbortSignal): Promise<void> {
    const area = pick(this.#context, AREAS);
    const value = this.#needing(`read ${area}`);
    await this.#context.invoke('watch', { key: area, value }, async () => {
      let left = MAX_EVENTS;
      for await (const event of this.#context.registry.watch({ prefix: area, signal })) {
        const { key, type, revision } = event;
        this.#context.note('event', { key, value, output: { type }, revision });
        if (--left === 0) return;
      }
    });
  }
}
