/** Why a lock is not free, and why each session in its queue waits. */
import type { LockView, NamedSession, QueueEntryView } from './data.ts';
import { clientText, countText, durationText, lineText, plural } from './text.ts';

/**
 * The share of its TTL after which a session that was not renewed counts as late. Clients renew
 * after a third of the TTL.
 */
const LATE_SHARE = 0.5;

const UNLESS = ' unless renewed';

/** Describes a lock holder or waiter, such as `session 81 of nightly.js on host db-3, pid 4711`. */
export function queueEntryText({ session, client, label }: NamedSession): string {
  if (client !== undefined) return `session ${session} of ${clientText(client)}`;
  const isLabelled = label !== undefined && label !== '';
  return `session ${session}${isLabelled ? ` (${lineText(label)})` : ''}`;
}

/**
 * Whether the session has missed renewals, so that its client may have stopped or lost its network.
 * Also true during a lock-delay, when the session has already ended.
 */
export function isLate({ remainingMs, ttlMs, delayed }: QueueEntryView): boolean {
  if (delayed) return true;
  if (remainingMs === undefined || ttlMs === undefined) return false;
  return ttlMs - remainingMs > ttlMs * LATE_SHARE;
}

/** When the session was last renewed and when it ends; '' when that is unknown. */
export function renewalText(queueEntry: QueueEntryView): string {
  const { remainingMs, ttlMs, delayed } = queueEntry;
  if (delayed) {
    const rest = remainingMs === undefined ? '' : `, for another ${durationText(remainingMs)}`;
    return `its session has ended, but the option lockDelay keeps the lock held${rest}`;
  }
  if (remainingMs === undefined) return '';
  const end = `ends in ${durationText(remainingMs)}${UNLESS}`;
  if (ttlMs === undefined) return end;
  const renewedMs = Math.max(0, ttlMs - remainingMs);
  if (isLate(queueEntry)) return `not renewed for ${durationText(renewedMs)}, ${end}`;
  return renewedMs < 1000 ? 'just renewed' : `renewed ${durationText(renewedMs)} ago`;
}

/** How long a holder has had its lock, such as `for 8 s`, or a bound if its grant is unknown. */
export function heldText({ grantedAt, since, delayed }: QueueEntryView, now: number): string {
  if (grantedAt !== undefined) return `for ${durationText(now - grantedAt)}`;
  return `for ${delayed ? 'at least' : 'at most'} ${durationText(now - since)}`;
}

/** Why the lock is not free, as one sentence without its full stop. */
export function holderText(lock: LockView, now: number): string {
  const [first] = lock.holders;
  if (first === undefined) return 'Free';
  if (lock.holders.length === 1 && lock.mode !== 'semaphore') {
    const verb = lock.mode === 'shared' ? 'Shared' : 'Held';
    const renewal = renewalText(first);
    const held = `${verb} by ${queueEntryText(first)}, ${heldText(first, now)}`;
    return renewal === '' ? held : `${held}; ${renewal}`;
  }
  const holders = plural(lock.holders.length, 'session');
  // Holders are listed in the order of their grants.
  const longest = `the longest ${heldText(first, now)}`;
  if (lock.mode !== 'semaphore') return `Shared by ${holders}, ${longest}`;
  const permits = `${countText(lock.permits ?? 0)} of ${plural(lock.limit ?? 0, 'permit')}`;
  return `${permits} held by ${holders}, ${longest}`;
}

/** A shorter `holderText`, for a row of a list. */
export function shortHolderText(lock: LockView, now: number): string {
  const [holder] = lock.holders;
  if (lock.holders.length !== 1 || lock.mode === 'semaphore' || holder?.client === undefined) {
    return holderText(lock, now);
  }
  const { name, host } = holder.client;
  const held = `${lineText(name)} on ${lineText(host)}, ${heldText(holder, now)}`;
  const renewal = renewalText(holder).replace(UNLESS, '');
  return renewal === '' ? held : `${held}; ${renewal}`;
}

/** Why the session at this position of the queue still waits. */
export function waitText(lock: LockView, position: number): string {
  if (position > 0) return `behind ${plural(position, 'other')}`;
  const queueEntry = lock.waiting[0];
  if (lock.holders.length === 0) return 'being granted';
  if (lock.mode === 'semaphore') {
    const free = (lock.limit ?? 0) - (lock.permits ?? 0);
    const needed = plural(queueEntry?.permits ?? 1, 'permit');
    return `next in line; needs ${needed}, ${countText(free)} free`;
  }
  const holders = lock.holders.length;
  if (lock.mode === 'shared') {
    return `next in line; needs exclusive access to a lock shared by ${plural(holders, 'session')}`;
  }
  return `next, once session ${lock.holders[0]?.session} ends or releases it`;
}
