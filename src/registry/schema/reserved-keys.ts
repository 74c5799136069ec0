/**
 * The keys of the registry's own records. History, watches, snapshots and hash trees cover them
 * like clients' keys. They begin with a zero byte, which clients may not write, and only the
 * commands that they belong to change them.
 *
 *   \0T table                        a table; owned by the session it is linked to, if any
 *   \0t table \0 key                 an entry of a table, with the client's value
 *   \0e table \0 len key connection  an edge of that entry; owned by its peer
 *   \0n session connection           a notice; owned by the session it is for
 *   \0M map                          a map, with its options
 *   \0m map                          the map's mark, which sorts before its entries
 *   \0m map \0 key                   an entry of a map, with the client's value
 *   \0o map \0 session               says that the session has the map open; owned by it
 *   \0v machine                      the order of the latest events that alternated between topics
 *   \0v machine \0 topic             the latest events of a user's state machine: a JSON list
 *   \0w machine \0 id                a timer of such a machine, with the command that it runs
 *   \0c machine \0 id                a timer or schedule whose `expiresAt` is a date
 *   \0d machine \0 id                a dead letter: a timer or an effect that failed permanently
 *   \0h                              the lock of the hash trees; owned by the session that holds it
 *   \0q name session                 a place in the queue of the lock `name`; owned by the session
 *   \0L                              the cluster's level, from level 2 on
 *   \0V                              the active hosted state machines
 *   \0D machine                      a permanent record that such a machine was dropped
 *   \0X token                        a permanent record that an operator skipped a command or timer
 *   \0A                              the last change of permissions, and a digest of them
 *   \0R                              the hold after a recovery; it has no kind, and only expires
 *   \0s session                      no record: the key of a session in hash trees
 *
 * When a session ends, the records that it owns are removed. The names of tables, maps and machines
 * contain no zero byte, so a zero byte can end them. The name of a lock may contain some: the
 * session of a place is always the last 16 digits of its key. `len` is the length of the entry's
 * key in two bytes. Numbers are 16 lowercase hex digits, so the keys under one name, entry or
 * session form one range, in the order of their numbers.
 */
import type { ConnectionId } from './table-types.ts';
import type { ByteString, SessionId } from './basics.ts';

export const NUMBER_DIGITS = 16;
/** The length of the prefix of every reserved key: a zero byte and the letter of its kind. */
export const KIND_LENGTH = 2;
const KEY_LENGTH_BYTES = 2;
/** The longest key whose length fits in the two-byte `len` field of an edge's key. */
export const MAX_KEY_BYTES = 0xffff;
/** The longest name of a table, map, machine, role or user, in bytes. */
export const MAX_NAME_BYTES = 255;
const RESERVED = '\0';
/** The first key that is not reserved. */
export const FIRST_CLIENT_KEY: ByteString = '\x01';

export const TREE_LOCK_KEY: ByteString = '\0h';
export const LEVEL_KEY: ByteString = '\0L';
export const MACHINES_KEY: ByteString = '\0V';
export const HOLD_KEY: ByteString = '\0R';
export const RIGHTS_KEY: ByteString = '\0A';
/** The beginning of the keys that name dropped machines. */
export const DROPPED_PREFIX: ByteString = '\0D';
/** The beginning of the keys that name skipped commands and timers. */
export const SKIPPED_PREFIX: ByteString = '\0X';
/** The beginning of sessions' keys in hash trees. No record has such a key. */
export const TREE_SESSIONS: ByteString = '\0s';

export type ReservedKind =
  | 'table'
  | 'tableEntry'
  | 'edge'
  | 'notice'
  | 'map'
  | 'mapMark'
  | 'mapEntry'
  | 'opener'
  | 'place'
  | 'events'
  | 'eventOrder'
  | 'timer'
  | 'deadLetter'
  | 'level'
  | 'machines'
  | 'dropped'
  | 'skipped'
  | 'rights'
  | 'treeLock';

const KINDS: ReadonlyMap<string, ReservedKind> = new Map([
  ['T', 'table'],
  ['t', 'tableEntry'],
  ['e', 'edge'],
  ['n', 'notice'],
  ['M', 'map'],
  ['m', 'mapEntry'],
  ['o', 'opener'],
  ['q', 'place'],
  ['v', 'events'],
  ['w', 'timer'],
  ['c', 'timer'],
  ['d', 'deadLetter'],
  ['L', 'level'],
  ['V', 'machines'],
  ['D', 'dropped'],
  ['X', 'skipped'],
  ['A', 'rights'],
  ['h', 'treeLock'],
]);

/** The kind of a reserved key; undefined for a client's key. */
export function reservedKind(key: ByteString): ReservedKind | undefined {
  if (!isReserved(key)) return undefined;
  const kind = KINDS.get(key.charAt(1));
  if ((kind !== 'mapEntry' && kind !== 'events') || key.includes(RESERVED, 2)) return kind;
  return kind === 'mapEntry' ? 'mapMark' : 'eventOrder';
}

/** Whether a reserved key belongs to an edge or a notice, which count for their session's limit. */
export function isEdgeOrNotice(key: ByteString): boolean {
  const kind = reservedKind(key);
  return kind === 'edge' || kind === 'notice';
}

export function isReserved(key: ByteString): boolean {
  return key.charCodeAt(0) === 0;
}

