/** A client that holds a lock, and keeps writing a key that it watches. */
import { messageOf } from '../../../src/base/index.ts';
import type { Lock } from '../../../src/client/index.ts';
import type { RegistryClient } from '../../../src/client/registry-client.ts';
import type { ProgramThread } from '../programs/thread.ts';

const PAUSE_MS = 500;

export class Witness {
  readonly #thread: ProgramThread;
  readonly #registry: RegistryClient;
  readonly #key: string;
  #lock: Lock | undefined = undefined;
  #writtenAtMs: number;
  #seenAtMs: number;
  #seen = 0;
  #lastError = 'none';
  #loss: string | undefined = undefined;
  #isStopped = false;

  constructor(thread: ProgramThread, registry: RegistryClient) {
    this.#thread = thread;
    this.#registry = registry;
    this.#key = `jepsen-lite/witness/${thread.world.count()}`;
    this.#writtenAtMs = this.#seenAtMs = thread.world.now;
    thread.run(() => void this.#work());
  }

  /** Whether it has its lock, and its watch has delivered a write. */
  get isReady(): boolean {
    return this.#seen > 0;
  }

  /** Whether a write has succeeded and an event has arrived after this time. */
  isServedSince(atMs: number): boolean {
    return Math.min(this.#writtenAtMs, this.#seenAtMs) > atMs;
  }

  /** Describes what it has lost, or has awaited for more than `boundMs`; undefined if nothing. */
  complaint(boundMs: number): string | undefined {
    const { name, world } = this.#thread;
    if (this.#loss !== undefined) return `${name} ${this.#loss}`;
    if (this.#lock?.signal.aborted === true) return `${name} lost its lock`;
    if (this.isServedSince(world.now - boundMs)) return undefined;
    const what = this.#writtenAtMs > world.now - boundMs ? 'watch event' : 'successful write';
    return `${name} had no ${what} for ${boundMs} ms (last error: ${this.#lastError})`;
  }

  stop(): void {
    this.#isStopped = true;
    this.#thread.run(() => void this.#registry.close());
  }

  async #work(): Promise<void> {
    const [registry, thread] = [this.#registry, this.#thread];
    for (let count = 1; !this.#isStopped;) {
      try {
        this.#lock ??= await registry.acquire(`${this.#key}/lock`);
        const { modRevision } = await registry.put(this.#key, String(count));
        this.#writtenAtMs = thread.world.now;
        if (count++ === 1) void this.#follow(modRevision);
      } catch (error) {
        this.#lastError = messageOf(error);
      }
      await new Promise<void>((resolve) => thread.setTimer(PAUSE_MS, resolve));
    }
  }

  /** A failed write is repeated, so a count may arrive twice. None may be missing. */
  async #follow(from: number): Promise<void> {
    try {
      for await (const event of this.#registry.watch({ key: this.#key, from })) {
        const count = Number(event.record.text());
        if (count > this.#seen + 1) this.#loss ??= `missed the event of write ${this.#seen + 1}`;
        this.#seen = Math.max(this.#seen, count);
        this.#seenAtMs = this.#thread.world.now;
      }
      this.#loss ??= 'lost its watch';
    } catch (error) {
      this.#loss ??= `lost its watch: ${messageOf(error)}`;
    }
  }
}
