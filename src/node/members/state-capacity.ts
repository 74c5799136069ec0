/**
 * Keeps the replicated state within the memory of the smallest member. All replicas hold the same
 * state, so a member that runs out of memory would do so again at every start. The leader rejects
 * commands before they enter its log. It can only estimate their growth, so the state machine also
 * gets the limit through the log, and enforces it as it applies each command.
 */
import { HoldfastError, MIB } from '../../base/index.ts';
import type { NodeId } from '../../raft/index.ts';
import type { Peers } from '../members/peers.ts';
import type { StateCapacityStatus } from '../runtime/contract.ts';
import type { Runtime } from '../runtime/runtime.ts';
import type { StateMachine } from '../runtime/state-machine.ts';
import { settleWaiter, type Waiter } from '../runtime/waiter.ts';

/** The fraction of the state's memory limit at which the node starts to warn. */
const WARN_SHARE = 0.8;
/**
 * Below this fraction of the state's memory limit, a node that has warned logs that memory has
 * recovered. From this fraction on, it calls `StateMachine.freeMemory` at each tick.
 */
const RECOVERED_SHARE = 0.75;
/**
 * The approximate memory overhead of an unapplied command beyond its bytes, including its client's.
 */
const COMMAND_BYTES = 1_500;
/** Copies of an unapplied command's bytes: one in the log, one in a client in this process. */
const COPIES = 2;
/**
 * A command grows the state by at most this many times its length. The worst case is the smallest
 * operation of a transaction.
 */
const MAX_GROWTH_FACTOR = 64;

interface Limit {
  readonly heapBytes: number;
  readonly heapOf: NodeId;
  readonly totalBytes: number;
  readonly totalOf: NodeId;
}

/** The number and size of the commands that are in the log, but not applied yet. */
interface Unapplied {
  readonly commands: number;
  readonly bytes: number;
}

export class StateCapacity {
  readonly #runtime: Runtime;
  readonly #peers: Peers;
  readonly #machine: StateMachine;
  readonly #unapplied: () => Unapplied;
  #limit: Limit | undefined;
  #hasWarned = false;

  constructor(runtime: Runtime, peers: Peers, machine: StateMachine, unapplied: () => Unapplied) {
    this.#runtime = runtime;
    this.#peers = peers;
    this.#machine = machine;
    this.#unapplied = unapplied;
    this.#limit = this.#smallest();
  }

  /**
   * Returns usage and limit of the heap or of the total memory, whichever is closer to full;
   * undefined without a limit.
   */
  status(): StateCapacityStatus | undefined {
    const { memory } = this.#machine;
    const limit = this.#limit;
    if (memory === undefined || limit === undefined) return undefined;
    // Round up, since a state machine's estimate may have fractions of a byte.
    const heapBytes = Math.ceil(memory.heapBytes);
    const totalBytes = heapBytes + memory.valueBytes;
    return heapBytes / limit.heapBytes >= totalBytes / limit.totalBytes
      ? { usedBytes: heapBytes, limitBytes: limit.heapBytes, smallest: limit.heapOf }
      : { usedBytes: totalBytes, limitBytes: limit.totalBytes, smallest: limit.totalOf };
  }

  /** The smallest member's budget; undefined when no member has a limit. */
  get limit(): Pick<Limit, 'heapBytes' | 'totalBytes'> | undefined {
    return this.#limit;
  }

  /** The memory that the state uses, divided by its limit; 0 when there is no limit. */
  get share(): number {
    const status = this.status();
    return status === undefined ? 0 : status.usedBytes / status.limitBytes;
  }

  /** Recomputes the limit, since members come and go, or restart with another budget. */
  tick(): void {
    this.#limit = this.#smallest();
    const { share } = this;
    if (share >= RECOVERED_SHARE) this.#machine.freeMemory?.();
    if (share >= WARN_SHARE && !this.#hasWarned) {
      this.#hasWarned = true;
      this.#runtime.environment.log('warn', `${this.#describe()}; ${REMEDY}`);
    } else if (share < RECOVERED_SHARE && this.#hasWarned) {
      this.#hasWarned = false;
      this.#runtime.environment.log(
        'info',
        `the state is below its memory limit again: ${this.#describe()}`,
      );
    }
  }

  /** Returns the commands that fit, and fails the others with `state-full`. */
  admit(waiters: Waiter[]): Waiter[] {
    const status = this.status();
    const side = this.#machine.leaderSide;
    if (status === undefined || side?.growthWithin === undefined) return waiters;
    const { usedBytes, limitBytes } = status;
    const unapplied = this.#unapplied();
    const waitingBytes = unapplied.commands * COMMAND_BYTES + COPIES * unapplied.bytes;
    let left = limitBytes - usedBytes - waitingBytes;
    let bytes = 0;
    for (const { command } of waiters) bytes += command.length;
    if (left > MAX_GROWTH_FACTOR * (bytes + waiters.length * COMMAND_BYTES)) return waiters;
    const admitted: Waiter[] = [];
    for (const waiter of waiters) {
      const growth = side.growthWithin(waiter.command, left, limitBytes);
      if (growth === undefined) {
        this.#runtime.instruments.rejected.add('state-full');
        settleWaiter(waiter, { type: 'error', error: this.#rejection(waitingBytes) });
      } else {
        left -= growth;
        admitted.push(waiter);
      }
    }
    return admitted;
  }

  #rejection(waitingBytes: number): HoldfastError {
    const waiting =
      waitingBytes < MIB / 10
        ? ''
        : `, and writes that are not applied yet take ${inMib(waitingBytes)} MiB`;
    const text = `there is no room for more: ${this.#describe()}${waiting}; ${REMEDY}`;
    return new HoldfastError('state-full', text, { fields: { limit: 'maxStateBytes' } });
  }

  #describe(): string {
    const { usedBytes, limitBytes, smallest } = this.status()!;
    const [used, limit] = [inMib(usedBytes), inMib(limitBytes)];
    return `the state uses ${used} MiB of the ${limit} MiB that ${smallest} allows`;
  }

  #smallest(): Limit | undefined {
    let limit: Limit | undefined;
    for (const { id, budget } of this.#peers.stateBudgets()) {
      const { heapBytes, totalBytes } = budget;
      if (limit === undefined) limit = { heapBytes, heapOf: id, totalBytes, totalOf: id };
      if (heapBytes < limit.heapBytes) limit = { ...limit, heapBytes, heapOf: id };
      if (totalBytes < limit.totalBytes) limit = { ...limit, totalBytes, totalOf: id };
    }
    return limit;
  }
}

function inMib(bytes: number): string {
  return (bytes / MIB).toFixed(1);
}

const REMEDY =
  'delete keys, give that node more memory (--max-old-space-size), or raise maxStateBytes if it ' +
  'is set. A nearly full heap lowers the limit';
