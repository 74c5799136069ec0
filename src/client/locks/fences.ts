/**
 * Keeps a former holder from changing the key of its lock. A write in the holder's session carries
 * the token, which the cluster checks. A client that knows of the loss rejects the write itself.
 */
import { HoldfastError } from '../../base/index.ts';
import { ANY_TOKEN, queueKey, type TxnCommand } from '../../registry/schema/index.ts';
import type {
  ByteString,
  FencingToken,
  KeyRange,
  TxnCompare,
} from '../../registry/schema/index.ts';
import type { SessionRef } from '../api/sessions.ts';
import type { KeyCommand } from '../keys/key-writes.ts';
import { pause } from '../time/waiting.ts';
import { sessionIdOf } from '../values/arguments.ts';
import { textOf } from '../values/records.ts';
import { fenceOf, type User } from './entry.ts';
import { fencedError } from './lock-errors.ts';
import type { EntryDriver, Locks, SessionLocks } from './locks.ts';

interface Fence extends Pick<User, 'token' | 'loss'> {
  readonly entry: EntryDriver;
}

export class Fences {
  readonly #locks: Locks;

  constructor(locks: Locks) {
    this.#locks = locks;
  }

  /**
   * Adds the fence to a write of one key in the session `ref`. Returns the write's rejection
   * instead if the key's lock is known to be lost.
   */
  ofKey<Command extends KeyCommand>(
    command: Command,
    ref: SessionRef | undefined,
  ): Command | Promise<never> {
    if (this.#locks.sessions.size === 0) return command;
    const takesLock = command.type === 'put' && command.lock;
    const fence = this.#find(command.key, ref, takesLock);
    if (fence === undefined) return command;
    const { entry, token, loss } = fence;
    if (takesLock) entry.feed({ type: 'shared', token });
    if (loss !== undefined) return this.#report(fence, fencedError(loss, textOf(entry.name)));
    return entry.isChecked ? { ...command, fence: token } : command;
  }

  /** Rejects with the error of a write, which may report the loss of the write's lock. */
  rejected(
    command: KeyCommand | TxnCommand,
    ref: SessionRef | undefined,
    error: unknown,
  ): Promise<never> {
    const code = error instanceof HoldfastError ? error.code : undefined;
    const carried =
      command.type === 'txn'
        ? [...(command.fences ?? [])]
        : [[command.key, command.fence] as const];
    const reports = carried.flatMap(([name, token]) => {
      const fence = token === undefined ? undefined : this.#find(name, ref);
      if (fence === undefined || fence.token !== token) return [];
      // A transaction's error may be about another of its locks, or about the owner of a key.
      const isLost =
        code === 'not-held'
          ? carried.length === 1
          : code === 'session-expired' && fence.entry.state.life === 'lost';
      return isLost ? [this.#report(fence, error)] : [];
    });
    if (reports.length === 0) return Promise.reject(error);
    return Promise.allSettled(reports).then(() => Promise.reject(error));
  }

  /**
   * Rejects a write in a later turn of the event loop, in which only the program's handlers of that
   * rejection run. So a put that was called without knowledge of the loss still meets the fence.
   */
  async #report({ entry, token, loss }: Fence, error: unknown): Promise<never> {
    await pause(0, this.#locks.calls.environment, undefined);
    // The same grant may have been confirmed meanwhile.
    if (loss === undefined || fenceOf(entry.state)?.loss) entry.feed({ type: 'notified', token });
    throw error;
  }

  /** Like `ofKey`, for all keys that a branch of the transaction may change. */
  ofTxn(txn: TxnCommand, ref: SessionRef | undefined): TxnCommand | Promise<never> {
    if (this.#locks.sessions.size === 0) return txn;
    const fences = new Map<ByteString, FencingToken>();
    for (const fence of this.#within(txn, ref)) {
      const { entry, token, loss } = fence;
      if (loss !== undefined) return this.#report(fence, fencedError(loss, textOf(entry.name)));
      if (entry.isChecked) fences.set(entry.name, token);
    }
    return fences.size === 0 ? txn : { ...txn, fences };
  }

  /** Yields the fences of a transaction's writes, unless `compare.held` guards those already. */
  *#within(txn: TxnCommand, ref: SessionRef | undefined): Generator<Fence> {
    for (const [ops, guards] of [
      [txn.success, txn.compares],
      [txn.failure, []],
    ] as const) {
      for (const op of ops) {
        let found: Iterable<Fence | undefined> = [];
        if (op.type === 'txn') found = this.#within(op, ref);
        else if (op.type === 'deleteRange') found = this.#inRange(op, ref);
        else if ('key' in op && op.type !== 'get') found = [this.#find(op.key, ref)];
        for (const fence of found) {
          if (fence !== undefined && !guards.some((one) => provesHeld(one, fence))) yield fence;
        }
      }
    }
  }

  *#inRange({ start, end }: KeyRange, ref: SessionRef | undefined): Generator<Fence | undefined> {
    for (const { name } of [...this.#sessionsOf(ref)].flatMap(({ entries }) => [...entries])) {
      if (name >= start && (end === undefined || name < end)) yield this.#find(name, ref);
    }
  }

  /**
   * Returns the oldest fence in the session of a write. A write in another session is not the
   * holder's: it fails with `locked` while the lock is held, and needs no fence afterwards. A fence
   * with a token is stricter than that of a put in doubt, so it comes first.
   */
  #find(key: ByteString, ref: SessionRef | undefined, takesLock = false): Fence | undefined {
    let inDoubt: Fence | undefined;
    for (const { entries } of this.#sessionsOf(ref)) {
      const entry = entries.get(key);
      if (entry === undefined) continue;
      entry.check();
      const user = fenceOf(entry.state, takesLock);
      if (user === undefined) continue;
      const fence = { entry, token: user.token, loss: user.loss };
      if (fence.token !== ANY_TOKEN) return fence;
      inDoubt ??= fence;
    }
    return inDoubt;
  }

  #sessionsOf(ref: SessionRef | undefined): Iterable<SessionLocks> {
    if (ref === undefined) return this.#locks.own;
    const session = this.#locks.sessions.get(sessionIdOf(ref));
    return session === undefined ? [] : [session];
  }
}

/** Whether `compare.held` built this comparison, for the grant or a later one in its session. */
function provesHeld(compare: TxnCompare, { entry, token }: Fence): boolean {
  const { target, operator, operand, start, end } = compare;
  if (target !== 'createRevision' || operator !== 'equal' || operand < token) return false;
  return start === queueKey(entry.name, entry.home.id) && end === `${start}\0`;
}
