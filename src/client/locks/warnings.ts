/** Knows which functions of `withLock` a call is nested in, and warns of probable mistakes. */
import { AsyncLocalStorage } from 'node:async_hooks';
import type { LockOptions } from '../api/locks.ts';
import type { WaitEnd } from '../time/waiting.ts';
import { textOf } from '../values/records.ts';
import { isRunning, type Kind, type User } from './entry.ts';
import type { Hold } from './hold.ts';
import type { LockRequest } from './lock-values.ts';
import type { Caller, EntryDriver, Locks } from './locks.ts';
import { LongWaits } from './long-waits.ts';

const REMEDY = 'to take a lock again while you hold it, pass { session: lock.session }';
/** Without a context, up to so many functions under one lock count as nested. */
const MAX_DEPTH = 3;
const ENDED_BY_UNLOCK: ReadonlySet<Kind> = new Set(['lock', 'acquire', 'put']);

/**
 * Before Node.js 24 this class enables hooks that slow every promise of the process. Without it,
 * a call is known to be nested only up to the function's first `await`.
 */
const context =
  Number.parseInt(process.versions.node) >= 24 && !('_enable' in AsyncLocalStorage.prototype)
    ? new AsyncLocalStorage<readonly Hold[]>()
    : undefined;

/** Whether `Origin.outer` is complete. */
export const TRACKS_CALLS: boolean = context !== undefined;

/** Where a call was made. */
export interface Origin {
  readonly outer: readonly Hold[];
  /** How many functions and holds had begun. The call cannot be nested in a later one. */
  readonly begun: number;
}

/** What the fault kit reports about a client whose work has ended. */
export interface LockMistakes {
  /** The warning about callers that have shared a hold. */
  readonly overlap: string | undefined;
  /** The name of a lock that is still held, and for which `unlock` was never called. */
  readonly unreleased: string | undefined;
}

export class Warnings {
  readonly #locks: Locks;
  readonly #longWaits: LongWaits;
  /** The text of each warning that was given, by its subject. */
  readonly #given = new Map<string, string>();
  #begun = 0;
  #onStack: readonly Hold[] = [];

  constructor(locks: Locks) {
    this.#locks = locks;
    this.#longWaits = new LongWaits(locks.calls);
  }

  origin(): Origin {
    return { outer: context?.getStore() ?? this.#onStack, begun: this.#begun };
  }

  /** Calls the function of these holds. */
  run<T>(own: readonly Hold[], origin: Origin, body: () => T): T {
    for (const hold of own) this.#begin(hold, origin);
    const holds = [...origin.outer.filter(({ isEnded }) => !isEnded), ...own];
    if (context !== undefined) return context.run(holds, body);
    this.#onStack = holds;
    try {
      return body();
    } finally {
      this.#onStack = [];
    }
  }

  /** Warns if the function of a hold overlaps another that it is not nested in. */
  #begin(hold: Hold, { outer, begun }: Origin): void {
    const running = hold.entry.state.users.filter(isRunning);
    const isBeside = context !== undefined || running.length > MAX_DEPTH;
    const overlaps = running.some(({ caller }) => {
      const isOuter = outer.some((one) => one.caller === caller);
      return !isOuter && ((caller as Caller).number ?? 0) > (isBeside ? 0 : begun);
    });
    if (overlaps && hold.mode !== 'shared') {
      const text = `several functions run at once under lock '${hold.name}' in one session`;
      const remedy = 'await nested ones in turn, and omit `session` from all others';
      this.#warnOnce('overlap', `${text}. A session holds a lock for all its calls: ${remedy}`);
    }
    hold.caller.number = ++this.#begun;
  }

  /**
   * Warns if `lock` has returned a lock that an earlier call still holds. A caller that locks again
   * looks the same, unless it names the session, and calls after its first grant.
   */
  locked(hold: Hold, { session }: LockOptions, { begun }: Origin): void {
    hold.caller.number = ++this.#begun;
    if (hold.mode === 'shared' || this.#given.has('sharedHold')) return;
    const isBeside = (caller: Caller): boolean =>
      caller !== hold.caller && (session === undefined || (caller.number ?? 0) > begun);
    const isShared = hold.entry.state.users.some(
      ({ caller, kind, stage }) =>
        kind === 'lock' && stage === 'holding' && isBeside(caller as Caller),
    );
    if (!isShared) return;
    const text = `several calls of one client hold lock '${hold.name}' at once`;
    const rule = '`lock` excludes only other sessions. To exclude all callers, use `withLock`';
    this.#warnOnce('sharedHold', `${text}: ${rule} or \`acquire\`; ${REMEDY}`);
  }

  /** @param leaderships holds that may last as long as their program */
  mistakes(leaderships: ReadonlySet<{ readonly token: number }>): LockMistakes {
    const leading = new Set(Array.from(leaderships, ({ token }) => token));
    const needsUnlock = ({ kind, stage, token }: User): boolean =>
      stage === 'holding' && ENDED_BY_UNLOCK.has(kind) && !leading.has(token);
    const entry = this.#locks.all().find(({ state }) => state.users.some(needsUnlock));
    return {
      overlap: this.#given.get('sharedHold') ?? this.#given.get('overlap'),
      unreleased: entry && textOf(entry.name),
    };
  }

  /** Called when a call has to wait for its lock. Returns a hint for its `lock-timeout`. */
  queued(name: EntryDriver['name'], request: LockRequest, { outer }: Origin, end: WaitEnd): string {
    const { environment } = this.#locks.calls;
    const { waitMs, timeoutMs, isCandidate } = request;
    const lock = `lock '${textOf(name)}'`;
    const held = outer.filter((one) => !one.isEnded && one.lossError === undefined);
    if (held.some(({ entry }) => entry.name === name && entry.home.locks === this.#locks)) {
      const text = `a call waits for ${lock} inside the function that holds it: ${REMEDY}`;
      this.#warnOnce('nested', text);
      return `; ${text}`;
    }
    if (!isCandidate) this.#longWaits.watch(name, end);
    if (waitMs === undefined && timeoutMs !== undefined && environment.warn !== undefined) {
      const rule = '`timeout` limits each request. To limit the wait for the lock, set `wait`';
      const text = `a call still waits for ${lock} after ${timeoutMs} ms: ${rule}`;
      end.whenLasting(timeoutMs, environment, () => this.#warnOnce('timeout', text));
    }
    return '';
  }

  #warnOnce(subject: string, text: string): void {
    if (this.#given.has(subject)) return;
    this.#given.set(subject, text);
    this.#locks.calls.environment.warn?.(text);
  }
}
