/** Knows which functions of `withLock` a call is nested in, and warns of probable mistakes. */
import { AsyncLocalStorage } from 'node:async_hooks';
import type { WaitEnd } from '../time/waiting.ts';
import { textOf } from '../values/records.ts';
import { isRunning } from './entry.ts';
import type { Hold } from './hold.ts';
import type { LockRequest } from './lock-values.ts';
import type { EntryDriver, Locks } from './locks.ts';

const REMEDY = 'to take a lock again while you hold it, pass { session: lock.session }';
/** How long a call waits before it looks for a holder that it may be nested in. */
const SUSPICIOUS_MS = 5_000;
/** The most long waits that look for one. A deadlock shows early in a program's run. */
const MAX_SUSPECTED = 100;
/** Without a context, up to so many functions under one lock count as nested. */
const MAX_DEPTH = 3;

/**
 * Before Node.js 24 this class enables hooks that slow every promise of the process. Without it,
 * a call is known to be nested only up to the function's first `await`.
 */
const context =
  Number.parseInt(process.versions.node) >= 24 && !('_enable' in AsyncLocalStorage.prototype)
    ? new AsyncLocalStorage<readonly Hold[]>()
    : undefined;

/** Where a call was made. */
export interface Origin {
  readonly outer: readonly Hold[];
  /** How many functions had begun. The call cannot be nested in a later one. */
  readonly begun: number;
}

export class Warnings {
  readonly #locks: Locks;
  readonly #given = new Set<string>();
  /** The functions that have begun, by their callers. */
  readonly #numbers = new WeakMap<object, number>();
  #begun = 0;
  #onStack: readonly Hold[] = [];
  #suspected = 0;

  constructor(locks: Locks) {
    this.#locks = locks;
  }

  origin(): Origin {
    return { outer: context?.getStore() ?? this.#onStack, begun: this.#begun };
  }

  /** Calls the function of a hold. Warns if it overlaps another that it is not nested in. */
  run<T>(hold: Hold, { outer, begun }: Origin, body: () => T): T {
    const running = hold.entry.state.users.filter(isRunning);
    const isBeside = context !== undefined || running.length > MAX_DEPTH;
    const overlaps = running.some(({ caller }) => {
      const isOuter = outer.some((one) => one.caller === caller);
      return !isOuter && (this.#numbers.get(caller as object) ?? 0) > (isBeside ? 0 : begun);
    });
    if (overlaps && hold.mode !== 'shared') {
      const text = `several functions run at once under lock '${hold.name}' in one session`;
      const remedy = 'await nested ones in turn, and omit `session` from all others';
      this.#warnOnce('overlap', `${text}. A session holds a lock for all its calls: ${remedy}`);
    }
    this.#numbers.set(hold.caller, ++this.#begun);
    const holds = [...outer.filter(({ isEnded }) => !isEnded), hold];
    if (context !== undefined) return context.run(holds, body);
    this.#onStack = holds;
    try {
      return body();
    } finally {
      this.#onStack = [];
    }
  }

  /** Called when a call has to wait for its lock. Returns a hint for its `lock-timeout`. */
  queued(
    name: EntryDriver['name'],
    request: LockRequest,
    { outer }: Origin,
    end: WaitEnd,
  ): () => string {
    const { environment } = this.#locks.calls;
    const { waitMs, timeoutMs, mayBlockItself } = request;
    const lock = `lock '${textOf(name)}'`;
    const held = outer.filter((one) => !one.isEnded && !one.signal.aborted);
    if (held.some(({ entry }) => entry.name === name && entry.home.locks === this.#locks)) {
      const text = `a call waits for ${lock} inside the function that holds it: ${REMEDY}`;
      this.#warnOnce('nested', text);
      return () => `; ${text}`;
    }
    if (mayBlockItself && environment.warn !== undefined) {
      const since = `a call has waited ${SUSPICIOUS_MS / 1_000} s for ${lock}`;
      const rule = 'If that holder awaits the call, both wait for ever: set `wait` to limit it';
      const text = `${since}, which another call of this client has. ${rule}`;
      end.whenLasting(SUSPICIOUS_MS, environment, () => {
        if (this.#mayBeNested(name)) this.#warnOnce('suspected', text);
      });
    }
    if (waitMs === undefined && timeoutMs !== undefined && environment.warn !== undefined) {
      const rule = '`timeout` limits each request. To limit the wait for the lock, set `wait`';
      const text = `a call still waits for ${lock} after ${timeoutMs} ms: ${rule}`;
      end.whenLasting(timeoutMs, environment, () => this.#warnOnce('timeout', text));
    }
    const hint = '; another call of this client has it, and must not await this one';
    return () => (this.#mayBeNested(name) ? hint : '');
  }

  /** Looks for the holders that no context shows: handles, and functions before Node.js 24. */
  #mayBeNested(name: EntryDriver['name']): boolean {
    if (++this.#suspected > MAX_SUSPECTED) return false;
    const users = this.#locks.all().flatMap((one) => (one.name === name ? one.state.users : []));
    return users.some((one) => one.stage === 'holding' && !(context && isRunning(one)));
  }

  #warnOnce(subject: string, text: string): void {
    if (!this.#given.has(subject)) this.#locks.calls.environment.warn?.(text);
    this.#given.add(subject);
  }
}
