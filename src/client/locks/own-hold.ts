/** Ends a hold for `unlock(name)`, which has no handle. */
import { HoldfastError } from '../../base/index.ts';
import { ANY_TOKEN, type ByteString } from '../../registry/schema/index.ts';
import type { LockRef } from '../api/keys.ts';
import { isTemporary } from '../calls/retry-with-backoff.ts';
import { registryClosed } from '../link/errors.ts';
import { textOf } from '../values/records.ts';
import { isFenced } from './entry.ts';
import { FailedCalls } from './failed-calls.ts';
import type { Hold } from './hold.ts';
import { isOver } from './lock-errors.ts';
import type { Caller, EntryDriver, Locks } from './locks.ts';

export class OwnHolds {
  readonly failed: FailedCalls = new FailedCalls((name) => this.#holds(name));
  readonly #locks: Locks;
  /** The holds of `lock` that several callers can have at once. Each has a session of its own. */
  readonly #shares = new Map<ByteString, Set<Hold>>();

  constructor(locks: Locks) {
    this.#locks = locks;
  }

  /** Runs a put that takes the turn. It must precede the caller's first `await`. */
  async put<T>(name: ByteString, send: () => Promise<T>): Promise<T> {
    const call = this.failed.begin(name);
    try {
      const result = await this.#locks.turns.tryNow(name, send);
      this.failed.succeed(call, this.#turn(name)?.token);
      return result;
    } catch (error) {
      this.failed.fail(call);
      throw error;
    }
  }

  addShare(hold: Hold): void {
    const { name } = hold.entry;
    const holds = this.#shares.get(name) ?? new Set();
    this.#shares.set(name, holds.add(hold));
    hold.caller.onEnd = () => {
      if (holds.delete(hold) && holds.size === 0) this.#shares.delete(name);
    };
  }

  /** Rejects if the hold was lost. A failed release goes on, since a repeat would end another. */
  async end(name: ByteString, unlock: (lock: LockRef) => Promise<void>): Promise<void> {
    const shares = [...(this.#shares.get(name) ?? [])];
    const lock = this.#find(name, shares);
    if (this.failed.wasBlocked(name)) throw heldByAnother(name);
    const share = shares.find((one) => one === lock);
    const loss = share?.lossError;
    if (shares.length > 1) share?.abort(endedByName(share));
    try {
      await unlock(lock);
    } catch (error) {
      if (!isTemporary(error)) throw error;
    }
    if (isOver(loss)) throw loss;
  }

  /**
   * Returns a lost hold, or else the one whose end admits the fewest others.
   * @throws HoldfastError `not-held` or `closed`
   */
  #find(name: ByteString, shares: readonly Hold[]): LockRef {
    const hold =
      shares.find(({ lossError }) => lossError !== undefined) ??
      this.#turn(name) ??
      shares.toSorted((a, b) => a.terms.permits - b.terms.permits)[0];
    if (hold !== undefined) return hold;
    if (this.#locks.closing.signal.aborted) throw registryClosed();
    const text = `this client does not hold lock '${textOf(name)}' from \`lock\` or a put`;
    const remedy = 'after `acquire`, or with a `session`, pass the lock as the second argument';
    throw new HoldfastError('not-held', `${text}: ${remedy}. \`withLock\` unlocks by itself`);
  }

  #holds(name: ByteString): LockRef[] {
    const shares = this.#shares.get(name);
    const holds: LockRef[] = shares === undefined ? [] : [...shares];
    const turn = this.#turn(name);
    if (turn !== undefined) holds.push(turn);
    return holds;
  }

  /** Lost holds count, also those of former sessions, since their end passes the turn on. */
  #turn(name: ByteString): LockRef | undefined {
    for (const { entries } of this.#locks.own) {
      const entry = entries.get(name);
      const hold = entry && latestHold(entry);
      if (hold !== undefined) return hold;
    }
    return undefined;
  }
}

function heldByAnother(name: ByteString): HoldfastError {
  const text = `this caller did not get lock '${textOf(name)}', and another one holds it`;
  const remedy = 'call `lock` before the `try`, or end a hold with its lock.unlock()';
  return new HoldfastError('not-held', `${text}: ${remedy}`);
}

/** The handle may be that of another caller, whose signal could no longer report a loss. */
function endedByName({ name }: Hold): HoldfastError {
  const text = `unlock('${name}') has ended this hold, one of several in this client`;
  return new HoldfastError('not-held', `${text}: let each caller end its own with lock.unlock()`);
}

function latestHold(entry: EntryDriver): LockRef | undefined {
  for (const user of entry.state.users.toReversed()) {
    if (!isFenced(user)) continue;
    if (user.kind === 'put' && user.token !== ANY_TOKEN) return entry.place(user.token);
    const { handle } = user.caller as Caller;
    if (handle !== undefined) return handle;
  }
  return undefined;
}
