/** Warns of probable mistakes with locks. */
import { textOf } from '../values/records.ts';
import { isRunning, type Kind, type User } from './entry.ts';
import type { Hold } from './hold.ts';
import type { Caller, Locks } from './locks.ts';
import { outerHolds } from './nesting.ts';

const ENDED_BY_UNLOCK: ReadonlySet<Kind> = new Set(['lock', 'acquire', 'put']);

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
  /** The text of each warning that was given, by its subject. */
  readonly #given = new Map<string, string>();
  #begun = 0;

  constructor(locks: Locks) {
    this.#locks = locks;
  }

  origin(): Origin {
    return { outer: outerHolds(), begun: this.#begun };
  }

  /** Warns if the function of a hold overlaps another that it is not nested in. */
  begin(hold: Hold, { outer }: Origin): void {
    const running = hold.entry.state.users.filter(isRunning);
    const overlaps = running.some(({ caller }) => {
      const isOuter = outer.some((one) => one.caller === caller);
      return !isOuter && (caller as Caller).number !== undefined;
    });
    if (overlaps && hold.mode !== 'shared') {
      const text = `several functions run at once under lock '${hold.name}' in one session`;
      const remedy = 'await nested ones in turn, and omit `session` from all others';
      this.#warnOnce('overlap', `${text}. A session holds a lock for all its calls: ${remedy}`);
    }
    hold.caller.number = ++this.#begun;
  }

  /**
   * Warns if `lock` has returned a lock that a concurrent call holds in the same session. A caller
   * that locks again calls after its first grant.
   */
  locked(hold: Hold, { begun }: Origin): void {
    hold.caller.number = ++this.#begun;
    if (hold.mode === 'shared' || this.#given.has('sharedHold')) return;
    const isBeside = (caller: Caller): boolean =>
      caller !== hold.caller && (caller.number ?? 0) > begun;
    const isShared = hold.entry.state.users.some(
      ({ caller, kind, stage }) =>
        kind === 'lock' && stage === 'holding' && isBeside(caller as Caller),
    );
    if (!isShared) return;
    const text = `several calls of one client hold lock '${hold.name}' at once`;
    const rule = 'a session holds a lock for all its calls. To let them take turns, omit `session`';
    this.#warnOnce('sharedHold', `${text}: ${rule}`);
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

  #warnOnce(subject: string, text: string): void {
    if (this.#given.has(subject)) return;
    this.#given.set(subject, text);
    this.#locks.calls.environment.warn?.(text);
  }
}
