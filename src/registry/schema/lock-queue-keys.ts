/**
 * The keys of lock queue entries. At level 1, `queueKey` makes them and they are stored among
 * client keys. From level 2 on, `queueEntryKey` makes them and they are reserved.
 */
import type { ByteString, SessionId } from './basics.ts';
import { digits, isReserved, NUMBER_DIGITS } from './reserved-keys.ts';

const SUFFIX_LENGTH = NUMBER_DIGITS + 1;
const ZERO = 0x30;
const NINE = 0x39;
const LETTER_A = 0x61;
const LETTER_F = 0x66;
const LETTER_Q = 0x71;
const SLASH = 0x2f;

/** The beginning of every key that `queueEntryKey` makes. */
export const QUEUE_KEY_PREFIX: ByteString = '\0q';

/** The reserved key of a session's entry in the queue of `lock`, from level 2 on. */
export function queueEntryKey(lock: ByteString, session: SessionId): ByteString {
  return QUEUE_KEY_PREFIX + lock + digits(session);
}

export function isQueueKey(key: ByteString): boolean {
  return isReserved(key) && key.charCodeAt(1) === LETTER_Q;
}

/**
 * The name of a session's entry in the queue of `lock`: `lock/` and 16 hex digits. At level 1 it is
 * also the entry's stored key. Transactions and watches use this name at every level.
 */
export function queueKey(lock: ByteString, session: SessionId): ByteString {
  return `${lock}/${digits(session)}`;
}

/** Whether a client's key ends in `/` and 16 lowercase hex digits. */
export function hasQueueShape(key: ByteString): boolean {
  const slash = key.length - SUFFIX_LENGTH;
  if (slash < 0 || key.charCodeAt(slash) !== SLASH || isReserved(key)) return false;
  for (let at = slash + 1; at < key.length; at++) {
    const code = key.charCodeAt(at);
    const digit = code >= ZERO && code <= NINE;
    if (!digit && (code < LETTER_A || code > LETTER_F)) return false;
  }
  return true;
}

/**
 * Whether a key may be that of a lock queue entry. A client's key can look like a `queueKey` by
 * chance; `LockTable.isQueueEntry` distinguishes them.
 */
export function mayBeQueueKey(key: ByteString): boolean {
  return isQueueKey(key) || hasQueueShape(key);
}

/**
 * Parses the lock name and session from a queue entry's key; undefined for a key of another shape.
 */
export function parseQueueKey(
  key: ByteString,
): { readonly name: ByteString; readonly session: SessionId } | undefined {
  if (!mayBeQueueKey(key)) return undefined;
  return { name: lockOfQueueKey(key), session: sessionOfQueueKey(key) };
}

/** Returns the lock name in a queue entry's key. */
export function lockOfQueueKey(key: ByteString): ByteString {
  return isReserved(key)
    ? key.slice(QUEUE_KEY_PREFIX.length, -NUMBER_DIGITS)
    : key.slice(0, -SUFFIX_LENGTH);
}

/** Returns the session id in a queue entry's key. */
export function sessionOfQueueKey(key: ByteString): SessionId {
  return Number.parseInt(key.slice(-NUMBER_DIGITS), 16) as SessionId;
}
