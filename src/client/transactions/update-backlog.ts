/** Admits new updates by the backlog of all keys, which the queue of one key cannot see. */
import { CallWindow, REQUEST_WINDOW } from '../calls/call-window.ts';
import type { RegistryCalls } from '../calls/registry-calls.ts';
import { Rejections } from '../calls/rejections.ts';
import { fillsMemory, rejectionForMemory } from '../calls/waiting-memory.ts';
import type { CallDeadline } from '../time/call-deadline.ts';
import type { ClientEnvironment } from '../time/environment.ts';

/** What an update takes of the heap for its read and its swap. The first of each key starts. */
const RUNNING_BYTES = 10_000;

/**
 * The window only measures and rejects. No update waits for it, since the function of one update
 * may wait for another.
 */
export class UpdateBacklog {
  readonly #environment: ClientEnvironment;
  readonly #window: CallWindow;
  readonly #rejections: Rejections;
  /** The keys that have unfinished updates. */
  readonly #keys: { readonly size: number };
  #updates = 0;
  /** The keys whose update waits for its function or for another process. */
  #pausedKeys = 0;

  constructor({ environment, outage }: RegistryCalls, keys: { readonly size: number }) {
    this.#window = new CallWindow(environment, REQUEST_WINDOW);
    this.#rejections = new Rejections(environment, () => outage.rejection('timeout', 'update'));
    this.#environment = environment;
    this.#keys = keys;
  }

  /** Counts a new update behind `ahead` others of its key, or rejects it. */
  enter(ahead: number, deadline: CallDeadline): Promise<never> | undefined {
    if (fillsMemory(this.#updates, 0, this.#keys.size * RUNNING_BYTES)) {
      return rejectionForMemory(this.#environment);
    }
    if (this.#updates === 0) this.#window.resume();
    if (!this.#mayWait(ahead, deadline)) return this.#rejections.later();
    this.#updates++;
    return undefined;
  }

  #mayWait(ahead: number, deadline: CallDeadline): boolean {
    if (!this.#window.isSelective) return true;
    // All keys advance together, so a quiet key does not wait for the queue of a busy one.
    const load = Math.min(this.#load(), (ahead + 1) * this.#servedKeys());
    return this.#window.mayWait(load, deadline);
  }

  /** Ends an update that has started. */
  leave(deadline: CallDeadline): void {
    this.#updates--;
    this.#window.ended(this.#load(), deadline, undefined);
  }

  /** Ends an update that has given up in the queue of its key. */
  abandon(deadline: CallDeadline): void {
    this.#updates--;
    this.#window.dropped(this.#load(), deadline);
  }

  /** Awaits something that does not depend on the cluster's rate. */
  async pausedFor<T>(awaited: Promise<T>): Promise<T> {
    this.#pausedKeys++;
    try {
      return await awaited;
    } finally {
      this.#pausedKeys--;
    }
  }

  #servedKeys(): number {
    return this.#keys.size - this.#pausedKeys;
  }

  /** The rate of a few keys says nothing about the capacity, so their queues do not count. */
  #load(): number {
    const keys = this.#servedKeys();
    return keys < REQUEST_WINDOW.min ? keys : this.#updates;
  }
}
