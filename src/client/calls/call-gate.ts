/** A queue in front of a `CallWindow`. Writes have their own, the `WriteQueue`. */
import type { HoldfastError } from '../../base/index.ts';
import { onAbort } from '../../system/index.ts';
import { abortedBy } from '../link/errors.ts';
import { NO_DEADLINE, type CallDeadline } from '../time/call-deadline.ts';
import { Alarm, Deadlines } from '../time/deadlines.ts';
import type { ClientEnvironment } from '../time/environment.ts';
import { CallWindow, type WindowSizes } from './call-window.ts';
import { Rejections } from './rejections.ts';

/** A patient call may wait for this many times its timeout. */
const PATIENCE = 4;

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
    return this.#load >= this.#window.size && this.#window.isSelective;
  }

  /** Gives the window a fixed size. Waiting calls use new capacity once the next call ends. */
  resize(size: number): void {
    this.#window.resize(size);
  }

  /** Rejects a new call if it could not finish behind the others. */
  rejection(deadline: CallDeadline): Promise<never> | undefined {
    const mayEnter = this.#load < this.#window.size || this.#window.mayWait(this.#load, deadline);
    return mayEnter ? undefined : this.#rejections.later();
  }

  /** Starts a call if the window has capacity. Otherwise the caller must `wait`. */
  tryEnter(): boolean {
    if (this.#load >= this.#window.size || this.#load > this.#inFlight) return false;
    if (this.#load++ === 0) this.#window.resume();
    this.#inFlight++;
    return true;
  }

  /**
   * Resolves to the call's deadline once it has started, or rejects if it could no longer finish.
   * @param isPatient begins the call's time again when it starts, unless calls fail in numbers
   */
  wait(deadline: CallDeadline, isPatient = false): Promise<CallDeadline> {
    const { deadlineMs, signal } = deadline;
    const sinceMs = this.#environment.now();
    const leftMs = deadlineMs - sinceMs;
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
      const timeout = new Alarm(isPatient ? sinceMs + PATIENCE * leftMs : deadlineMs, fail);
      const ignoreAbort = onAbort(signal, () => fail(abortedBy(signal!)));
      this.#deadlines.add(timeout);
      waiter.onTurn = () => {
        const endMs = window.endOf(deadline);
        const isAfresh = isPatient && !window.isFailing && endMs === deadline.deadlineMs;
        // Also a patient call that is late makes the window shed new ones.
        const mayStart = window.mayStart(this.#inFlight, sinceMs, endMs);
        if (!isAfresh && !mayStart) return fail();
        stopWaiting();
        this.#inFlight++;
        const sentAtMs = this.#environment.now();
        resolve({ ...deadline, sentAtMs, deadlineMs: isAfresh ? sentAtMs + leftMs : deadlineMs });
      };
    });
  }

  /** Ends a call that has started. */
  leave(deadline: CallDeadline = NO_DEADLINE): void {
    this.#window.ended(--this.#load, deadline, deadline.sentAtMs);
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
