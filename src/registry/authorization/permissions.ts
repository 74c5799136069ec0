/** Types and helpers that describe required permissions, shared by the files of this folder. */
import { FIRST_CLIENT_KEY } from '../schema/reserved-keys.ts';
import type { ByteString, SessionId } from '../schema/basics.ts';
import type { NameKind, RequiredPermission, Verb } from '../schema/rights-types.ts';
import type { KeyRange } from '../schema/types.ts';

/** A request must meet all of its requirements. One permission of `anyOf` is enough. */
export type Requirement =
  | RequiredPermission
  | { readonly type: 'either'; readonly anyOf: readonly RequiredPermission[] };

export type Requirements = readonly Requirement[];

export const NOTHING: readonly RequiredPermission[] = [];
export const ADMIN: readonly RequiredPermission[] = [{ type: 'power', power: 'admin' }];
export const OPERATE: readonly RequiredPermission[] = [{ type: 'power', power: 'operate' }];
export const BACKUP: readonly RequiredPermission[] = [{ type: 'power', power: 'backup' }];
export const SEE_SESSIONS: readonly RequiredPermission[] = [{ type: 'power', power: 'sessions' }];

export function named(kind: NameKind, verb: Verb, name: ByteString): RequiredPermission {
  return { type: 'names', kind, verb, start: name, end: `${name}\0` };
}

/**
 * Requires `verb` on the client keys and locks in a range. Reserved keys, which sort first, are
 * excluded.
 */
export function keysIn(verb: Verb, { start, end }: KeyRange): readonly RequiredPermission[] {
  if (end !== undefined && (end <= start || end <= FIRST_CLIENT_KEY)) return NOTHING;
  const first = start < FIRST_CLIENT_KEY ? FIRST_CLIENT_KEY : start;
  return [{ type: 'names', kind: 'keys', verb, start: first, end }];
}

/** Seeing a lock requires permission to read the key of the same name, or to take the lock. */
export function seeLock(name: ByteString): Requirement {
  return { type: 'either', anyOf: [named('keys', 'read', name), named('keys', 'lock', name)] };
}

export function seeLocks(range: KeyRange): Requirements {
  const anyOf = [...keysIn('read', range), ...keysIn('lock', range)];
  return anyOf.length === 0 ? NOTHING : [{ type: 'either', anyOf }];
}

/** Requires that the session belongs to the user. Operators may use any session. */
export function own(session: SessionId): RequiredPermission {
  return { type: 'session', session };
}
