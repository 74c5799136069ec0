/** The keys that machines read and change in a transaction, beside its other operations. */
import { NO_SESSION, type ByteString, type KeyRecord, type SessionId } from '../schema/basics.ts';
import { FIRST_CLIENT_KEY } from '../schema/reserved-keys.ts';
import type { KeyTtl, LeasePut } from '../schema/put-types.ts';
import type { KeyRange, RegistryError, TxnCommand, TxnOp } from '../schema/types.ts';
import { byteStringToBytes } from '../../base/index.ts';
import { MachineKeyChanges } from './machine-keys.ts';
import { changedTwice, covers } from './txn-check.ts';

/** A transaction operation that reads or changes keys directly, not through a machine. */
export type KeyStep =
  | Exclude<TxnOp, TxnCommand | { type: 'increment' | 'leasePut' | 'machine' }>
  /** A put whose lease id has been resolved to a session. */
  | (Omit<LeasePut, 'lease' | 'isSession'> & { readonly session: SessionId })
  | (KeyTtl & { readonly type: 'increment'; readonly key: ByteString; readonly sum: number });

type KeyChangeStep = Exclude<KeyStep, { type: 'get' | 'range' | 'deleteRange' }>;

/** A step that writes a new version of its key. */
export type WriteStep = Extract<KeyStep, KeyTtl>;

/** Returns a write with the TTL that a later `expire` gives its key. */
export function withTtl(step: WriteStep & KeyTtl, ttlMs: number): WriteStep {
  const { keepTtl: _keepTtl, ...write } = step;
  return { ...write, ttlMs };
}

/**
 * The keys as machines see them within a transaction: including the preceding operations, which are
 * planned but not yet executed. A revision holds one change per key. So a key may be changed by
 * operations or by machines, but not by both, and machines may change it only until an operation
 * reads it.
 */
export class TxnKeys extends MachineKeyChanges {
  /** The planned single-key changes, by key. A transaction changes each key at most once. */
  readonly #changes = new Map<ByteString, KeyChangeStep>();
  readonly #deleted: KeyRange[] = [];
  readonly #read = new Set<ByteString>();

  /** Records a planned operation. Returns an error if it conflicts with a machine's change. */
  note(step: KeyStep): RegistryError | undefined {
    const isRead = step.type === 'get' || step.type === 'range';
    if (this.count > 0) {
      const range = 'key' in step ? { start: step.key, end: `${step.key}\0` } : step;
      const isPut = step.type !== 'delete' && step.type !== 'deleteRange';
      for (const [key, change] of this.changed()) {
        if (!covers(range, key)) continue;
        if (isRead) this.#read.add(key);
        else if (isPut || change.type === 'put') return changedTwice(key);
      }
    }
    if (step.type === 'deleteRange') this.#deleted.push(step);
    else if (!isRead) this.#changes.set(step.key, this.#combined(step));
    return undefined;
  }

  #combined(step: KeyChangeStep): KeyChangeStep {
    const earlier = this.#changes.get(step.key);
    const followsWrite = earlier !== undefined && earlier.type !== 'delete';
    return followsWrite && step.type === 'expire' ? withTtl(earlier, step.ttlMs) : step;
  }

  protected override recordBefore(key: ByteString): KeyRecord | undefined {
    const step = this.#changes.get(key);
    if (step === undefined) return this.#isDeleted(key) ? undefined : super.recordBefore(key);
    if (step.type === 'delete') return undefined;
    const before = super.recordBefore(key);
    if (step.type === 'put') return this.drafted(step, before);
    if (step.type === 'leasePut') {
      const value = step.value ?? before!.value;
      return this.follower(
        { key, value, session: step.session, expiresAt: this.endOf(step) },
        before,
      );
    }
    if (step.type === 'expire') {
      if (before === undefined) return undefined;
      const { value, session } = before;
      return this.follower({ key, value, session, expiresAt: this.endOf(step) }, before);
    }
    const session = before?.session ?? NO_SESSION;
    return this.follower(
      { key, value: byteStringToBytes(`${step.sum}`), session, expiresAt: this.endOf(step) },
      before,
    );
  }

  #isDeleted(key: ByteString): boolean {
    return key >= FIRST_CLIENT_KEY && this.#deleted.some((range) => covers(range, key));
  }

  protected override checkChange(key: ByteString): RegistryError | undefined {
    const isFinal = this.#changes.has(key) || this.#read.has(key) || this.#isDeleted(key);
    return isFinal ? changedTwice(key) : undefined;
  }
}
