/** How sessions are opened; see docs/internals/decisions/opening-commands.md. */
import type { ByteString } from './basics.ts';

/** What a session is opened with. */
export interface SessionRequest {
  readonly ttlMs: number;
  readonly label: ByteString;
  readonly metadata: Uint8Array;
  /** If true, exit notices are stored for the session; if false, the first one closes it. */
  readonly trapExits: boolean;
}

export const TICKET_ID_BYTES = 16;

/** Identifies all attempts of an opening command, which has no session to be numbered in yet. */
export interface Ticket {
  /** `TICKET_ID_BYTES` random bytes. */
  readonly id: ByteString;
  /** A revision that the cluster had reached before the first attempt. */
  readonly revision: number;
  /** Whether the session is opened for one lock. */
  readonly isForLock: boolean;
}

/** Opens a session, in which the command is then executed with sequence number 1. */
export interface Opening {
  readonly ticket: Ticket;
  readonly request: SessionRequest;
}
