/** The keys that machines read and change in one command. */
import { limitFields } from '../../base/index.ts';
import { type ExecutionContext, checkNotLocked } from '../execution-context.ts';
import type { KeyChange } from '../hosted-machines.ts';
import { RejectedCall, throwIfRejected } from '../machine-caller.ts';
import { checkKnownKey, registryError, show } from '../limit-checks.ts';
import { NO_SESSION, type ByteString, type KeyRecord, type Revision } from '../schema/basics.ts';
import type { FencingToken, KeyView, RegistryError } from '../schema/types.ts';
import { expireNamed } from './expiry.ts';
import { bytesOfRecord, mayGrow, growthError } from './machine-growth.ts';
import { checkPut, expiryAfter, putKey } from './keys.ts';
import { checkHeld } from './locks.ts';

/** The fields of a key's record that a put sets. */
type Draft = Pick<KeyRecord, 'key' | 'value' | 'session' | 'expiresAt'>;

/**
 * Buffers key changes until the command commits. By then all rules have been checked, so the
 * changes can no longer be rejected. If a key is changed several times, only the last change
 * applies, since a revision holds one change per key.
 */
export class MachineKeyChanges {
  readonly #context: ExecutionContext;
  readonly #changes = new Map<ByteString, KeyChange>();
  /** Iterates over the changes that `keep` has not yet written to the store. */
  readonly #left: Iterator<KeyChange> = this.#changes.values();
  #kept = 0;
  /** Bytes of the keys and values in `#changes`. */
  #bytes = 0;
  /** The bytes of memory that the buffered changes would add. */
  addedBytes = 0;

  constructor(context: ExecutionContext) {
    this.#context = context;
  }

  /** The number of keys that were changed so far. */
  get count(): number {
    return this.#changes.size;
  }

  find(key: ByteString): KeyView {
    const { state } = this.#context;
    expireNamed(state, key);
    const change = this.#changes.get(key);
    const before = this.recordBefore(key);
    const lock = state.store.locks.holder(key);
    if (change === undefined) return { record: before, lock };
    return { record: change.type === 'put' ? this.drafted(change, before) : undefined, lock };
  }

  /** The key's record without the machines' buffered changes. */
  protected recordBefore(key: ByteString): KeyRecord | undefined {
    return this.#context.state.store.find(key)?.live;
  }

  /**
   * A hook for `TxnKeys`, which returns an error if a machine's change of the key would conflict
   * with the transaction's other operations. Outside a transaction there is no conflict.
   */
  protected checkChange(_key: ByteString): RegistryError | undefined {
    return undefined;
  }

  /** The record that a put will create. */
  protected drafted(
    put: Extract<KeyChange, { type: 'put' }>,
    before: KeyRecord | undefined,
  ): KeyRecord {
    const expiresAt = this.endOf(put);
    const owner = put.ephemeral ? this.#context.session : NO_SESSION;
    return this.follower({ key: put.key, value: put.value, session: owner, expiresAt }, before);
  }

  /** The expiry time of a key after this write. */
  protected endOf(write: Parameters<typeof expiryAfter>[1]): number | undefined {
    return expiryAfter(this.#context.state.store, write);
  }

  /** Builds the record that would replace `before`. Revisions that are not known yet are 0. */
  protected follower(draft: Draft, before: KeyRecord | undefined): KeyRecord {
    const { key, value, session, expiresAt } = draft;
    return {
      key,
      value,
      session,
      expiresAt,
      createRevision: before?.createRevision ?? (0 as Revision),
      modRevision: 0 as Revision,
      version: (before?.version ?? 0) + 1,
      node: this.#context.node,
      time: this.#context.state.store.time,
    };
  }

  change(change: KeyChange): void {
    const { key } = change;
    const { state } = this.#context;
    expireNamed(state, key);
    const earlier = this.#changes.get(key);
    const before = earlier === undefined ? this.recordBefore(key)?.value.length : lengthOf(earlier);
    const exists = before !== undefined;
    const wrong =
      change.type === 'put'
        ? checkPut(this.#context, change, false)
        : checkKnownKey(key, state, exists);
    throwIfRejected(wrong ?? checkNotLocked(this.#context, key));
    if (change.type === 'delete' && !exists) return;
    throwIfRejected(this.checkChange(key));
    if (change.type === 'put' && !mayGrow(this.#context)) this.#checkLengths(change);
    const bytes = this.#bytes + sizeOf(change) - sizeOf(earlier);
    throwIfRejected(this.#checkSize(this.count + (earlier === undefined ? 1 : 0), bytes));
    this.#bytes = bytes;
    this.addedBytes += bytesOfRecord(key, lengthOf(change)) - bytesOfRecord(key, before);
    this.#changes.set(key, change);
  }

  #checkLengths({ key, value }: Extract<KeyChange, { type: 'put' }>): void {
    const before = this.recordBefore(key);
    if (before === undefined || before.value.length < value.length) {
      throw new RejectedCall(growthError(`key ${show(key)}`));
    }
  }

  /**
   * Limits the number and total size of one command's key changes, because a watch sends a whole
   * revision at once. A single change is bounded by the value limit instead.
   */
  #checkSize(count: number, bytes: number): RegistryError | undefined {
    const { maxTxnOps, maxTxnReadBytes } = this.#context.state.limits;
    if (count > maxTxnOps) {
      const text = `a command changes ${count} keys: the limit is ${maxTxnOps} (maxTxnOps)`;
      return registryError('too-large', text, limitFields('maxTxnOps', maxTxnOps));
    }
    if (bytes <= maxTxnReadBytes || count === 1) return undefined;
    const limit = `the limit is ${maxTxnReadBytes} (maxTxnReadBytes)`;
    return registryError(
      'too-large',
      `a command writes keys and values of ${bytes} bytes: ${limit}`,
      limitFields('maxTxnReadBytes', maxTxnReadBytes),
    );
  }

  demand(lock: ByteString, token: FencingToken): void {
    expireNamed(this.#context.state, lock);
    throwIfRejected(checkHeld(this.#context, lock, token));
  }

  /** The buffered change that a machine made to a key, if any. */
  changeOf(key: ByteString): KeyChange | undefined {
    return this.#changes.get(key);
  }

  /** The changed keys, in the order of their first changes. */
  changed(): Iterable<[ByteString, KeyChange]> {
    return this.#changes;
  }

  /**
   * Writes the first `count` buffered changes to the store, as part of the pending revision.
   * Changes that an earlier call has written are skipped.
   */
  keep(count: number = this.count): void {
    for (; this.#kept < count; this.#kept++) this.#make(this.#left.next().value);
  }

  #make(change: KeyChange): void {
    if (change.type === 'put') {
      putKey(this.#context, change);
      return;
    }
    const { store } = this.#context.state;
    const entry = store.find(change.key);
    if (entry?.live !== undefined) store.remove(entry, 'request', this.#context.node);
  }
}

/** The length of the new value; undefined for a delete. */
export function lengthOf(change: KeyChange): number | undefined {
  return change.type === 'put' ? change.value.length : undefined;
}

function sizeOf(change: KeyChange | undefined): number {
  if (change === undefined) return 0;
  return change.key.length + (lengthOf(change) ?? 0);
}
