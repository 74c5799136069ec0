/**
 * Bounds the leader's backlog as a time; see docs/internals/decisions/overload.md. Commands are
 * weighed in units: one for each command, also inside a batch, and one for each KiB.
 */
import { KIB } from '../../base/index.ts';
import type { LogIndex, Raft } from '../../raft/index.ts';
import type { CallResult } from '../runtime/contract.ts';
import type { Runtime } from '../runtime/runtime.ts';
import type { Shedding } from '../runtime/shedding.ts';
import { failure, settleMeasured, type Waiter } from '../runtime/waiter.ts';
import { Gaps } from './gaps.ts';

/** The log takes the work of this time. A logged command can no longer be rejected. */
const LOGGED_MS = 300;
/** The longest wait of a command, in the queue and in the log. */
const MAX_WAIT_MS = 750;
/** A rejected client must be back before the log is empty. */
const RETRY_MS = LOGGED_MS / 2;
/** What the log takes before a rate is known, and after a time with little load. */
const FIRST_UNITS = 1_024;
const MIN_UNITS = 32;
/** A full queue still takes so much of each session, so that a flood keeps no client out. */
const QUIET_UNITS = 8;
/** A command needs this multiple of its expected wait, since the rate varies. */
const MARGIN = 1.5;

/** How many iterations of the event loop lie between a command's append and its result. */
const ITERATIONS = 3;

/** Commands that were appended together, and are not applied yet. */
interface Run {
  readonly lastIndex: number;
  readonly units: number;
  /** Its own units, and those that were before it in the log. */
  readonly depth: number;
  readonly sinceMs: number;
}

export function unitsOf(commands: number, bytes: number): number {
  return commands + Math.floor(bytes / KIB);
}

export class Backlog {
  readonly #runtime: Runtime;
  readonly #raft: Pick<Raft, 'term'>;
  #term = 0;
  #runs: Run[] = [];
  #logged = 0;
  #limit = FIRST_UNITS;
  /** How long a command takes without a queue. Holding commands back cannot shorten that. */
  #unqueuedMs = 0;
  #msPerUnit = 0;
  readonly #gaps = new Gaps();

  constructor(runtime: Runtime, raft: Pick<Raft, 'term'>) {
    this.#runtime = runtime;
    this.#raft = raft;
  }

  get isFull(): boolean {
    return this.#logged >= this.#limit;
  }

