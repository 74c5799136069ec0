/** The basic types of the registry's schema. */
import type { Brand } from '../../base/index.ts';

export type ByteString = string;
/**
 * Counts the changes of the whole registry. All changes of keys and locks that one command makes
 * share a revision; opening a session makes none. It is 0 before the first change.
 */
export type Revision = Brand<number, 'Revision'>;
/** The log index of the command that opened the session; 0 stands for no session. */
export type SessionId = Brand<number, 'SessionId'>;
export const NO_SESSION: SessionId = 0 as SessionId;
/**
 * A 64-bit name for a session, as 16 lowercase hex digits. The client may have chosen it. See
 * `lease-id.ts`.
 */
export type LeaseId = Brand<string, 'LeaseId'>;

/** A key with its value, as of one revision. */
export interface KeyRecord {
  readonly key: ByteString;
  readonly value: Uint8Array;
  readonly createRevision: Revision;
  readonly modRevision: Revision;
  /** Counts the key's changes since it was created; 1 for a new key. */
  readonly version: number;
  /** The session that owns the key: the key is deleted when it ends. 0 for none. */
  readonly session: SessionId;
  /** Cluster time in ms at which the key expires; undefined if it never does. */
  readonly expiresAt: number | undefined;
  /** The node that received the last write. */
  readonly node: ByteString;
  /** Cluster time in ms of the last write. */
  readonly time: number;
}
