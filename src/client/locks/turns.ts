/**
 * Lets the callers that name no session take turns. The registry's own session has one entry in a
 * lock's queue. One caller at a time may use that, and the others wait here.
 *
 *     free ──a call──> asking ──its grant──> held ──unlock──> free
 *                         └──it fails──> free   └──> lost ──unlock──> free
 *
 * The last two phases are those of the entry's users: see `hasTurn`.
 */
import { HoldfastError } from '../../base/index.ts';
import type { ByteString } from '../../registry/schema/index.ts';
import { beginLockWait } from '../calls/work-metrics.ts';
import { registryClosed } from '../link/errors.ts';
import type { ClientEnvironment } from '../time/environment.ts';
import { abortError, WaitEnd } from '../time/waiting.ts';
import { textOf } from '../values/records.ts';
import { type Entry, hasTurn } from './entry.ts';
import type { LockRequest } from './lock-values.ts';
import { TransientMap } from '../calls/transient-map.ts';

type Phase = 'free' | 'asking' | 'held' | 'lost';

type Entries = Pick<TransientMap<ByteString, { readonly state: Entry }>, 'get'>;

/** The part of `Locks` that turns need. */
interface OwnLocks {
  readonly calls: { readonly environment: ClientEnvironment };
  readonly closing: AbortController;
  readonly own: Iterable<{ readonly entries: Entries }>;
}

export class Turns {
  readonly #locks: OwnLocks;
  /** A caller that asks may still wait for the session, and has no entry then. */
  readonly #asking = new TransientMap<ByteString, true>();
  /** Each function gives a waiting caller the turn. No set is empty. */
  readonly #waiting = new Map<ByteString, Set<() => void>>();

  constructor(locks: OwnLocks) {
    this.#locks = locks;
  }

  phaseOf(name: ByteString): Phase {
    if (this.#asking.get(name)) return 'asking';
    for (const { entries } of this.#locks.own) {
      const user = entries.get(name)?.state.users.find(hasTurn);
      if (user !== undefined) return user.loss === undefined ? 'held' : 'lost';
    }
    return 'free';
  }

  /** Calls `ask` if the turn is free. The hold that it takes keeps the turn. */
  tryNow<T>(name: ByteString, ask: () => Promise<T>): Promise<T> {
    if (this.phaseOf(name) !== 'free') {
      const text = `lock '${textOf(name)}' is taken: ${this.obstacle(name)}`;
      return Promise.reject(new HoldfastError('locked', text));
    }
    this.#asking.set(name, true);
    return this.#ask(name, ask);
  }

  /**
   * Like `tryNow`, but waits for the turn.
   * @param onQueued returns a hint for `lock-timeout`
   */
  take<T>(
    name: ByteString,
    request: LockRequest,
    onQueued: (end: WaitEnd) => string,
    ask: (request: LockRequest) => Promise<T>,
  ): Promise<T> {
    const waits = request.options.try !== true && this.phaseOf(name) !== 'free';
    if (waits) return this.#takeLater(name, request, onQueued, ask);
    return this.tryNow(name, () => ask(request));
  }

  /** Gives the turn to the next caller if it is free. */
  passOn(name: ByteString): void {
    const next = this.#waiting.get(name)?.values().next().value;
    if (next !== undefined && this.phaseOf(name) === 'free') next();
  }

  /** Says why a caller cannot have the turn. */
  obstacle(name: ByteString): string {
    return this.phaseOf(name) === 'lost'
      ? 'an earlier call of this client has lost it, and must still call `unlock`'
      : 'an earlier call of this client holds or awaits it';
  }

  async #takeLater<T>(
    name: ByteString,
    request: LockRequest,
    onQueued: (end: WaitEnd) => string,
    ask: (request: LockRequest) => Promise<T>,
  ): Promise<T> {
    const { environment } = this.#locks.calls;
    const { waitMs, options } = request;
    const lock = `lock '${textOf(name)}'`;
    const sinceMs = environment.now();
    const end = new WaitEnd()
      .onAbortOf(this.#locks.closing.signal, registryClosed)
      .onAbortOf(options.signal, () => abortError(options.signal!, `waiting for ${lock}`));
    const hint = onQueued(end);
    end.after(waitMs, environment, () => {
      const text = `${lock} was not free within ${waitMs} ms: ${this.obstacle(name)}`;
      return new HoldfastError('lock-timeout', text + hint);
    });
    // The warning and the metrics cover the wait in the cluster, too.
    const endWait = beginLockWait(environment);
    try {
      await this.#untilTurn(name, end);
      const rest = { ...request, waitedMs: environment.now() - sinceMs };
      return await this.#ask(name, () => ask({ ...rest, isSilent: true }));
    } finally {
      endWait();
      end.dispose();
    }
  }

  #untilTurn(name: ByteString, end: WaitEnd): Promise<void> {
    return new Promise((resolve, reject) => {
      end.throwIfEnded();
      const queue = this.#waiting.get(name) ?? new Set();
      const leave = (): void => {
        end.signal.removeEventListener('abort', giveUp);
        queue.delete(begin);
        if (queue.size === 0) this.#waiting.delete(name);
      };
      const giveUp = (): void => {
        leave();
        reject(end.error);
      };
      const begin = (): void => {
        leave();
        this.#asking.set(name, true);
        resolve();
      };
      end.signal.addEventListener('abort', giveUp);
      this.#waiting.set(name, queue.add(begin));
    });
  }

  async #ask<T>(name: ByteString, ask: () => Promise<T>): Promise<T> {
    try {
      return await ask();
    } finally {
      this.#asking.delete(name);
      this.passOn(name);
    }
  }
}
