/** A command that opens its session; see docs/internals/decisions/opening-commands.md. */
import { bytesToByteString, HoldfastError } from '../../base/index.ts';
import {
  TICKET_ID_BYTES,
  type Opening,
  type RegistryCommand,
  type SessionGrant,
  type SessionRequest,
} from '../../registry/schema/index.ts';
import {
  NO_SESSION,
  type ActingSession,
  type FirstOutcome,
  type UnopenedSession,
} from '../calls/acting-session.ts';
import type { RegistryCalls } from '../calls/registry-calls.ts';
import { TRANSIENT_CODES } from '../link/errors.ts';
import type { CallDeadline } from '../time/call-deadline.ts';
import { newId } from '../time/environment.ts';

export class OpeningCommand implements UnopenedSession {
  readonly opening: Opening;
  /** The session's TTL counts from here, since any attempt may be the one that opened it. */
  readonly begunAtMs: number;
  grant: SessionGrant | undefined = undefined;
  readonly #calls: RegistryCalls;
  readonly #command: RegistryCommand;
  readonly #acting: ActingSession = { ...NO_SESSION, unopened: this };

  constructor(calls: RegistryCalls, request: SessionRequest, command: RegistryCommand) {
    this.#calls = calls;
    this.#command = command;
    // Not from `Math.random`, which programs replace: clients with one id would share a session.
    const id = bytesToByteString(newId(calls.environment, TICKET_ID_BYTES));
    const ticket = { id, revision: calls.knownRevision, isForLock: command.type === 'lock' };
    this.opening = { ticket, request };
    this.begunAtMs = calls.environment.now();
  }

  async send(deadline: CallDeadline): Promise<FirstOutcome> {
    try {
      const applied = await this.#calls.proposeAs(this.#command, this.#acting, deadline, true);
      return { type: 'applied', applied };
    } catch (error) {
      if (!(error instanceof HoldfastError)) throw error;
      return this.#outcomeOf(error);
    }
  }

  #outcomeOf(error: HoldfastError): FirstOutcome {
    const { code, outcome } = error;
    const isOpen = this.grant !== undefined;
    if (outcome === 'unknown') {
      const isDecided = isOpen || code === 'session-expired';
      if (!isDecided) return { type: 'abandoned', error, acting: this.#acting };
      // A lock can be requested again: an entry of an earlier session has ended with that session.
      return this.opening.ticket.isForLock ? { type: 'unsent' } : { type: 'failed', error };
    }
    // A rejection without a session may concern either half. Two commands show which.
    const isFinal = isOpen
      ? code !== 'sequence-too-old'
      : code === 'aborted' || TRANSIENT_CODES.has(code);
    return isFinal ? { type: 'failed', error } : { type: 'unsent' };
  }

  async cancel(): Promise<void> {
    await this.#decide();
    // The close takes its turn after the writes that wait for this call.
    this.#close().catch(() => undefined);
  }

  /** Like `cancel`, but also waits for the close. It can be repeated after a failure. */
  async undo(): Promise<void> {
    await this.#decide();
    await this.#close();
  }

  async #decide(): Promise<void> {
    if (this.grant !== undefined) return;
    await this.#calls.sendTombstone({ session: this.#acting, sequence: 0 });
  }

  async #close(): Promise<void> {
    if (this.grant === undefined) return;
    const command = { type: 'closeSession', session: this.grant.id } as const;
    const deadline = this.#calls.deadline(undefined);
    await this.#calls.proposeAs(command, NO_SESSION, deadline, true);
  }
}
