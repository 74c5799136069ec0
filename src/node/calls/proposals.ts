/** Commands in this node's log whose callers wait until the entry at their index is applied. */
import { HoldfastError, KIB } from '../../base/index.ts';
import type { Entry, LogIndex, Raft, Term } from '../../raft/index.ts';
import type { CallTiming } from '../runtime/call-timing.ts';
import type { CallResult } from '../runtime/contract.ts';
import { commandsAppended } from '../runtime/command-events.ts';
import type { Runtime } from '../runtime/runtime.ts';
import { settleMeasured, failure, unknownOutcome } from '../runtime/waiter.ts';
import type { UnavailableResult, Waiter } from '../runtime/waiter.ts';
import { Backlog, unitsOf } from './backlog.ts';

/** From this size on, the caller's copy of a command is replaced by the log's, to save memory. */
const LONG_COMMAND_BYTES = KIB;

/** Commands appended together: consecutive indexes, one term. They are settled in order. */
interface Run {
  readonly firstIndex: number;
  readonly term: Term;
  readonly waiters: (Waiter | undefined)[];
  /** When the commands were appended, in ticks of `CallTiming`. */
  readonly takenAt: number;
  /** The number of commands minus the number of entries that hold them. */
  readonly batched: number;
  /** How many of `waiters` are settled, counted from the first. */
  resolved: number;
}

/**
 * Decides the outcome of a command that was appended at an index in a term:
 * - That same entry is applied: the caller gets its result.
 * - An entry of another term is applied at that index: the command can never be committed. It is
 *   not applied, and may be retried.
 * - The caller's deadline passes first: the outcome is unknown.
 */
export class Proposals {
  readonly backlog: Backlog;
  readonly #runtime: Runtime;
  readonly #raft: Raft;
  readonly #stamp: () => number;
  readonly #unavailable: UnavailableResult;
  readonly #clock: CallTiming;
  #runs: Run[] = [];
  /** The runs whose entries have not been written yet. */
  #unwritten: Run[] = [];
  /**
   * True while no runs overlap in their indexes, so that only the first run can match the next
   * entry.
   */
  #inOrder = true;
  #count = 0;
  #bytes = 0;
  #earliestDeadline = Infinity;
  #settled = 0;

  constructor(runtime: Runtime, raft: Raft, stamp: () => number, unavailable: UnavailableResult) {
    this.#runtime = runtime;
    this.#raft = raft;
    this.#stamp = stamp;
    this.#unavailable = unavailable;
    this.#clock = runtime.clock;
    this.backlog = new Backlog(runtime, raft);
  }

  /** The number of commands that await a result. */
  get length(): number {
    return this.#count;
  }

