/**
 * The lifetimes of sessions as the history shows them: `open-session` with `{ ttlMs }` (output: the
 * id), `keep-alive`, `close-session` and `abandoned` with `{ session }`, and `sessions` (output:
 * the ids of open sessions). A client notes `exit` when an exit notice closed its session, and
 * `session-gone` when it saw something that only the end of a session can cause.
 */
import type { Operation } from '../history/operation.ts';
import { byCall, fieldOf, numberOf } from './values.ts';

export interface SessionLifetime {
  readonly id: number;
  readonly ttlNs: number;
  readonly opened: Operation;
  /** The opening and every confirmed renewal, in the order of their calls. */
  readonly renewals: readonly Operation[];
  /** Operations that may have ended the session before its TTL: a close, or an exit notice. */
  readonly endings: readonly Operation[];
  /** Operations that show that the session had ended. */
  readonly signs: readonly Operation[];
  /**
   * Renewals that failed with `session-expired`, which show that the client gave the session up.
   */
  readonly losses: readonly Operation[];
  /**
   * Whether an exit notice may end the session at any time: it does not trap exits, and has edges
   * that send them.
   */
  readonly isClosable: boolean;
  /** The note that the client stopped renewing the session without closing it. */
  readonly abandoned: Operation | undefined;
}

const NS_PER_MS = 1e6;

export function sessionLifetimes(
  history: readonly Operation[],
): ReadonlyMap<number, SessionLifetime> {
  const ordered = byCall(history);
  const bySession = new Map<number, Operation[]>();
  for (const operation of ordered) {
    const id = numberOf(operation.value, 'session');
    if (id === undefined) continue;
    const own = bySession.get(id);
    if (own === undefined) bySession.set(id, [operation]);
    else own.push(operation);
  }
  const linked = new Set(ordered.filter(sendsExits).map(({ value: to }) => numberOf(to, 'peer')));
  const lists = ordered.filter(({ f, type }) => f === 'sessions' && type === 'ok');
  const lives = new Map<number, SessionLifetime>();
  for (const opened of ordered) {
    const { f, type, output, value } = opened;
    if (f !== 'open-session' || type !== 'ok' || typeof output !== 'number') continue;
    const own = bySession.get(output) ?? [];
    const missing = lists.filter((list) => list.call > opened.return! && !isIn(list, output));
    lives.set(output, {
      id: output,
      ttlNs: (numberOf(value, 'ttlMs') ?? 0) * NS_PER_MS,
      opened,
      renewals: [opened, ...own.filter((one) => one.f === 'keep-alive' && one.type === 'ok')],
      endings: own.filter((one) => one.f === 'close-session' || one.f === 'exit'),
      losses: own.filter((one) => one.f === 'keep-alive' && one.error === 'session-expired'),
      isClosable: fieldOf(value, 'trapExits') !== true && linked.has(output),
      abandoned: own.find((one) => one.f === 'abandoned'),
      signs: [...own.filter((one) => one.f === 'session-gone'), ...missing],
    });
  }
  return lives;
}

function sendsExits({ f, value }: Operation): boolean {
  const type = fieldOf(value, 'type');
  return (f === 'connect' || f === 'store') && (type === 'link' || type === 'forward_link');
}

function isIn({ output }: Operation, id: number): boolean {
  return Array.isArray(output) && output.some((one) => one === id || fieldOf(one, 'id') === id);
}
