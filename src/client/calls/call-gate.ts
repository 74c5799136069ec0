/** A queue in front of a `CallWindow`. Writes have their own, the `WriteQueue`. */
import type { HoldfastError } from '../../base/index.ts';
import { onAbort } from '../../system/index.ts';
import { abortedBy } from '../link/errors.ts';
import { fixedDeadline, type CallDeadline } from '../time/call-deadline.ts';
import { Alarm, Deadlines } from '../time/deadlines.ts';
import type { ClientEnvironment } from '../time/environment.ts';
import { CallWindow, type WindowSizes } from './call-window.ts';
import { Rejections } from './rejections.ts';
import { fillsMemory, rejectionForMemory } from './waiting-memory.ts';

/** An element of the ring of waiting calls. */
class Waiter {
  previous: Waiter = this;
  next: Waiter = this;
  /** Starts or rejects the call, and so removes it from the ring. */
  onTurn: (() => void) | undefined = undefined;
}

export class CallGate {
  readonly #environment: ClientEnvironment;
  readonly #window: CallWindow;
  readonly #rejections: Rejections;
  readonly #deadlines: Deadlines<Alarm>;
  readonly #end = new Waiter();
  #inFlight = 0;
  /** The calls in flight and those that wait. */
  #load = 0;

  constructor(environment: ClientEnvironment, sizes: WindowSizes, error: () => HoldfastError) {
    this.#environment = environment;
    this.#window = new CallWindow(environment, sizes);
    this.#rejections = new Rejections(environment, error);
    this.#deadlines = new Deadlines(environment);
  }

  get load(): number {
    return this.#load;
  }

  get isIdle(): boolean {
    return this.#load === 0;
  }

  /** Whether `rejection` may reject a call. */
  get isOverloaded(): boolean {
    if (this.#load < this.#window.size) return false;
    return this.#window.isSelective || fillsMemory(this.#load);
  }

  /** Gives the window a fixed size. Waiting calls use new capacity once the next call ends. */
  resize(size: number): void {
    this.#window.resize(size);
  }

  /** Rejects a new call if it could not finish behind the others. */
  rejection(deadline: CallDeadline): Promise<never> | undefined {
    if (this.#load < this.#window.size) return undefined;
    if (fillsMemory(this.#load)) return rejectionForMemory(this.#environment);
    return this.#window.mayWait(this.#load, deadline) ? undefined : this.#rejections.later();
  }

  /** Starts a call if the window has capacity. Otherwise the caller must `wait`. */
  tryEnter(): boolean {
    if (this.#load >= this.#window.size || this.#load > this.#inFlight) return false;
    if (this.#load++ === 0) this.#window.resume();
    this.#inFlight++;
    return true;
  }

  /**
   * Resolves to the time at which the call has started, or rejects if it could no longer finish.
   * @param isPatient begins a default timeout again when it starts, unless calls fail in numbers
   */
  wait(deadline: CallDeadline, isPatient = false): Promise<number> {
    const { deadlineMs, signal } = deadline;
    const sinceMs = this.#environment.now();
    if (signal?.aborted === true) return Promise.reject(abortedBy(signal));
    const window = this.#window;
    const rejection = this.rejection(deadline);
    if (rejection !== undefined) return rejection;
    return new Promise((resolve, reject) => {
      const waiter = this.#append();
      const stopWaiting = (): void => {
        ignoreAbort();
        this.#remove(waiter, timeout);
      };
      const fail = (error: HoldfastError = this.#rejections.error()): void => {
        stopWaiting();
        window.dropped(--this.#load, deadline);
        reject(error);
      };
      const timeout = new Alarm(isPatient ? deadline.endOfPatience() : deadlineMs, fail);
      const ignoreAbort = onAbort(signal, () => fail(abortedBy(signal!)));
      this.#deadlines.add(timeout);
      waiter.onTurn = () => {
        const endMs = window.endOf(deadline);
        const isAfresh = isPatient && !window.isFailing && endMs === deadline.deadlineMs;
        // Also a patient call that is late makes the window shed new ones.
        const mayStart = window.mayStart(this.#inFlight, sinceMs, endMs);
        const hasRestarted = isAfresh && deadline.restart();
        if (!hasRestarted && !mayStart) return fail();
        stopWaiting();
        this.#inFlight++;
        resolve(this.#environment.now());
      };
    });
  }

  /**
   * Ends a call that has started.
   * @param sentAtMs the result of `wait`, if the call had to wait
   */
  leave(
    deadline: CallDeadline = fixedDeadline(this.#environment, Infinity),
    sentAtMs?: number,
  ): void {
    this.#window.ended(--this.#load, deadline, sentAtMs);
    this.#startNext();
  }

  /** Like `leave`, for a call that has given up. */
  abandon(): void {
    this.#window.dropped(--this.#load);
    this.#startNext();
  }

  #startNext(): void {
    this.#inFlight--;
    while (this.#inFlight < Math.min(this.#load, this.#window.size)) this.#end.next.onTurn!();
  }

  #append(): Waiter {
    const waiter = new Waiter();
    waiter.next = this.#end;
    waiter.previous = this.#end.previous;
    waiter.previous.next = this.#end.previous = waiter;
    this.#load++;
    return waiter;
  }

  #remove(waiter: Waiter, timeout: Alarm): void {
    waiter.previous.next = waiter.next;
    waiter.next.previous = waiter.previous;
    waiter.previous = waiter.next = waiter;
    this.#deadlines.delete(timeout);
    if (this.#deadlines.size === 0) this.#deadlines.disarm();
  }
}
