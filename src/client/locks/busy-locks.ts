/**
 * Bounds the callers that one client adds to the queue of a lock that is known to be taken. In a
 * longer queue each would get the lock just as it gives up, and each needs a session.
 */
import { HoldfastError } from '../../base/index.ts';
import type { ByteString } from '../../registry/schema/index.ts';
import { CallGate } from '../calls/call-gate.ts';
import { countLockWaiter } from '../calls/work-metrics.ts';
import type { ClientEnvironment } from '../time/environment.ts';
import { textOf } from '../values/records.ts';
import type { LockRequest } from './lock-values.ts';
import { fixedDeadline } from '../time/call-deadline.ts';

/**
 * The more locks are crowded, the fewer callers each gets, since releases wait behind all their
 * requests. With 128 for each of 200 locks, an overload left 0.06 of the rate instead of 0.87.
 */
const QUEUED_CALLERS = { most: 128, least: 4 };

export class BusyLocks {
  readonly #environment: ClientEnvironment;
  readonly #gates = new Map<ByteString, CallGate>();
  /** The gates with more callers than `QUEUED_CALLERS.least`. They share `most`. */
  readonly #crowded = new Set<CallGate>();

  constructor(environment: ClientEnvironment) {
    this.#environment = environment;
  }

  /** Counts a lock as busy at least until `granted` has settled. */
  during<T>(name: ByteString, granted: Promise<T>): Promise<T> {
    if (this.#gates.has(name)) return granted;
    const sizes = { min: QUEUED_CALLERS.least, max: QUEUED_CALLERS.least, isErratic: true };
    const gate = new CallGate(this.#environment, sizes, () => tooManyWaiters(name));
    this.#gates.set(name, gate);
    gate.tryEnter();
    return this.#leaveAfter(name, gate, granted);
  }

  /** Calls `take` once few enough callers of this client are in the lock's queue. */
  async admit<T>(
    name: ByteString,
    request: LockRequest,
    take: (request: LockRequest) => Promise<T>,
  ): Promise<T> {
    const gate = this.#gates.get(name)!;
    this.#resize(gate, gate.load + 1);
    if (gate.tryEnter()) return await this.#leaveAfter(name, gate, take(request));
    const sinceMs = this.#environment.now();
    const { waitMs = Infinity, options } = request;
    const deadline = request.deadline ?? fixedDeadline(this.#environment, waitMs, options.signal);
    await gate.wait(deadline).finally(countLockWaiter());
    const waitedMs = this.#environment.now() - sinceMs;
    return await this.#leaveAfter(name, gate, take({ ...request, waitedMs }));
  }

  /** Whether the request has to pass `admit`. */
  concerns(name: ByteString, { options }: LockRequest): boolean {
    return options.try !== true && this.#gates.has(name);
  }

  async #leaveAfter<T>(name: ByteString, gate: CallGate, granted: Promise<T>): Promise<T> {
    try {
      const result = await granted.finally(() => this.#resize(gate, gate.load - 1));
      gate.leave();
      return result;
    } catch (error) {
      gate.abandon();
      throw error;
    } finally {
      if (gate.isIdle) {
        this.#gates.delete(name);
        this.#crowded.delete(gate);
      }
    }
  }

  #resize(gate: CallGate, callers: number): void {
    const { most, least } = QUEUED_CALLERS;
    if (callers > least) this.#crowded.add(gate);
    else this.#crowded.delete(gate);
    gate.resize(Math.max(least, Math.floor(most / Math.max(1, this.#crowded.size))));
  }
}

function tooManyWaiters(name: ByteString): HoldfastError {
  const why = 'too many callers of this client are ahead of this one';
  const remedy = 'Hold it for a shorter time, use several locks, or raise `wait`';
  const text = `lock '${textOf(name)}' is overloaded: ${why}. ${remedy}`;
  return new HoldfastError('lock-timeout', text);
}
