/** Waits until the local state is fresh enough for each read. */
import { HoldfastError, type Consistency, type ErrorCode } from '../../base/index.ts';
import type { LogIndex, Raft, ReadResult } from '../../raft/index.ts';
import type { CallTiming } from '../runtime/call-timing.ts';
import { firstIdOfIncarnation } from './forward-codec.ts';
import type { Runtime } from '../runtime/runtime.ts';
import { failure, type UnavailableResult } from '../runtime/waiter.ts';

type ReadingCore = Pick<Raft, 'leader' | 'read' | 'leaseReadIndex'>;

/**
 * The time budget per loop iteration for queries that may be slow; at least one runs. Otherwise
 * many that are ready together would delay heartbeats and all other calls.
 */
const BUDGET_MS = 10;
/**
 * The time budget per loop iteration for quick queries, which run first. Quick queries beyond it
 * share `BUDGET_MS` with the slow ones, or wait for the next iteration. A quick query takes about 1
 * us, but 1 ms for the largest value, so the clock is read after every `QUICK_AT_ONCE` of them.
 */
const QUICK_BUDGET_MS = 5;
const QUICK_AT_ONCE = 4;

export type ReadDone = (error: HoldfastError | undefined) => void;

/**
 * A read's consistency, or `leadership` for a query to the `LeaderSide`, which only needs
 * leadership confirmed. Unlike other reads, such queries are served while a command is partly
 * applied, since sessions must be renewed meanwhile. For `asIs` see `ReadOptions.isAsIs`.
 */
type ReadKind = Consistency | 'leadership' | 'asIs';

/** See `Downtime.hasOverdue`. */
interface Expiry {
  readonly hasOverdue: boolean;
}

/** See `ReplayTarget.isReached`. */
interface Replay {
  readonly isReached: boolean;
}

interface Reader {
  readonly kind: ReadKind;
  readonly done: ReadDone;
  readonly deadline: number;
  /** When the read arrived, in ticks of `CallTiming`; 0 if its latency is not measured. */
  readonly arrivedAt: number;
  /** Whether the query usually takes only microseconds, and so runs before slower ones. */
  readonly isQuick: boolean;
}

/** Readers that share one read index. */
interface Barrier {
  readonly context: number;
  /** When the read index was requested and confirmed, in ticks of `CallTiming`. */
  readonly takenAt: number;
  decidedAt: number;
  /** The read index; undefined until it is confirmed. */
  index: LogIndex | undefined;
  readers: Reader[];
}

/**
 * All linearizable reads of one loop iteration share one ReadIndex (thesis 6.4), on the leader and
 * on followers. Contexts begin at a random number at each start, so that a late confirmation for a
 * read from before the restart does not confirm a new one. Raft confirms or rejects every context,
 * and resends lost requests itself.
 */
export class Reads {
  readonly #runtime: Runtime;
  readonly #raft: ReadingCore;
  readonly #unavailable: UnavailableResult;
  readonly #expiry: Expiry | undefined;
  readonly #replay: Replay;
  readonly #clock: CallTiming;
  #queue: Reader[] = [];
  #barriers: Barrier[] = [];
  #nextContext: number;
  #notBefore = 0;
  #count = 0;
  #earliestDeadline = Infinity;
  /** What is left of `BUDGET_MS` in this loop iteration. */
  #leftMs = BUDGET_MS;
  /** Quick reads served in this iteration, over all barriers. */
  #quickServed = 0;
  /**
   * When this iteration's budget for quick reads ends; undefined until `QUICK_AT_ONCE` have run.
   */
  #quickUntil: number | undefined;
  #isQuickOver = false;
  #rejected: { readonly done: ReadDone; readonly error: HoldfastError }[] = [];

  constructor(
    runtime: Runtime,
    raft: ReadingCore,
    unavailable: UnavailableResult,
    expiry?: Expiry,
    replay: Replay = { isReached: true },
  ) {
    this.#replay = replay;
    this.#expiry = expiry;
    this.#runtime = runtime;
    this.#raft = raft;
    this.#unavailable = unavailable;
    this.#clock = runtime.clock;
    this.#nextContext = firstIdOfIncarnation(runtime.environment.random());
  }

  get length(): number {
    return this.#count;
  }

