/** The rule that ends a session which `withLock`, `acquire` or `campaign` opened for one lock. */
import { type Entry, isHeld, type Stage, type User } from './entry.ts';

const USING: ReadonlySet<Stage> = new Set(['holding', 'lost', 'releasing']);

/**
 * Whether the session stays open for such a user: any function, a handle of its own lock, or an
 * `unlock` of that lock, which the close would make fail.
 */
export function keepsOpen(kind: User['kind'], isOwnLock: boolean): boolean {
  return kind === 'function' || (isOwnLock && ['lock', 'acquire', 'unlock'].includes(kind));
}

/**
 * A close releases all locks of the session at once. So it expires instead if another of them has
 * a lock-delay, or if a leadership `wasLost`, since their holders have had no warning.
 * @param without a caller that is about to end
 */
export function sessionEnd(
  entries: Iterable<{ readonly name: string; readonly state: Entry }>,
  purpose: { readonly name: string; readonly wasLost: boolean },
  without?: unknown,
): 'keep' | 'close' | 'expire' {
  let end: 'close' | 'expire' = 'close';
  for (const { name, state } of entries) {
    const isOwnLock = name === purpose.name;
    const users = state.users.filter(({ caller }) => caller !== without);
    if (users.some(({ kind, stage }) => USING.has(stage) && keepsOpen(kind, isOwnLock))) {
      return 'keep';
    }
    if (isOwnLock || !isHeld(state)) continue;
    const isUsed = state.users.some(({ stage }) => stage === 'holding' || stage === 'lost');
    if (purpose.wasLost || (isUsed && state.grant!.delayMs > 0)) end = 'expire';
  }
  return end;
}
