import { supports } from '../../base/index.ts';
import { JOBS } from '../schema/job-types.ts';
import { mapKey } from '../schema/reserved-keys.ts';
import type { ByteString, LeaseId, SessionId } from '../schema/basics.ts';
import type { QueueEntryRef } from '../schema/types.ts';
import type { RegistryState } from '../state.ts';

export interface OpenSessions {
  isOpen(session: SessionId): boolean;
}

/**
 * Lookups in the state, for requests whose required permissions depend on a lock, lease or login.
 */
export interface AuthorizationState extends OpenSessions {
  readonly level: number;
  hasMap(name: ByteString): boolean;
  /** Whether this is the machine of jobs, which checks the permissions on each queue itself. */
  isJobs(machine: ByteString): boolean;
  /** Whether the session is in the lock's queue with this token. */
  hasQueueEntry(queueEntry: QueueEntryRef): boolean;
  /** Whether a recovery has kept the entry with this token, whose user is then unknown. */
  isKept(entry: Omit<QueueEntryRef, 'session'>): boolean;
  /** The open session with this lease id. */
  sessionWith(lease: LeaseId): SessionId | undefined;
  /** The user of a login; undefined if there is no such login. */
  userOf(login: number): number | undefined;
}

export class CurrentAuthorizationState implements AuthorizationState {
  readonly #state: RegistryState;

  constructor(state: RegistryState) {
    this.#state = state;
  }

  get level(): number {
    return this.#state.level;
  }

  isOpen(session: SessionId): boolean {
    return this.#state.store.sessions.get(session) !== undefined;
  }

  hasMap(name: ByteString): boolean {
    return this.#state.store.find(mapKey(name))?.live !== undefined;
  }

  isJobs(machine: ByteString): boolean {
    return machine === JOBS && supports(this.#state.level, 'jobs');
  }

  hasQueueEntry({ name, session, token }: QueueEntryRef): boolean {
    return this.#state.store.locks.queue(name)?.find(session)?.token === token;
  }

  isKept({ name, token }: Omit<QueueEntryRef, 'session'>): boolean {
    if (!supports(this.level, 'keptEntries')) return false;
    const held = this.#state.store.locks.queue(name)?.heldWith(token);
    // Otherwise only a lock-delay lets an entry outlast its session.
    return held?.terms.delayMs === 0 && !this.isOpen(held.session);
  }

  sessionWith(lease: LeaseId): SessionId | undefined {
    return this.#state.store.sessions.withLease(lease)?.id;
  }

  userOf(login: number): number | undefined {
    return this.#state.rights.records.logins.get(login)?.user;
  }
}