  /**
   * Whether a caller may be waiting for this entry's result. It compares indexes, because a new
   * leader has commands pending while it replays its log. Building unneeded results of large values
   * made a restart a fifth longer.
   */
  mayAwait(index: LogIndex): boolean {
    return this.#count > 0 && (!this.#inOrder || this.#runs[0]!.firstIndex <= index);
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** Roughly the number of pending commands minus the number of entries that hold them. */
  get batched(): number {
    return this.#runs.reduce((sum, { batched }) => sum + batched, 0);
  }

  /** Returns how many commands were settled since the last call, counting each one in a batch. */
  takeSettled(): number {
    const settled = this.#settled;
    this.#settled = 0;
    return settled;
  }

  /**
   * Appends as many commands as allowed. Returns those that wait for capacity or a transfer's end.
   */
  lead(waiters: Waiter[]): Waiter[] {
    const commands = waiters.map(({ command }) => command);
    const result = this.#raft.propose(commands, this.#stamp());
    if (result.type === 'refused') return waiters;
    if (result.count === 0) return waiters;
    commandsAppended(this.#runtime, commands, result);
    this.#addRun(result.firstIndex, result.term, waiters.slice(0, result.count));
    return waiters.slice(result.count);
  }

  #addRun(firstIndex: LogIndex, term: Term, waiters: Waiter[]): void {
    const previous = this.#runs.at(-1);
    if (previous !== undefined && firstIndex < previous.firstIndex + previous.waiters.length) {
      this.#inOrder = false;
    }
    const takenAt = this.#clock.ticks;
    this.#count += waiters.length;
    let batched = 0;
    let bytes = 0;
    for (const { command, deadline } of waiters) {
      batched += (this.#runtime.countJoined?.(command) ?? 1) - 1;
      bytes += command.length;
      if (deadline < this.#earliestDeadline) this.#earliestDeadline = deadline;
    }
    this.#bytes += bytes;
    const { length } = waiters;
    this.backlog.appended(firstIndex + length - 1, unitsOf(length + batched, bytes));
    const run = { firstIndex, term, waiters, takenAt, batched, resolved: 0 };
    this.#runs.push(run);
    this.#unwritten.push(run);
  }

  /**
   * Called once these entries are encoded and own their data. Points long commands at that data to
   * release the callers' bytes, which may be part of a much larger buffer.
   */
  encoded(entries: readonly Entry[]): void {
    if (this.#unwritten.length === 0 || entries.length === 0) return;
    for (const { firstIndex, term, waiters } of this.#unwritten) {
      const from = firstIndex - entries[0]!.index;
      waiters.forEach((waiter, slot) => {
        if (waiter === undefined || waiter.command.length < LONG_COMMAND_BYTES) return;
        const entry = entries[from + slot];
        if (entry?.term !== term) return;
        waiter.command = entry.data;
        if (waiter.holder !== undefined) waiter.holder.command = entry.data;
      });
    }
    this.#unwritten = [];
  }

  /**
   * Settles the command that was appended at `index`, if any. Called for every applied entry, in
   * order.
   */
  applied(index: LogIndex, term: Term, result: Uint8Array | HoldfastError): void {
    const first = this.#runs[0];
    if (first === undefined) return;
    if (this.#inOrder) {
      if (first.firstIndex + first.resolved === index) this.#resolve(first, term, result);
    } else {
      for (const run of this.#runs) {
        if (run.firstIndex + run.resolved === index) this.#resolve(run, term, result);
      }
    }
  }

  /** Removes finished runs; called after each batch of applied entries. */
  dropFinished(): void {
    this.#clock.reset();
    if (this.#runs.length === 0) return;
    if (this.#runs[0]!.resolved === this.#runs[0]!.waiters.length || !this.#inOrder) {
      this.#runs = this.#runs.filter((run) => run.resolved < run.waiters.length);
    }
    if (this.#runs.length === 0) {
      this.#inOrder = true;
      this.#earliestDeadline = Infinity;
    }
  }

  /**
   * A snapshot replaced the log up to `index`, so the outcome of commands up to there is unknown.
   */
  skippedThrough(index: LogIndex): void {
    const result = unknownOutcome(
      'not-leader',
      "a snapshot was installed before the command's result was known",
    );
    for (const run of this.#runs) {
      this.#clock.passed(run.takenAt, undefined);
      while (run.resolved < run.waiters.length && run.firstIndex + run.resolved <= index) {
        this.#settle(run, run.resolved, result);
        run.resolved += 1;
      }
    }
    this.dropFinished();
  }

  expire(now: number): void {
    if (now < this.#earliestDeadline) return;
    this.#earliestDeadline = Infinity;
    const unavailable = this.#unavailable('unknown');
    for (const run of this.#runs) {
      this.#clock.passed(run.takenAt, undefined);
      for (let i = run.resolved; i < run.waiters.length; i++) {
        const waiter = run.waiters[i];
        if (waiter === undefined) continue;
        if (waiter.deadline <= now) this.#settle(run, i, unavailable);
        else if (waiter.deadline < this.#earliestDeadline) {
          this.#earliestDeadline = waiter.deadline;
        }
      }
    }
    this.#clock.reset();
  }

  /**
   * Fails all pending commands. The next leader may still commit them, but this node will not see
   * it.
   */
  failAll(result: CallResult): void {
    for (const run of this.#runs) {
      this.#clock.passed(run.takenAt, undefined);
      for (let i = run.resolved; i < run.waiters.length; i++) this.#settle(run, i, result);
    }
    this.#clock.reset();
    this.#runs = [];
    this.#inOrder = true;
    this.#earliestDeadline = Infinity;
  }

  #resolve(run: Run, term: Term, result: Uint8Array | HoldfastError): void {
    const slot = run.resolved;
    // All waiters of this run may be settled already: `applied` visits such runs too.
    if (slot >= run.waiters.length) return;
    run.resolved += 1;
    this.#clock.applied(run.takenAt, run.firstIndex + slot);
    if (slot + 1 === run.waiters.length) {
      this.#settled += run.batched;
      if (this.#inOrder && this.#runs[0] === run) this.#runs.shift();
    }
    if (run.term !== term) this.#settle(run, slot, this.#superseded());
    else if (result instanceof HoldfastError)
      this.#settle(run, slot, { type: 'error', error: result });
    else this.#settle(run, slot, { type: 'ok', payload: result });
  }

  #superseded(): CallResult {
    const { leader } = this.#raft;
    const message = `${this.#runtime.id} lost leadership; the command's log entry was overwritten`;
    return failure(
      'not-leader',
      `${message}, so it was not applied: retry`,
      leader === undefined ? {} : { leader },
    );
  }

  #settle(run: Run, slot: number, result: CallResult): void {
    const waiter = run.waiters[slot];
    if (waiter === undefined) return;
    run.waiters[slot] = undefined;
    this.#count -= 1;
    this.#settled += 1;
    this.#bytes -= waiter.command.length;
    settleMeasured(this.#runtime, waiter, result);
  }
}
