/** Applies log entries to a state: one command, or each command of a batch. */
import { KIB, supports } from '../base/index.ts';
import type { CommandOf } from './execution-context.ts';
import { checkBatchLogin } from './login-checks.ts';
import { beginCommand, notApplied } from './apply.ts';
import { skipIfNamed } from './commands/skips.ts';
import { applyEach } from './batch.ts';
import type { Revision } from './schema/basics.ts';
import { atLevel } from './schema/codec/error-fields.ts';
import { writeResults } from './schema/codec/batch.ts';
import { encodeTxnResult, writePutResult, writeResult } from './schema/codec/result.ts';
import { hasManyRecords } from './schema/codec/txn.ts';
import type { CommandHeader, RegistryResult } from './schema/types.ts';
import type { SessionLeases } from './leader/leases.ts';
import { parseCommand, type ParsedCommand, parsePart } from './parse-command.ts';
import type { RegistryContext, RegistryCounts } from './node-contract.ts';
import type { ResultPool } from './result-pool.ts';
import { shortTxnResult } from './short-txn-result.ts';
import type { RegistryState } from './state.ts';
import { andThen, begun, type Steps } from './steps.ts';
import { sessionToReport } from './opening.ts';
import { withOpened } from './schema/codec/opening.ts';

const NO_RESULT = new Uint8Array(0);

/** A replica's state with its applier. A restore replaces both, so do not keep either. */
export interface CurrentState {
  readonly state: RegistryState;
  readonly entries: EntryApplier;
}

export class EntryApplier {
  readonly #state: RegistryState;
  readonly #pool: ResultPool;
  readonly #leases: SessionLeases;
  /**
   * The revision and counts from before the unfinished log entry, which readers see until it
   * finishes. Undefined between entries.
   */
  #before: { readonly revision: Revision; readonly counts: RegistryCounts } | undefined;

  constructor(state: RegistryState, pool: ResultPool, leases: SessionLeases) {
    this.#state = state;
    this.#pool = pool;
    this.#leases = leases;
  }

  get isWhole(): boolean {
    return this.#before === undefined;
  }

  /** The revision of the last finished entry. */
  get revision(): Revision {
    return this.#before?.revision ?? this.#state.store.revision;
  }

  /** The counts after the last finished entry. */
  get counts(): RegistryCounts {
    if (this.#before !== undefined) return this.#before.counts;
    const { liveKeys: keys, sessions, locks } = this.#state.store;
    return { keys, sessions: sessions.size, locksHeld: locks.held, lockWaiters: locks.waiting };
  }

  /** See `RegistryStateMachine.applyInSteps`. */
  apply(
    command: Uint8Array,
    context: RegistryContext,
    isNeeded: boolean,
  ): Uint8Array | Steps<Uint8Array> {
    try {
      const state = this.#state;
      const read = skipIfNamed(state, context, 0, command) ?? parseCommand(state, command);
      const decoded = checkBatchLogin(state.rights, read);
      const applied =
        'command' in decoded && decoded.command?.type === 'joined'
          ? begun(this.#applyEach(decoded.command, decoded.header, context, isNeeded))
          : this.#applyOne(decoded, context, isNeeded);
      if (!(applied instanceof Uint8Array)) return this.#resume(applied);
      this.#before = undefined;
      return applied;
    } catch (error) {
      throw notApplied(error);
    }
  }

  *#resume(steps: Steps<Uint8Array>): Steps<Uint8Array> {
    try {
      const result = yield* steps;
      this.#before = undefined;
      return result;
    } catch (error) {
      throw notApplied(error);
    }
  }

  *#applyEach(
    { commands }: CommandOf<'joined'>,
    { login = 0 }: CommandHeader,
    context: RegistryContext,
    isNeeded: boolean,
  ): Steps<Uint8Array> {
    this.#before = { revision: this.revision, counts: this.counts };
    const state = this.#state;
    let part = 0;
    let isCostly = false;
    const apply = (command: Uint8Array, hasCapacity: boolean): Uint8Array | Steps<Uint8Array> => {
      const skipped = skipIfNamed(state, context, ++part, command, login);
      const read = skipped ?? parsePart(state, command, login);
      // Pause the batch after a machine command: even a short one may parse a maximum-size value.
      // A long transaction may have a thousand operations.
      const type = 'command' in read ? read.command?.type : undefined;
      isCostly = type === 'machine' || (type === 'txn' && command.length > KIB);
      return this.#applyOne(read, context, isNeeded, hasCapacity);
    };
    const results = yield* applyEach(commands, apply, () => isCostly);
    return isNeeded ? this.#pool.encode(writeResults, results) : NO_RESULT;
  }

