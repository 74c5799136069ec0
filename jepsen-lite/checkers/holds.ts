/**
 * The intervals during which each client believed that it held a lock, as far as the history shows
 * them. A hold lasts from the response that granted the lock to the last moment at which the holder
 * relied on it. A paused client holds no such belief, and must check the lock before it acts again.
 *
 * `lock` and `campaign` grant a hold. `holding` and the call of `unlock` or `resign` show it.
 * `unlock`, `resign` and `close-session` end it, and so does `lost`, which records that the holder
 * detected the loss.
 */
import type { Operation } from '../history/operation.ts';
import { sessionLifetimes } from './session-lifetimes.ts';
import { byCall, nameOf, numberOf, textFieldOf } from './values.ts';

export type HoldMode = 'exclusive' | 'shared' | 'semaphore';

export interface Hold {
  readonly key: string;
  /** The lock holder: its session if the history names one, otherwise its process. */
  readonly holder: string;
  readonly token: number | undefined;
  readonly mode: HoldMode;
  /** For a semaphore: the permits held, and the total number of permits. */
  readonly permits: number;
  readonly limit: number;
  /** The lock-delay: how long other sessions are kept out after the holder was lost. */
  readonly delayNs: number;
  readonly grant: Operation;
  readonly fromNs: number;
  /**
   * The time of the holder's first request since it had certainly given up the lock. An earlier
   * attempt may have left a queue entry, which a later attempt reuses.
   */
  readonly askedNs: number;
  /** The last moment at which the holder relied on the lock. */
  toNs: number;
  /** The time until which the holder's session was certainly open, according to its renewals. */
  openNs: number;
  /** The operation that ended the hold, if any. */
  end: Operation | undefined;
}

const NS_PER_MS = 1e6;
const GRANTS: ReadonlySet<string> = new Set(['lock', 'acquire', 'campaign']);
const SHOWS: ReadonlySet<string> = new Set(['holding']);
const RELEASES: ReadonlySet<string> = new Set(['unlock', 'release', 'resign']);

export function isGrant({ f, type }: Operation): boolean {
  return GRANTS.has(f) && type === 'ok';
}

/** Whether the operation asked for a hold, with any outcome. */
export function isAttempt({ f }: Operation): boolean {
  return GRANTS.has(f);
}

/** The holds, in the order in which their grants returned. */
export function holdsOf(history: readonly Operation[]): Hold[] {
  const holds = beliefsOf(history);
  if (!holds.some(({ delayNs }) => delayNs > 0)) return holds;
  const lives = sessionLifetimes(history);
  for (const hold of holds) {
    const lifetime = lives.get(numberOf(hold.grant.value, 'session') ?? 0);
    const lostNs = hold.end?.call ?? Infinity;
    const renewal = lifetime?.renewals.findLast(({ call }) => call < lostNs);
    if (renewal !== undefined) hold.openNs = renewal.call + lifetime!.ttlNs;
  }
  return holds;
}

function beliefsOf(history: readonly Operation[]): Hold[] {
  const holds: Hold[] = [];
  const open = new Map<string, Hold>();
  const asked = new Map<string, number>();
  for (const { operation, isReturn } of lockEventsOf(history)) {
    const key = keyOf(operation);
    if (isReturn) {
      const hold = holdOf(operation, asked.get(key) ?? operation.call);
      holds.push(hold);
      open.set(key, hold);
    } else if (isAttempt(operation)) {
      if (!asked.has(key)) asked.set(key, operation.call);
    } else if (operation.f === 'close-session') {
      endAll(open, operation);
    } else {
      if (RELEASES.has(operation.f) && operation.type === 'ok') asked.delete(key);
      const hold = open.get(key);
      if (hold === undefined) continue;
      // A rejected release shows the holder that it had already lost the lock.
      if (operation.f !== 'lost' && operation.type !== 'fail') hold.toNs = operation.call;
      if (SHOWS.has(operation.f)) continue;
      hold.end = operation;
      open.delete(key);
    }
  }
  return holds;
}

/** Lists the lock events in time order: each relevant call, and the return of each grant. */
function lockEventsOf(
  history: readonly Operation[],
): { readonly operation: Operation; readonly isReturn: boolean; readonly ns: number }[] {
  const events = byCall(history).flatMap((operation) => {
    const { f } = operation;
    const called = { operation, isReturn: false, ns: operation.call };
    if (isGrant(operation)) return [called, { operation, isReturn: true, ns: operation.return! }];
    const ends = RELEASES.has(f) || f === 'lost' || f === 'close-session';
    return isAttempt(operation) || SHOWS.has(f) || ends ? [called] : [];
  });
  // At equal times the grant comes first, since a client can act only after the grant.
  return events.toSorted((a, b) => a.ns - b.ns || Number(b.isReturn) - Number(a.isReturn));
}

function holdOf(grant: Operation, askedNs: number): Hold {
  const { key, value, output } = grant;
  const mode = textFieldOf(value, 'mode');
  const from = grant.return!;
  return {
    key: key ?? '',
    holder: holderOf(grant),
    token: typeof output === 'number' ? output : numberOf(output, 'token'),
    mode: mode === 'shared' || mode === 'semaphore' ? mode : 'exclusive',
    permits: numberOf(value, 'permits') ?? 1,
    limit: numberOf(value, 'limit') ?? 1,
    delayNs: (numberOf(value, 'lockDelay') ?? 0) * NS_PER_MS,
    grant,
    fromNs: from,
    askedNs,
    toNs: from,
    openNs: from,
    end: undefined,
  };
}

/** Closing a session ends all its holds. */
function endAll(open: Map<string, Hold>, operation: Operation): void {
  const holder = holderOf(operation);
  for (const [key, hold] of open) {
    if (hold.holder !== holder) continue;
    hold.end = operation;
    open.delete(key);
  }
}

export function holderOf({ process, value }: Operation): string {
  const session = nameOf(value, 'session');
  return session === undefined ? `process ${process}` : `session ${session}`;
}

function keyOf(operation: Operation): string {
  return `${holderOf(operation)} ${operation.key ?? ''}`;
}
