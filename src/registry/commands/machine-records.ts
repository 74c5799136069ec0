/** Buffers one command's changes to machine timers and dead letters, until the command commits. */
import { limitFields } from '../../base/index.ts';
import type { ExecutionContext } from '../execution-context.ts';
import { RejectedCall } from '../machine-caller.ts';
import { NO_SESSION, type ByteString } from '../schema/basics.ts';
import { nameIn } from '../schema/reserved-keys.ts';
import { registryError } from '../limit-checks.ts';
import type { RecordCounts } from '../store/record-counts.ts';
import { bytesOfRecord } from './machine-growth.ts';

export interface NewRecord {
  readonly value: Uint8Array;
  readonly expiresAt: number | undefined;
}

/** Buffers changes to one kind of reserved record: timers or dead letters. */
export class MachineRecordChanges {
  readonly #context: ExecutionContext;
  readonly #counts: RecordCounts;
  readonly #put = new Map<ByteString, NewRecord>();
  readonly #removed = new Set<ByteString>();
  /** The net change in each machine's record count. */
  readonly #countChanges = new Map<ByteString, number>();
  /** The bytes of memory that the buffered changes would add. */
  addedBytes = 0;

  constructor(context: ExecutionContext, counts: RecordCounts) {
    this.#context = context;
    this.#counts = counts;
  }

  countOf(machine: ByteString): number {
    return this.#counts.of(machine) + (this.#countChanges.get(machine) ?? 0);
  }

  /** Returns a record, including buffered changes. Its value is valid until the store changes. */
  find(key: ByteString): NewRecord | undefined {
    return this.#put.get(key) ?? (this.#removed.has(key) ? undefined : this.#stored(key));
  }

  #stored(key: ByteString): NewRecord | undefined {
    return this.#context.state.store.find(key)?.live;
  }

  /**
   * Throws `RejectedCall` if one more change would exceed `maxTxnOps`. The limit keeps the revision
   * small, since a watch sends a whole revision at once.
   * @param allowed this many changes are accepted however low `maxTxnOps` is
   */
  checkChangeCount(allowed = 0): void {
    const { maxTxnOps } = this.#context.state.limits;
    if (this.#put.size + this.#removed.size < Math.max(maxTxnOps, allowed)) return;
    const text = `a command sets and cancels at most ${maxTxnOps} timers (maxTxnOps)`;
    throw new RejectedCall(registryError('too-large', text, limitFields('maxTxnOps', maxTxnOps)));
  }

  put(key: ByteString, record: NewRecord): void {
    this.#account(key, record);
    this.#removed.delete(key);
    this.#put.set(key, record);
  }

  /** Removes a record, and returns whether it existed. For `allowed` see `checkChangeCount`. */
  remove(key: ByteString, allowed = 0): boolean {
    if (this.find(key) === undefined) return false;
    if (!this.#put.has(key)) this.checkChangeCount(allowed);
    this.#account(key, undefined);
    this.#put.delete(key);
    if (this.#stored(key) !== undefined) this.#removed.add(key);
    return true;
  }

  #account(key: ByteString, next: NewRecord | undefined): void {
    const before = this.find(key);
    this.addedBytes +=
      bytesOfRecord(key, next?.value.length) - bytesOfRecord(key, before?.value.length);
    const change = Number(next !== undefined) - Number(before !== undefined);
    const machine = nameIn(key);
    this.#countChanges.set(machine, (this.#countChanges.get(machine) ?? 0) + change);
  }

  /** Applies the changes as part of the pending revision. */
  keep(): void {
    const { state, node } = this.#context;
    const { store } = state;
    for (const key of this.#removed) store.remove(store.find(key)!, 'request', node);
    for (const [key, { value, expiresAt }] of this.#put) {
      const stored = store.values.store(value);
      store.put({ key, stored, session: NO_SESSION, expiresAt, node });
    }
  }
}
