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
  phase: 'pending' | 'settled';
  /** The token that this call has got, or else an earlier one of its context. */
  token: number | undefined;
  /** The tokens that other callers of the client held when this call failed. */
  blockers: ReadonlySet<number> | undefined;
}

const context = new AsyncLocalStorage<readonly LockCall[]>();

export class FailedCalls {
  readonly #client = Symbol('client');
  readonly #holdsOf: (name: ByteString) => readonly LockRef[];

  /** @param holdsOf returns the holds that `unlock(name)` could end */
  constructor(holdsOf: (name: ByteString) => readonly LockRef[]) {
    this.#holdsOf = holdsOf;
  }

  /** Must run before the call's first `await`, so that the caller's context gets it. */
  begin(name: ByteString): LockCall {
    const earlier = this.#latest(name);
    const call: LockCall = {
      client: this.#client,
      name,
      phase: 'pending',
      token: earlier?.token,
      blockers: undefined,
    };
    const kept = context.getStore()?.filter((one) => one !== earlier && !this.#isOver(one)) ?? [];
    if (kept.push(call) > MAX_NAMES) kept.shift();
    context.enterWith(kept);
    return call;
  }

  succeed(call: LockCall, token: number | undefined): void {
    call.phase = 'settled';
    call.token = token;
  }

  fail(call: LockCall): void {
    call.phase = 'settled';
    const tokens = new Set(this.#holdsOf(call.name).map(({ token }) => token));
    // A holder whose second call has failed must still unlock.
    if (call.token === undefined || !tokens.has(call.token)) call.blockers = tokens;
  }

  /** Whether the latest call of the current context has failed while others had all its holds. */
  wasBlocked(name: ByteString): boolean {
    const blockers = this.#latest(name)?.blockers;
    return blockers !== undefined && this.#holdsOf(name).every(({ token }) => blockers.has(token));
  }

  #isOver({ client, name, phase }: LockCall): boolean {
    return client === this.#client && phase === 'settled' && this.#holdsOf(name).length === 0;
  }

  #latest(name: ByteString): LockCall | undefined {
    return context.getStore()?.findLast((one) => one.name === name && one.client === this.#client);
  }
}
