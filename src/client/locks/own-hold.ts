/** Finds the hold that `unlock(name)` ends. */
import { HoldfastError } from '../../base/index.ts';
import { ANY_TOKEN, type ByteString } from '../../registry/schema/index.ts';
import type { LockRef } from '../api/keys.ts';
import { registryClosed } from '../link/errors.ts';
import { textOf } from '../values/records.ts';
import { isFenced } from './entry.ts';
import type { Caller, EntryDriver, Locks } from './locks.ts';

/**
 * Returns the latest hold from `lock` or a put in the registry's own session, or throws. Lost
 * holds count, also those of former sessions, since their end lifts the fence of the key.
 */
export function ownHold(locks: Locks, name: ByteString): LockRef {
  for (const { entries } of Array.from(locks.own).toReversed()) {
    const entry = entries.get(name);
    const hold = entry && (latestHold(entry) ?? unreleasedPut(entry));
    if (hold !== undefined) return hold;
  }
  if (locks.closing.signal.aborted) throw registryClosed();
  const text = `this client does not hold lock '${textOf(name)}' from \`lock\` or a put`;
  const remedy = 'after `acquire`, or with a `session`, pass the lock as the second argument';
  throw new HoldfastError('not-held', `${text}: ${remedy}. \`withLock\` unlocks by itself`);
}

function latestHold(entry: EntryDriver): LockRef | undefined {
  for (const user of entry.state.users.toReversed()) {
    if (!isFenced(user) && user.stage !== 'kept') continue;
    if (user.kind === 'put' && user.token !== ANY_TOKEN) return entry.place(user.token);
    const { handle } = user.caller as Caller;
    if (handle !== undefined) return handle;
  }
  return undefined;
}

/** The failed release of a put leaves only its grant, whereas a handle stays among the users. */
function unreleasedPut(entry: EntryDriver): LockRef | undefined {
  const { grant, putTokens, users } = entry.state;
  if (grant?.phase !== 'kept' || users.some(({ stage }) => stage === 'kept')) return undefined;
  return putTokens.includes(grant.token) ? entry.place(grant.token) : undefined;
}
