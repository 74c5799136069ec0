import type { ClientEnvironment } from './environment.ts';

/** An item that expires at a deadline, such as a pending call. */
export interface Expiring {
  readonly deadlineMs: number;
  /**
   * This item's index in the array of `Deadlines`, which maintains it; -1 when it is not listed.
   */
  slot: number;
  /** Called at the deadline, after the item was removed from the list. */
  expire(): void;
}

/**
 * Calls a function at a deadline. V8 may allocate an object literal in old memory, where it keeps
 * the function's variables alive after its end. A lock then took its client a fifth longer.
 */
export class Alarm implements Expiring {
  readonly deadlineMs: number;
  readonly expire: () => void;
  slot = -1;

  constructor(deadlineMs: number, expire: () => void) {
    this.deadlineMs = deadlineMs;
    this.expire = expire;
  }
}

/**
 * Expires items whose deadline has passed. All items share one timer, which is set for the earliest
 * deadline and checks all items when it fires. So a call that completes in time costs a list entry
 * but no timer. The timer stays set while the list is empty; otherwise a client that makes one call
 * at a time would set a timer for each. The items are in an array instead of a `Set`, which burdens
 * the garbage collector when items come and go quickly: see `IdTable`.
 */
export class Deadlines<T extends Expiring> {
  readonly #environment: ClientEnvironment;
  readonly #live: T[] = [];
  #armedForMs = Infinity;
  #cancel: (() => void) | undefined = undefined;

  constructor(environment: ClientEnvironment) {
    this.#environment = environment;
  }

  get size(): number {
    return this.#live.length;
  }

  add(one: T): void {
    one.slot = this.#live.push(one) - 1;
    if (one.deadlineMs < this.#armedForMs) this.#arm(one.deadlineMs);
  }

  delete(one: T): void {
    if (one.slot < 0) return;
    const last = this.#live.pop()!;
    if (last !== one) {
      this.#live[one.slot] = last;
      last.slot = one.slot;
    }
    one.slot = -1;
  }

  /** Returns a copy of the list, so that the caller may remove items while it iterates. */
  all(): readonly T[] {
    return [...this.#live];
  }

  #arm(atMs: number): void {
    this.#cancel?.();
    this.#armedForMs = atMs;
    const delayMs = Math.max(0, atMs - this.#environment.now());
    this.#cancel = this.#environment.setTimer(delayMs, () => this.#sweep());
  }

  /** Cancels the timer, which would keep the process alive. */
  disarm(): void {
    this.#cancel?.();
    this.#cancel = undefined;
    this.#armedForMs = Infinity;
  }

  #sweep(): void {
    this.disarm();
    const now = this.#environment.now();
    let earliestMs = Infinity;
    for (const one of this.all()) {
      // Skip an item that an earlier item's `expire` has removed from the list.
      if (one.slot < 0) continue;
      if (one.deadlineMs <= now) {
        this.delete(one);
        one.expire();
      } else if (one.deadlineMs < earliestMs) earliestMs = one.deadlineMs;
    }
    if (earliestMs < this.#armedForMs && this.#live.length > 0) this.#arm(earliestMs);
  }
}
