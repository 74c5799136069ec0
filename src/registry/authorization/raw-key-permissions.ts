/**
 * The permissions required to read raw keys. Clients read maps, tables and notices through their
 * reserved keys, so the name inside a reserved key determines the permission.
 */
import {
  FIRST_CLIENT_KEY,
  KIND_LENGTH,
  NUMBER_DIGITS,
  reservedKind,
  type ReservedKind,
} from '../schema/reserved-keys.ts';
import { lockOfQueueKey } from '../schema/lock-queue-keys.ts';
import type { ByteString, SessionId } from '../schema/basics.ts';
import type { NameKind, RequiredPermission } from '../schema/rights-types.ts';
import type { KeyRange } from '../schema/types.ts';
import type { OpenSessions } from './authorization-state.ts';
import { NOTHING, own, seeLock, type Requirements } from './permissions.ts';

/**
 * Maps each kind of reserved key to the namespace whose grants govern reading it. Kinds that are
 * not listed are authorized separately.
 */
const NAMES_IN: Partial<Record<ReservedKind, NameKind>> = {
  table: 'tables',
  tableEntry: 'tables',
  edge: 'tables',
  map: 'maps',
  mapMark: 'maps',
  mapEntry: 'maps',
  opener: 'maps',
  events: 'machines',
  eventOrder: 'machines',
  timer: 'machines',
  deadLetter: 'machines',
  machines: 'machines',
  dropped: 'machines',
};

/** The permissions to read everything, including the registry's own records. */
export const READ_ALL: Requirements = (['keys', 'maps', 'tables', 'machines'] as const).map(
  (kind): RequiredPermission => ({ type: 'names', kind, verb: 'read', start: '', end: undefined }),
);

export function readKey(key: ByteString, now: OpenSessions): Requirements {
  return readRange({ start: key, end: `${key}\0` }, now);
}

/**
 * Returns the permissions to read a range. A range that includes reserved keys, but is not within
 * one kind of reserved key, requires `READ_ALL`.
 */
export function readRange(range: KeyRange, now: OpenSessions): Requirements {
  const { start, end } = range;
  if (end !== undefined && end <= start) return NOTHING;
  if (start >= FIRST_CLIENT_KEY) {
    return [{ type: 'names', kind: 'keys', verb: 'read', start, end }];
  }
  return reservedRange(range, now) ?? READ_ALL;
}

function reservedRange({ start, end }: KeyRange, now: OpenSessions): Requirements | undefined {
  const kind = reservedKind(start);
  if (kind === undefined || end === undefined) return undefined;
  const afterKind = keyAfterPrefix(start.slice(0, KIND_LENGTH));
  if (end > afterKind) return undefined;
  if (kind === 'notice') return noticesIn(start, end, now);
  if (kind === 'place') return end === `${start}\0` ? [seeLock(lockOfQueueKey(start))] : undefined;
  const names = NAMES_IN[kind];
  if (names === undefined) return undefined;
  const first = start.slice(KIND_LENGTH).split('\0', 1)[0]!;
  const last = end === afterKind ? undefined : lastName(end.slice(KIND_LENGTH));
  return [{ type: 'names', kind: names, verb: 'read', start: first, end: last }];
}

/**
 * Converts the end of a range of reserved keys, without its kind prefix, to the exclusive end of
 * the range of names that it covers. The keys under a name end at `name\x01`. Names contain no zero
 * byte, so as a bound on names that equals `name\0`.
 */
function lastName(bound: ByteString): ByteString {
  const zero = bound.indexOf('\0');
  if (zero >= 0) return bound.slice(0, zero + 1);
  return bound.endsWith('\x01') ? `${bound.slice(0, -1)}\0` : bound;
}

/**
 * Returns the permission to read a range within one open session's notices; undefined otherwise.
 * The notices of an ended session exist only in history, and belong to no user.
 */
function noticesIn(
  start: ByteString,
  end: ByteString,
  now: OpenSessions,
): Requirements | undefined {
  const prefix = start.slice(0, KIND_LENGTH + NUMBER_DIGITS);
  if (prefix.length < KIND_LENGTH + NUMBER_DIGITS || end > keyAfterPrefix(prefix)) return undefined;
  const session = Number.parseInt(prefix.slice(KIND_LENGTH), 16) as SessionId;
  return now.isOpen(session) ? [own(session)] : undefined;
}

/** The first key after those that begin with `prefix`, whose last byte is a letter or digit. */
function keyAfterPrefix(prefix: ByteString): ByteString {
  const last = prefix.length - 1;
  return prefix.slice(0, last) + String.fromCharCode(prefix.charCodeAt(last) + 1);
}
