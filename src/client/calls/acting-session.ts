/** The sessions in which a registry client sends commands. */
import type { HoldfastError } from '../../base/index.ts';
import type {
  Opening,
  RegistryCommand,
  SessionGrant,
  SessionId,
} from '../../registry/schema/index.ts';
import type { Applied } from './results.ts';
import type { Sequencer } from './write-sequencer.ts';
import type { Session, SessionOptions, SessionRef } from '../api/sessions.ts';
import type { CallDeadline } from '../time/call-deadline.ts';

/**
 * The session in which a command is sent. If it has a sequencer, its writes get sequence numbers,
 * so each is applied exactly once.
 */
export interface ActingSession {
  /** The session's id; 0 for a command without a session. */
  readonly session: SessionId;
  readonly sequencer: Sequencer | undefined;
  /** Called when the cluster reports that the session has ended. */
  gone(): void;
  /**
   * Asks the leader whether the session is open, and calls `gone` if it is not. Never rejects.
   * Absent for a session that this client did not open.
   */
  verify?(deadline: CallDeadline): Promise<void>;
  /** Set if the command is to open the session. `session` is 0 then. */
  readonly unopened?: UnopenedSession;
}

/** A session that its first command opens. */
export interface UnopenedSession {
  readonly opening: Opening;
  /** The session, once a response has reported it. */
  grant: SessionGrant | undefined;
  /** Resolves once the command has taken effect, or never will. Closes its session. */
  cancel(): Promise<void>;
}

/** How an opening command has ended. An `unsent` one was not executed, and can be sent as usual. */
export type FirstOutcome =
  | { readonly type: 'applied'; readonly applied: Applied }
  | { readonly type: 'unsent' }
  | { readonly type: 'failed'; readonly error: HoldfastError }
  | { readonly type: 'abandoned'; readonly error: HoldfastError; readonly acting: ActingSession };

export interface OpenedWithLock {
  readonly session: Session & ActingSession;
  /** The lock's result or rejection. Undefined if the caller still has to send the lock. */
  readonly first: Applied | HoldfastError | undefined;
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
  /** Returns a session that this client opened, and that is still live. */
  find(id: number): Session | undefined;
  /** Stops renewing a session, and leaves it and its locks to expire on the cluster. */
  leaveToCluster(id: number): void;
  /**
   * Whether this client must not release the session's locks, because the session was lost and a
   * release would skip their lock-delay. See `SessionClock.leaveToCluster`.
   */
  isLeftToCluster(id: number): boolean;
  /** Whether a session of this client has ended here, but may still be open on the cluster. */
  isGivenUp(id: number): boolean;
  /**
   * Returns the session that `ref` names, or without `ref` the registry's own session. The own
   * session is opened on demand: with `exactlyOnce`, or if `needed` is set, as it is for a lock.
   */
  sessionFor(
    ref: SessionRef | undefined,
    deadline: CallDeadline,
    needed: boolean,
  ): ActingSession | Promise<ActingSession>;
  /**
   * Returns a replacement session in which to retry a write that failed with `error` in the session
   * `failed`. Returns undefined if the write must not be retried.
   */
  sessionAfter(
    error: unknown,
    failed: ActingSession,
    deadline: CallDeadline,
  ): Promise<ActingSession> | undefined;
  open(options: SessionOptions): Promise<Session & ActingSession>;
  /**
   * Like `open`, and requests a lock in the same command if the cluster can do that.
   * @param cleanUp is awaited before a rejection, with the removal of what may be left
   */
  openWithLock(
    options: Pick<SessionOptions, 'label' | 'ttl'>,
    command: Extract<RegistryCommand, { type: 'lock' }>,
    deadline: CallDeadline,
    cleanUp: (undo: () => Promise<void>, ttlMs: number) => Promise<void>,
  ): Promise<OpenedWithLock>;
  /** Sends a write that opens the registry's own session. Returns undefined if it cannot. */
  openOwnWith(command: RegistryCommand, deadline: CallDeadline): Promise<FirstOutcome> | undefined;
  /**
   * Closes the registry's own session. The other sessions stay live until `lastUse` has resolved,
   * and then expire after their TTL.
   */
  close(lastUse: Promise<void>): Promise<void>;
}
