/**
 * Recognises an `unlock(name)` whose caller did not get the lock, as in a `finally` around `lock`.
 * It would end the hold of another caller. docs/internals/decisions/lock-core.md has the limits.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import type { ByteString } from '../../registry/schema/index.ts';
import type { LockRef } from '../api/keys.ts';

/** How many names an async context remembers. */
const MAX_NAMES = 16;

/** The latest call for one name in an async context. It may outlive its client. */
export interface LockCall {
  readonly client: symbol;
  readonly name: ByteString;
  /** The token that this call has got, or else an earlier one of its context. */
  token: number | undefined;
  /** The tokens that other callers of the client held when this call failed. */
  blockers: ReadonlySet<number> | undefined;
}

const context = new AsyncLocalStorage<readonly LockCall[]>();

export class FailedCalls {
  readonly #client = Symbol('client');

  /** Must run before the call's first `await`, so that the caller's context gets it. */
  begin(name: ByteString): LockCall {
    const calls = context.getStore() ?? [];
    const earlier = this.#latest(name);
    const call = { client: this.#client, name, token: earlier?.token, blockers: undefined };
    const replaced = earlier === undefined ? calls.length - MAX_NAMES : calls.indexOf(earlier);
    context.enterWith(replaced < 0 ? [...calls, call] : [...calls.toSpliced(replaced, 1), call]);
    return call;
  }

  /** @param holds those that `unlock(name)` could end */
  fail(call: LockCall, holds: readonly LockRef[]): void {
    const tokens = new Set(holds.map(({ token }) => token));
    // A holder whose second call has failed must still unlock.
    if (call.token === undefined || !tokens.has(call.token)) call.blockers = tokens;
  }

  /** Whether the latest call of the current context has failed while others had all these holds. */
  wasBlockedBy(name: ByteString, holds: readonly LockRef[]): boolean {
    const blockers = this.#latest(name)?.blockers;
    return blockers !== undefined && holds.every(({ token }) => blockers.has(token));
  }

  #latest(name: ByteString): LockCall | undefined {
    return context.getStore()?.findLast((one) => one.name === name && one.client === this.#client);
  }
}
