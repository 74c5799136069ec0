/** The sessions for which a registry client sends commands. */
import type { SessionId } from '../../registry/schema/index.ts';
import type { Sequencer } from './write-sequencer.ts';
import type { Session, SessionOptions, SessionRef } from '../api/sessions.ts';
import type { CallDeadline } from '../time/call-deadline.ts';

/**
 * The session that a command acts for. If it has a sequencer, its writes are numbered, so each is
 * applied exactly once.
 */
export interface ActingSession {
  /** The session's id; 0 when the command acts for no session. */
  readonly session: SessionId;
  readonly sequencer: Sequencer | undefined;
  /** Called when the cluster answers that the session has ended. */
  gone(): void;
  /**
   * Asks the leader whether the session is open, and calls `gone` if it is not. Never rejects.
   * Absent for a session that this client did not open.
   */
  verify?(deadline: CallDeadline): Promise<void>;
}

export const NO_SESSION: ActingSession = {
  session: 0 as SessionId,
  sequencer: undefined,
  gone: () => undefined,
};

/** The sessions of one registry client: its own, and those its user opened. */
export interface ClientSessions {
  /** The id of the registry's own session; undefined while it has none. */
  readonly own: SessionId | undefined;
  /** Whether this client has opened the session, and it is live. */
  isOpenHere(id: number): boolean;
  /** Whether the cluster has to end the session: see `SessionClock.leaveToCluster`. */
  isLeftToCluster(id: number): boolean;
  /**
   * Returns the session that the caller named. Without a name it returns the registry's own, which
   * is opened first when writes are numbered or the command is `needed` to have a session, as a
   * lock is.
   */
  sessionFor(
    ref: SessionRef | undefined,
    deadline: CallDeadline,
    needed: boolean,
  ): ActingSession | Promise<ActingSession>;
  /**
   * Returns the session with which a write may be sent once more after `error`; undefined when the
   * write has failed for good.
   */
  sessionAfter(
    error: unknown,
    failed: ActingSession,
    deadline: CallDeadline,
  ): Promise<ActingSession> | undefined;
  open(options: SessionOptions): Promise<Session & ActingSession>;
  /** Closes the registry's own session; the others end with their TTL. */
  close(): Promise<void>;
}
