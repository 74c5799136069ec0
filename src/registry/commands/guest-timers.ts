/** The timers that machines set and cancel in one command. */
import { limitFields } from '../../base/index.ts';
import type { Act } from '../act.ts';
import { RefusedCall } from '../guest.ts';
import { checkTtl, checkValue, refuse } from '../refusal.ts';
import { bytesOfRecord, fitsInMemory, mayGrow, refuseGrowth } from './guest-growth.ts';
import { timerId, timerKey } from '../language/reserved-keys.ts';
import { NO_SESSION, type ByteString } from '../language/basics.ts';

interface NewTimer {
  readonly body: Uint8Array;
  readonly expiresAt: number;
}

/**
 * Gathers changes of timers until the command is kept. A timer is a record with a TTL, so it
 * follows cluster time through restarts, snapshots and backups. `fire` carries out its command.
 */
export class GuestTimers {
  readonly #act: Act;
  readonly #set = new Map<ByteString, NewTimer>();
  readonly #cancelled = new Set<ByteString>();
  #count = 0;
  /** By how much the changes let the timers grow in memory. */
  addedBytes = 0;
  /** By how many the command changes the number of each machine's timers. */
  readonly #changed = new Map<ByteString, number>();

  constructor(act: Act) {
    this.#act = act;
  }

  /**
   * Sets a timer and returns its id. `index` is that of the machine's command, which no other one
   * has. `ms` is at least 1, so a timer never fires in the entry that
   * set it. Throws `RefusedCall` for a wrong time, and when there are too many timers.
   */
  after(machine: ByteString, index: number, ms: number, body: Uint8Array): ByteString {
    const { state } = this.#act;
    const { limits, store } = state;
    const wrong = checkTtl(ms, limits) ?? checkValue(body, limits);
    if (wrong !== undefined) throw new RefusedCall(wrong);
    if (!mayGrow(this.#act)) throw new RefusedCall(refuseGrowth('the number of its timers'));
    const changed = this.#changed.get(machine) ?? 0;
    if (store.timers.of(machine) + changed >= limits.maxMachineTimers) {
      const text = `the machine has ${limits.maxMachineTimers} timers (maxMachineTimers)`;
      throw new RefusedCall(
        refuse('overloaded', text, limitFields('maxMachineTimers', limits.maxMachineTimers)),
      );
    }
    this.#checkCount();
    const id = timerId(index, this.#count++);
    const key = timerKey(machine, id);
    const addedBytes = this.addedBytes + bytesOfRecord(key, body.length);
    // The timers of one command could take more than all memory before the command ends.
    if (addedBytes > limits.maxValueBytes && !fitsInMemory(this.#act, addedBytes)) {
      throw new RefusedCall(refuseGrowth('the number of its timers'));
    }
    this.addedBytes = addedBytes;
    this.#set.set(key, { body, expiresAt: store.time + ms });
    this.#changed.set(machine, changed + 1);
    return id;
  }

  /** Returns false if the timer has fired or was cancelled before. */
  cancel(machine: ByteString, id: ByteString): boolean {
    const key = timerKey(machine, id);
    const length =
      this.#set.get(key)?.body.length ?? this.#act.state.store.find(key)?.live?.valueLength;
    if (!this.#set.delete(key)) {
      if (length === undefined || this.#cancelled.has(key)) return false;
      this.#checkCount();
      this.#cancelled.add(key);
    }
    this.addedBytes -= bytesOfRecord(key, length);
    this.#changed.set(machine, (this.#changed.get(machine) ?? 0) - 1);
    return true;
  }

  /** A watch of timers sends all changes of a revision at once, as with keys. */
  #checkCount(): void {
    const { maxTxnOps } = this.#act.state.limits;
    if (this.#set.size + this.#cancelled.size < maxTxnOps) return;
    const text = `a command sets and cancels at most ${maxTxnOps} timers (maxTxnOps)`;
    throw new RefusedCall(refuse('too-large', text, limitFields('maxTxnOps', maxTxnOps)));
  }

  /** Makes the changes as part of the revision under way. */
  keep(): void {
    const { state, node } = this.#act;
    const { store } = state;
    for (const key of this.#cancelled) store.remove(store.find(key)!, 'request', node);
    for (const [key, { body, expiresAt }] of this.#set) {
      const stored = store.values.store(body);
      store.put({ key, stored, session: NO_SESSION, expiresAt, node });
    }
  }
}
