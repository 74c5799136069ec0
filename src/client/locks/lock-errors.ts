/** The errors that report the loss of a lock. */
import { HoldfastError, messageOf } from '../../base/index.ts';
import { withoutStack } from '../calls/caller-trace.ts';
import { isGone } from '../sessions/client-session.ts';
import type { Loss } from './entry.ts';

/** Whether an error means that the session's queue entry is gone, and so needs no release. */
export function isOver(error: unknown): error is HoldfastError {
  return isGone(error) || (error instanceof HoldfastError && error.code === 'not-held');
}

export function errorOf(loss: Loss, name: string): HoldfastError {
  if (typeof loss !== 'string') return loss;
  const how = loss === 'released' ? 'released' : 'lost, and requested again';
  return new HoldfastError('not-held', `lock '${name}' was ${how} by another call of this client`);
}

export function sessionLost(why: unknown, name: string): HoldfastError {
  const message = `the session of lock '${name}' has ended: ${messageOf(why)}`;
  // A session may end with thousands of locks, whose stack traces would take most of that time.
  return withoutStack(() => new HoldfastError('session-expired', message, { cause: why }));
}

export function unwatchable(cause: unknown, name: string): HoldfastError {
  if (cause instanceof HoldfastError) return cause;
  const remedy = 'Stop the work under it, take it again, and report a bug if this repeats';
  const text = `lock '${name}' may be lost, since it can no longer be watched: ${messageOf(cause)}`;
  return new HoldfastError('internal', `${text}. ${remedy}`, { outcome: 'unknown', cause });
}

export function lostInFunction(loss: HoldfastError, failure: unknown): HoldfastError {
  const remedy = 'Another holder may have run meanwhile: check what was done before you retry';
  const message = `the lock was lost while its callback ran: ${loss.message}. ${remedy}`;
  return new HoldfastError(loss.code, message, { cause: failure ?? loss, outcome: 'unknown' });
}

export function fencedError(loss: Loss, name: string): HoldfastError {
  const cause = errorOf(loss, name);
  const text = `lock '${name}' is lost, so its former holder cannot change its key`;
  const remedy = 'unlock it or return from withLock, take it again, and read the key again';
  const code = cause.code === 'session-expired' ? cause.code : 'not-held';
  return new HoldfastError(code, `${text}: ${remedy} (${cause.message})`, { cause });
}

export function takesNoFunction(call: string): HoldfastError {
  const remedy = 'to run one under the lock, call withLock(name, options, fn)';
  return new HoldfastError('invalid-argument', `${call} takes no function: ${remedy}`);
}
