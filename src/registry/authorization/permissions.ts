/** What requests need, in the words that the files of this folder share. */
import { FIRST_CLIENT_KEY } from '../schema/reserved-keys.ts';
import type { ByteString, SessionId } from '../schema/basics.ts';
import type { NameKind, RequiredPermission, Verb } from '../schema/rights-types.ts';
import type { KeyRange } from '../schema/types.ts';

/** A request needs all of its requirements. Of those in `anyOf`, one is enough. */
export type Requirement =
  RequiredPermission | { readonly type: 'either'; readonly anyOf: readonly RequiredPermission[] };

export type Requirements = readonly Requirement[];

export const NOTHING: readonly RequiredPermission[] = [];
export const ADMIN: readonly RequiredPermission[] = [{ type: 'power', power: 'admin' }];
export const OPERATE: readonly RequiredPermission[] = [{ type: 'power', power: 'operate' }];
export const BACKUP: readonly RequiredPermission[] = [{ type: 'power', power: 'backup' }];
export const SEE_SESSIONS: readonly RequiredPermission[] = [{ type: 'power', power: 'sessions' }];

export function named(kind: NameKind, verb: Verb, name: ByteString): RequiredPermission {
  return { type: 'names', kind, verb, start: name, end: `${name}\0` };
}

/** Names of clients' keys and locks. The registry's own keys, which sort before, do not count. */
export function keysIn(verb: Verb, { start, end }: KeyRange): readonly RequiredPermission[] {
  if (end !== undefined && (end <= start || end <= FIRST_CLIENT_KEY)) return NOTHING;
  const first = start < FIRST_CLIENT_KEY ? FIRST_CLIENT_KEY : start;
  return [{ type: 'names', kind: 'keys', verb, start: first, end }];
}

/** To see locks takes the right to read the keys of their names, or to take the locks. */
export function seeLock(name: ByteString): Requirement {
  return { type: 'either', anyOf: [named('keys', 'read', name), named('keys', 'lock', name)] };
}

export function seeLocks(range: KeyRange): Requirements {
  const anyOf = [...keysIn('read', range), ...keysIn('lock', range)];
  return anyOf.length === 0 ? NOTHING : [{ type: 'either', anyOf }];
}

/** The session has to be the user's own; operators may use all. */
export function own(session: SessionId): RequiredPermission {
  return { type: 'session', session };
}