  #applyOne(
    decoded: ParsedCommand,
    context: RegistryContext,
    isNeeded: boolean,
    hasCapacity = true,
  ): Uint8Array | Steps<Uint8Array> {
    const { revision } = this.#state.store;
    this.#state.term = context.term;
    const result = beginCommand(this.#state, decoded, context.index, context.time);
    const applied =
      result.type === 'unfinished'
        ? andThen(result.steps, this.#applied.bind(this, decoded, revision, isNeeded, hasCapacity))
        : this.#applied(decoded, revision, isNeeded, hasCapacity, result);
    if (!(applied instanceof Uint8Array)) this.#before ??= { revision, counts: this.counts };
    if ('code' in decoded || decoded.header.opening === undefined) return applied;
    const report = this.#withSession.bind(this, decoded.header, isNeeded);
    return applied instanceof Uint8Array ? report(applied) : andThen(applied, report);
  }

  /** Starts the lease of an opening command's session, and adds the session to the result. */
  #withSession(
    { opening, login }: CommandHeader,
    isNeeded: boolean,
    result: Uint8Array,
  ): Uint8Array {
    const session = sessionToReport(this.#state, opening!, login);
    if (session === undefined) return result;
    this.#leases.opened(session.id, session.ttlMs, this.#state.store.time);
    return isNeeded ? withOpened(session, result) : result;
  }

  /**
   * Starts the lease of a new session, and encodes the result if `isNeeded`. `before` is the
   * revision before the command.
   */
  #applied(
    decoded: ParsedCommand,
    before: Revision,
    isNeeded: boolean,
    hasCapacity: boolean,
    result: RegistryResult,
  ): Uint8Array | Steps<Uint8Array> {
    if (result.type === 'session') {
      this.#leases.opened(result.session, result.ttlMs, this.#state.store.time);
    }
    // An error is returned even if the batch's response is full. A retry could not retrieve it,
    // because not all errors are cached.
    if (!isNeeded || (!hasCapacity && result.type !== 'error')) return NO_RESULT;
    if (result.type === 'txn') return this.#encodedTxn(decoded, result);
    const isPut = 'command' in decoded && decoded.command?.type === 'put';
    // Only a fresh put gets the short encoding. A cached result is encoded in full, because it may
    // belong to another command that had the same sequence number.
    const isNew = result.type === 'key' && result.revision > before;
    const write = isPut && isNew ? writePutResult : writeResult;
    return this.#pool.encode<RegistryResult>(
      write,
      atLevel<RegistryResult>(result, this.#state.level),
    );
  }

  #encodedTxn(
    decoded: ParsedCommand,
    full: Extract<RegistryResult, { type: 'txn' }>,
  ): Uint8Array | Steps<Uint8Array> {
    // A command with a sequence number may get a cached result, so its result is never shortened.
    const isNew = 'command' in decoded && decoded.header.sequence === 0 && !decoded.header.opening;
    const command =
      isNew && supports(this.#state.level, 'shortTxnResults') ? decoded.command : undefined;
    const result = command?.type === 'txn' ? shortTxnResult(command, full) : full;
    if (hasManyRecords(result)) return encodeTxnResult(result);
    return this.#pool.encode<RegistryResult>(writeResult, result);
  }
}