  /**
   * Passes the commands for which the log has room to `lead`, which returns those that it could not
   * start. Returns all commands that wait on, and rejects those that would wait for too long.
   */
  admit(queued: Waiter[], lead: (waiters: Waiter[]) => Waiter[]): Waiter[] {
    // Entries of an earlier leadership may never be applied.
    if (this.#term !== this.#raft.term) this.#beginTerm();
    const isShort = this.#logged < this.#limit / 2 && this.#logged * this.#msPerUnit < LOGGED_MS;
    const isCalm = isShort && this.#gaps.isEmpty;
    if (isCalm && this.#fitting(queued) === queued.length) return lead(queued);
    const waiters = this.#shed(queued);
    const count = this.#fitting(waiters);
    return count === 0 ? waiters : lead(waiters.slice(0, count)).concat(waiters.slice(count));
  }

  appended(lastIndex: number, units: number): void {
    if (this.#term !== this.#raft.term) this.#beginTerm();
    this.#logged += units;
    const sinceMs = this.#runtime.environment.now();
    this.#runs.push({ lastIndex, units, depth: this.#logged, sinceMs });
  }

  applied(index: LogIndex): void {
    let last: Run | undefined;
    while (this.#runs.length > 0 && this.#runs[0]!.lastIndex <= index) {
      last = this.#runs.shift()!;
      this.#logged -= last.units;
    }
    if (last !== undefined) this.#measure(last);
  }

  /** What a busy process adds to the time of each command. */
  get #busyMs(): number {
    return ITERATIONS * (this.#runtime.stalls?.iterationMs ?? 0);
  }

  /** The time of a command that waits for no other. */
  get #baseMs(): number {
    return Math.max(this.#unqueuedMs, this.#busyMs);
  }

  /**
   * How long a command waits behind so many units. Those beyond the limit move up only as the log
   * turns over, which takes at least as long as its oldest command has taken so far.
   */
  #waitMs(ahead: number, nowMs: number): number {
    const limit = this.#limit;
    if (ahead <= limit) return ahead * this.#msPerUnit;
    const fullMs = limit * this.#msPerUnit;
    const turnMs = Math.max(this.#baseMs + fullMs, nowMs - (this.#runs[0]?.sinceMs ?? nowMs));
    return fullMs + ((ahead - limit) * turnMs) / limit;
  }

  #beginTerm(): void {
    this.#term = this.#raft.term;
    this.#runs = [];
    this.#logged = this.#unqueuedMs = this.#msPerUnit = 0;
    this.#limit = FIRST_UNITS;
  }

  #measure({ depth, sinceMs }: Run): void {
    const tookMs = this.#runtime.environment.now() - sinceMs;
    const wasUnqueued = depth <= MIN_UNITS || this.#limit === MIN_UNITS;
    if (wasUnqueued || tookMs < this.#unqueuedMs) this.#unqueuedMs = tookMs;
    const baseMs = this.#baseMs;
    this.#msPerUnit = Math.max(0, tookMs - baseMs) / depth;
    const fitting = (depth * (baseMs + LOGGED_MS)) / tookMs;
    const choose = fitting < depth ? Math.min : Math.max;
    // Later commands may cost more. So the limit at most doubles, and lasts only while it is used.
    const maxUnits = 2 * depth >= this.#limit ? 2 * depth : Math.max(FIRST_UNITS, 2 * depth);
    this.#limit = Math.max(MIN_UNITS, Math.min(choose(this.#limit, fitting), maxUnits));
  }

  /** How many of the commands the log has room for. The last one may exceed the limit. */
  #fitting(waiters: readonly Waiter[]): number {
    let count = 0;
    for (let room = this.#limit - this.#logged; room > 0; room -= this.#weigh(waiters[count++]!)) {
      if (count + 1 >= waiters.length) return waiters.length;
    }
    return count;
  }

  /**
   * Rejects the commands that would wait for too long, and returns the others. Those that
   * follow them would take the disk's time, only to be rejected as out of order.
   */
  #shed(waiters: Waiter[]): Waiter[] {
    const { environment, instruments, shedding } = this.#runtime;
    if (shedding === undefined) return waiters;
    const nowMs = environment.now();
    const busyMs = this.#busyMs;
    const gaps = this.#gaps;
    gaps.forgetOld(nowMs);
    const kept: Waiter[] = [];
    const isFirstOfSession = firstOfSession(kept, shedding);
    let ahead = this.#logged;
    let rejection: CallResult | undefined;
    for (const waiter of waiters) {
      const { command, deadline } = waiter;
      const units = this.#weigh(waiter);
      const waitMs = this.#waitMs(ahead, nowMs);
      const hasRoom = waitMs <= MAX_WAIT_MS || (units <= QUIET_UNITS && isFirstOfSession(command));
      const isInTime = hasRoom && nowMs + MARGIN * (waitMs + busyMs) <= deadline;
      const number = isInTime && gaps.isEmpty ? undefined : shedding.numberOf(command);
      const followsGap = gaps.has(number?.after);
      if (!followsGap && (isInTime || !shedding.mayBeShed(command))) {
        if (number) gaps.close(number);
        ahead += units;
        kept.push(waiter);
        continue;
      }
      if (number && !followsGap) gaps.open(number, nowMs);
      instruments.rejected.add('overloaded');
      settleMeasured(this.#runtime, waiter, (rejection ??= overloaded()));
    }
    return kept;
  }

  #weigh({ command }: Waiter): number {
    return unitsOf(this.#runtime.countJoined?.(command) ?? 1, command.length);
  }
}

/** Returns a test of whether a command's session has none among `kept`, which may grow. */
function firstOfSession(
  kept: readonly Waiter[],
  shedding: Shedding,
): (command: Uint8Array) => boolean {
  const sessions = new Set<number | undefined>([undefined]);
  let read = 0;
  return (command) => {
    while (read < kept.length) sessions.add(shedding.numberOf(kept[read++]!.command)?.session);
    return !sessions.has(shedding.numberOf(command)?.session);
  };
}

function overloaded(): CallResult {
  const cause = 'the leader is overloaded, and could not apply this write in time';
  const fields = { retryAfterMs: RETRY_MS };
  return failure('overloaded', `${cause}. It is safe to retry. Send fewer writes`, { fields });
}
