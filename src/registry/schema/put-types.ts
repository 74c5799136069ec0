/** The requests that write a new version of one key. */
import type { ByteString, LeaseId } from './basics.ts';

/** When a written key expires. */
export interface KeyTtl {
  /** The key's time to live in ms; 0 if it does not expire by itself. */
  readonly ttlMs: number;
  /** An existing key keeps its expiry time, so `ttlMs` is only for a new one. Needs level 7. */
  readonly keepTtl?: true;
}

/** The fields that a standalone put shares with a put in a transaction. */
export interface PutRequest extends KeyTtl {
  readonly key: ByteString;
  readonly value: Uint8Array;
  /** Delete the key when the acting session ends. */
  readonly ephemeral: boolean;
}

/**
 * A put that names the key's owning session, usually by lease id, independently of the acting
 * session. Needs level 3.
 */
export interface LeasePut extends KeyTtl {
  readonly type: 'leasePut';
  readonly key: ByteString;
  /** If undefined, the key keeps its value, and must exist. */
  readonly value: Uint8Array | undefined;
  /** `NO_LEASE`: no session owns the key. If undefined, the key keeps its owner, and must exist. */
  readonly lease: LeaseId | undefined;
  /** Whether `lease` holds a session id instead of a lease id. */
  readonly isSession: boolean;
}

/**
 * Adds to an integer that is stored as decimal text; an absent key counts as 0. The key keeps its
 * TTL and session. Any other value, or a sum beyond 2^53 - 1, fails the transaction.
 */
export interface Increment {
  readonly type: 'increment';
  readonly key: ByteString;
  readonly by: number;
  /** The TTL of the key if it is new. Needs level 7. */
  readonly ttlMs?: number;
}

/**
 * Sets the TTL of a key if it exists, and keeps its value and session. After a write of the key in
 * the same transaction, it sets the TTL of that write instead. Needs level 7.
 */
export interface Expire extends Pick<KeyTtl, 'ttlMs'> {
  readonly type: 'expire';
  readonly key: ByteString;
}