  /** Queues a read. `arrivedAt` is 0 if its latency is not measured. */
  add(
    kind: ReadKind,
    done: ReadDone,
    deadline: number,
    arrivedAt: number = 0,
    isQuick: boolean = kind === 'leadership',
  ): void {
    this.#count += 1;
    if (deadline < this.#earliestDeadline) this.#earliestDeadline = deadline;
    this.#queue.push({ kind, done, deadline, arrivedAt, isQuick });
    this.#runtime.schedule();
  }

  reject(done: ReadDone, error: HoldfastError): void {
    this.#rejected.push({ done, error });
    this.#runtime.schedule();
  }

  /**
   * Starts the reads that arrived since the last iteration. `applied` is undefined while the state
   * cannot be read.
   */
  submit(now: number, applied: LogIndex | undefined): void {
    this.#leftMs = BUDGET_MS;
    this.#quickServed = 0;
    this.#quickUntil = undefined;
    this.#isQuickOver = false;
    if (this.#rejected.length > 0) this.#settleRejected();
    if (this.#queue.length === 0) return;
    this.#serveCheap(now, applied);
    if (this.#queue.length === 0 || now < this.#notBefore) return;
    if (this.#raft.leader === undefined) return;
    const context = this.#nextContext++;
    const readers = this.#queue;
    const { ticks } = this.#clock;
    this.#barriers.push({
      context,
      takenAt: ticks,
      decidedAt: ticks,
      index: undefined,
      readers,
    });
    this.#queue = [];
    this.#raft.read(context);
  }

  /**
   * Serves `local` reads, and `lease` reads while the lease holds; the others stay in the queue.
   * So do `local` reads while the state may be older than before a restart.
   */
  #serveCheap(now: number, applied: LogIndex | undefined): void {
    if (this.#queue.every(({ kind }) => kind === 'linearizable' || kind === 'leadership')) return;
    const { environment, settings } = this.#runtime;
    // The lease is measured in ticks, which were counted when this iteration began. After a stall
    // since then, it may have expired unnoticed.
    const isTimely = environment.now() - now < settings.tickMs;
    const isTrusted = isTimely && !this.#mayHavePaused(now);
    const leased = isTrusted ? this.#raft.leaseReadIndex() : undefined;
    const rest: Reader[] = [];
    const leasing: Reader[] = [];
    const local: Reader[] = [];
    const servesLocal = applied !== undefined && this.#replay.isReached;
    for (const reader of this.#queue) {
      if (reader.kind === 'local' && servesLocal) local.push(reader);
      else if (reader.kind === 'asIs' && applied !== undefined) this.#confirm(applied, [reader]);
      else if (reader.kind === 'lease' && leased !== undefined) leasing.push(reader);
      else rest.push(reader);
    }
    this.#queue = rest;
    this.#confirm(applied, local);
    this.#confirm(leased, leasing);
    // Serve these reads now: the next batch of entries may be applied much later, or take long.
    if (applied !== undefined) this.applied(applied);
  }

  /** Adds a confirmed barrier, for reads that need no response from a leader. */
  #confirm(index: LogIndex | undefined, readers: Reader[]): void {
    if (readers.length === 0) return;
    const { ticks } = this.#clock;
    const asked = { takenAt: ticks, decidedAt: ticks };
    this.#barriers.push({ context: -1, ...asked, index, readers });
  }

  /**
   * Whether the host may have been paused, unnoticed by the tick count, since the current lease
   * began. The other nodes may have elected a new leader meanwhile.
   */
  #mayHavePaused(now: number): boolean {
    const { environment, settings } = this.#runtime;
    const jumpedAtMs = environment.leaptAt?.() ?? -Infinity;
    return now - jumpedAtMs <= settings.electionTimeoutMs;
  }

  onResult(result: ReadResult): void {
    const at = this.#barriers.findIndex(({ context }) => context === result.context);
    if (at === -1) return;
    const barrier = this.#barriers[at]!;
    if (result.type === 'ready') {
      barrier.index = result.index;
      barrier.decidedAt = this.#clock.ticks;
      return;
    }
    this.#barriers.splice(at, 1);
    for (const reader of barrier.readers) this.#queue.push(reader);
    const { environment, settings } = this.#runtime;
    this.#notBefore = environment.now() + settings.tickMs;
  }

  /**
   * Serves the reads that waited for this index: first quick ones, then all others, each for as
   * long as their budget lasts. The rest wait for later iterations.
   */
  applied(index: LogIndex): void {
    if (this.#barriers.length === 0) return;
    let ready = this.#barriers.filter((one) => one.index !== undefined && one.index <= index);
    if (this.#expiry?.hasOverdue === true)
      ready = ready.filter(({ readers }) => readers.every(({ kind }) => kind === 'asIs'));
    if (ready.length === 0) return;
    this.#barriers = this.#barriers.filter((one) => !ready.includes(one));
    const slow = this.#serveEach(ready, (readers) => this.#serveQuick(readers));
    const left = this.#serveEach(slow, (readers) => this.#serveInTime(readers));
    this.#clock.reset();
    if (left.length === 0) return;
    this.#barriers.unshift(...left);
    this.#runtime.schedule();
  }

  /**
   * Calls `serve` with each barrier's readers, and keeps the unserved readers that it returns.
   * Returns the barriers that still have readers.
   */
  #serveEach(barriers: Barrier[], serve: (readers: Reader[]) => Reader[]): Barrier[] {
    for (const barrier of barriers) {
      this.#clock.passed(barrier.takenAt, barrier.decidedAt);
      barrier.readers = serve(barrier.readers);
    }
    return barriers.filter(({ readers }) => readers.length > 0);
  }

  /** Serves the quick readers. Returns the slow ones, then the quick ones beyond the budget. */
  #serveQuick(readers: Reader[]): Reader[] {
    const slow = readers.filter(({ isQuick }) => !isQuick);
    const quick = slow.length === 0 ? readers : readers.filter(({ isQuick }) => isQuick);
    let served = 0;
    while (served < quick.length && !this.#isQuickOver) {
      this.#end(quick[served]!, undefined);
      served++;
      this.#quickServed++;
      if (this.#quickServed % QUICK_AT_ONCE !== 0) continue;
      const now = this.#runtime.environment.now();
      this.#quickUntil ??= now + QUICK_BUDGET_MS;
      this.#isQuickOver = now >= this.#quickUntil;
    }
    return [...slow, ...this.#unserved(quick, served)];
  }

  /** Serves readers while the budget lasts, and returns the rest. */
  #serveInTime(readers: Reader[]): Reader[] {
    const { environment } = this.#runtime;
    let served = 0;
    let now = environment.now();
    while (served < readers.length && this.#leftMs > 0) {
      const begunAt = now;
      this.#end(readers[served]!, undefined);
      served++;
      now = environment.now();
      this.#leftMs -= now - begunAt;
    }
    return this.#unserved(readers, served);
  }

  /** Records the latency of the first `served` readers, and returns the remaining readers. */
  #unserved(readers: Reader[], served: number): Reader[] {
    const isAll = served === readers.length;
    this.#measure(isAll ? readers : readers.slice(0, served));
    return isAll ? [] : readers.slice(served);
  }

  /** Serves the reads that only need to know that this node led when they arrived. */
  confirmed(): void {
    const served: Reader[] = [];
    for (const barrier of this.#barriers) {
      if (barrier.index === undefined) continue;
      const isServed = ({ kind }: Reader): boolean => kind === 'leadership';
      served.push(...barrier.readers.filter(isServed));
      barrier.readers = barrier.readers.filter((reader) => !isServed(reader));
    }
    if (served.length === 0) return;
    this.#barriers = this.#barriers.filter(({ readers }) => readers.length > 0);
    for (const reader of served) this.#end(reader, undefined);
    this.#measure(served);
  }

  expire(now: number): void {
    if (now < this.#earliestDeadline) return;
    this.#earliestDeadline = Infinity;
    const late: Reader[] = [];
    const keep = (reader: Reader): boolean => {
      if (reader.deadline <= now) {
        late.push(reader);
        return false;
      }
      if (reader.deadline < this.#earliestDeadline) this.#earliestDeadline = reader.deadline;
      return true;
    };
    this.#queue = this.#queue.filter(keep);
    const unasked = late.length;
    const askedFirst = this.#barriers[0]?.takenAt;
    for (const barrier of this.#barriers) barrier.readers = barrier.readers.filter(keep);
    this.#barriers = this.#barriers.filter(({ readers }) => readers.length > 0);
    if (late.length === 0) return;
    const unavailable = this.#unavailable('not-applied');
    for (const [i, reader] of late.entries()) {
      if (i === unasked && askedFirst !== undefined) this.#clock.passed(askedFirst, undefined);
      const error = errorOf(unavailable);
      const awaitsReplay = reader.kind === 'local' && !this.#replay.isReached;
      this.#end(reader, error && awaitsReplay ? notReplayed(error) : error);
    }
    this.#measure(late);
    this.#clock.reset();
  }

  failAll(code: ErrorCode, message: string): void {
    this.#settleRejected();
    const readers = [...this.#queue, ...this.#barriers.flatMap((barrier) => barrier.readers)];
    this.#queue = [];
    this.#barriers = [];
    const error = errorOf(failure(code, message));
    for (const reader of readers) this.#end(reader, error);
    this.#measure(readers);
  }

  #settleRejected(): void {
    const rejected = this.#rejected;
    this.#rejected = [];
    for (const { done, error } of rejected) done(error);
  }

  /**
   * Records the latency of completed reads. Their queries ran inside the callbacks, so the clock is
   * read again first.
   */
  #measure(completed: readonly Reader[]): void {
    if (completed.length === 0) return;
    this.#runtime.environment.now();
    const { reads } = this.#runtime.instruments;
    for (const { arrivedAt } of completed) this.#clock.measure(reads, arrivedAt);
  }

  #end(reader: Reader, error: HoldfastError | undefined): void {
    this.#count -= 1;
    reader.done(error);
  }
}

function notReplayed({ code, message, fields }: HoldfastError): HoldfastError {
  const rule =
    'after its start, a node serves local reads only once a leader has confirmed its log';
  return new HoldfastError(code, `${message}; ${rule}`, { fields });
}

function errorOf(result: ReturnType<UnavailableResult>): HoldfastError | undefined {
  return result.type === 'error' ? result.error : undefined;
}