export function tableKey(table: ByteString): ByteString {
  return TABLE_PREFIX + table;
}

/** The beginning of the key of every table's own record. */
export const TABLE_PREFIX: ByteString = '\0T';

export function tableEntryPrefix(table: ByteString): ByteString {
  return `\0t${table}\0`;
}

export function tableEntryKey(table: ByteString, key: ByteString): ByteString {
  return tableEntryPrefix(table) + key;
}

/** The table's name in the key of its own record. */
export function tableInKey(key: ByteString): ByteString {
  return key.slice(KIND_LENGTH);
}

function edgePrefix(table: ByteString): ByteString {
  return `\0e${table}\0`;
}

export function entryEdgePrefix(table: ByteString, key: ByteString): ByteString {
  const length = String.fromCharCode(key.length >>> 8, key.length & 0xff);
  return `${edgePrefix(table)}${length}${key}`;
}

export function edgeKey(table: ByteString, key: ByteString, id: ConnectionId): ByteString {
  return entryEdgePrefix(table, key) + digits(id);
}

/** The table, the entry's key and the connection in the key of an edge. */
export function entryOfEdge(edge: ByteString): {
  readonly table: ByteString;
  readonly key: ByteString;
  readonly connection: ConnectionId;
} {
  const table = nameIn(edge);
  const keyAt = edgePrefix(table).length + KEY_LENGTH_BYTES;
  const key = edge.slice(keyAt, -NUMBER_DIGITS);
  const connection = Number.parseInt(edge.slice(-NUMBER_DIGITS), 16) as ConnectionId;
  return { table, key, connection };
}

export function noticePrefix(session: SessionId): ByteString {
  return `\0n${digits(session)}`;
}

export function noticeKey(session: SessionId, id: ConnectionId): ByteString {
  return noticePrefix(session) + digits(id);
}

export function mapKey(map: ByteString): ByteString {
  return MAP_PREFIX + map;
}

/** The beginning of the key of every map's own record. */
export const MAP_PREFIX: ByteString = '\0M';

/**
 * The key of the map's marker record. It sorts right before the map's entries, so a watch on the
 * entries also reports when the map itself is dropped.
 */
export function mapMarkKey(map: ByteString): ByteString {
  return `\0m${map}`;
}

/** The first key after the map's marker record and entries. */
export function mapRangeEnd(map: ByteString): ByteString {
  return `\0m${map}\x01`;
}

export function mapEntryPrefix(map: ByteString): ByteString {
  return `\0m${map}\0`;
}

export function openerPrefix(map: ByteString): ByteString {
  return `\0o${map}\0`;
}

export function openerKey(map: ByteString, session: SessionId): ByteString {
  return openerPrefix(map) + digits(session);
}

/**
 * The key of the record with the order of a machine's events. It sorts right before the event
 * records, outside the range that clients of release 0.3.0 watch.
 */
export function eventOrderKey(machine: ByteString): ByteString {
  return `\0v${machine}`;
}

export function eventsKey(machine: ByteString, topic: ByteString): ByteString {
  return `\0v${machine}\0${topic}`;
}

/** The machine whose events, or their order, have this key; undefined for other keys. */
export function machineOfEvents(key: ByteString): ByteString | undefined {
  return key.startsWith('\0v') ? nameIn(key + RESERVED) : undefined;
}

/** The first key after the machine's events. */
export function eventsEnd(machine: ByteString): ByteString {
  return `\0v${machine}\x01`;
}

export function timerKey(machine: ByteString, id: ByteString): ByteString {
  return `\0w${machine}\0${id}`;
}

export function datedTimerKey(machine: ByteString, id: ByteString): ByteString {
  return `\0c${machine}\0${id}`;
}

export function isDatedTimer(key: ByteString): boolean {
  return key.startsWith('\0c');
}

export function deadLetterKey(machine: ByteString, id: ByteString): ByteString {
  return `\0d${machine}\0${id}`;
}

/**
 * Builds a timer id from the command's index and the timer's number within the command. Ids sort by
 * creation, and timers that are due at the same time fire in id order.
 */
export function timerId(index: number, number: number): ByteString {
  return counted(index) + counted(number);
}

/** Hex digits prefixed with their count, so that the strings sort like the numbers. */
function counted(number: number): string {
  const text = number.toString(16);
  return text.length.toString(16) + text;
}

export function droppedKey(machine: ByteString): ByteString {
  return DROPPED_PREFIX + machine;
}

export function isTimer(key: ByteString): boolean {
  return reservedKind(key) === 'timer';
}

/** The key that represents a session in hash trees. */
export function sessionTreeKey(session: SessionId): ByteString {
  return TREE_SESSIONS + digits(session);
}

export function digits(number: number): string {
  return number.toString(16).padStart(NUMBER_DIGITS, '0');
}

/** The name in a reserved key that consists of a kind, a name and a zero byte. */
export function nameIn(key: ByteString): ByteString {
  return key.slice(KIND_LENGTH, key.indexOf(RESERVED, KIND_LENGTH));
}

/** Returns the part of a reserved key after the name and its terminating zero byte. */
export function suffixAfterName(key: ByteString): ByteString {
  return key.slice(key.indexOf(RESERVED, KIND_LENGTH) + 1);
}
