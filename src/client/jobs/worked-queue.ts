/** A worker's view of one queue: whether it is declared, and when to ask the cluster for jobs. */
import { shownRejection } from '../../base/index.ts';
import { QUEUE_PREFIX, type JobClaims, type WantedJobs } from '../../registry/schema/index.ts';
import { onAbort } from '../../system/index.ts';
import { nextRun } from '../schedules/schedules.ts';
import type { JobsHost, WorkerSession } from './host.ts';
import type { WorkSettings } from './options.ts';
import type { Run } from './run.ts';

/** An event wakes one worker at once, and the others after this time, in case that one is stuck. */
const SECOND_CALL_MS = 1_000;
/** After a denial or a failed watch, a worker tries again after this time. */
const RETRY_MS = 5_000;
/** A worker that waits for a date asks at least this often, since the leader's clock may be set. */
const MAX_WAIT_MS = 600_000;
/** A queue rests until its client has rejected no call for this time. */
const QUIET_MS = 1_000;
/** After this time it tries again anyway, since every process may be overloaded. */
const MAX_REST_MS = 30_000;

export class WorkedQueue {
  settings: WorkSettings;
  readonly runs: Set<Run> = new Set();
  readonly #registration = Promise.withResolvers<void>();
  /** Resolves at the cluster's first response. */
  readonly registered: Promise<void> = this.#registration.promise;
  readonly #host: JobsHost;
  readonly #onDue: () => void;
  #isDue = true;
  /** The settings of the last request, and of the last one that got a response. */
  #asked: WorkSettings | undefined;
  #received: WorkSettings | undefined;
  #plan: WantedJobs['plan'];
  /** Where the queue is declared and watched. A lower level may have ignored some options. */
  #declared: { session: WorkerSession; level: number; watching: AbortController } | undefined;
  #cancelTimer: (() => void) | undefined;
  #cancelSecondCall: (() => void) | undefined;
  /** Defined while the queue claims no jobs: see `rest`. */
  #cancelRest: (() => void) | undefined;

  constructor(host: JobsHost, settings: WorkSettings, onDue: () => void) {
    this.#host = host;
    this.settings = settings;
    this.#onDue = onDue;
  }

  /** Later runs get this handler, and count against one `concurrency` with the present ones. */
  redeclare(settings: WorkSettings): void {
    this.settings = settings;
    this.#isDue = true;
  }

  /** Makes the next command ask for jobs. */
  markDue(): void {
    this.#isDue = true;
  }

  /**
   * Claims no jobs while the client rejects calls. Further handlers would fail halfway too, and
   * repeat their effects, while another process may be idle.
   */
  rest(leftMs: number = MAX_REST_MS): void {
    const before = this.#host.rejections?.();
    this.#cancelRest?.();
    this.#cancelRest = this.#host.environment.setTimer(QUIET_MS, () => {
      this.#cancelRest = undefined;
      if (leftMs > QUIET_MS && this.#host.rejections?.() !== before) this.rest(leftMs - QUIET_MS);
      else this.#wake();
    });
  }

  readonly #wake = (): void => {
    this.#isDue = true;
    this.#onDue();
  };

  /** Returns the request for the next command, if there is a reason to ask. */
  request(session: WorkerSession): WantedJobs | undefined {
    const { name: queue, concurrency, policy } = this.settings;
    if (!this.#isDue) return undefined;
    const count = this.#cancelRest ? 0 : Math.max(0, concurrency - this.runs.size);
    const ids = [...this.runs].filter((run) => run.isOverdue).map((run) => run.call.id);
    const overdue = ids.length > 0 ? ids : undefined;
    // A schedule also asks while it is busy, because its dates fire then.
    if (count === 0 && !policy.rule && !overdue) return undefined;
    const isDeclared =
      this.#received === this.settings &&
      this.#declared?.session === session &&
      this.#declared.level === this.#host.level();
    return { queue, count, policy: isDeclared ? undefined : policy, plan: this.#plan, overdue };
  }

  /** Call it when the request is sent. */
  asked(): void {
    this.#isDue = false;
    this.#asked = this.settings;
    this.#cancelTimers();
  }

  /**
   * Prepares the next request. Throws if the queue was denied, or its rule has no date here.
   * @param level that which the client knew when it sent the request
   */
  received(claims: JobClaims, session: WorkerSession, revision: number, level: number): void {
    const { error, dateRequest, nextInMs } = claims;
    this.#registration.resolve();
    this.#plan = undefined;
    this.#wakeIn(RETRY_MS);
    if (error !== undefined) throw new Error(shownRejection(error.message));
    if (this.#declared?.session !== session) void this.#watch(session, revision + 1);
    if (this.#declared !== undefined) this.#declared.level = level;
    this.#received = this.#asked;
    if (dateRequest !== undefined) {
      const { serial, cron, timeZone, after } = dateRequest;
      // This response stays if the rule has no date here.
      this.#plan = [serial, 0];
      this.#plan = [serial, nextRun(cron, timeZone, after)];
    }
    this.#wakeIn(this.#plan === undefined ? nextInMs : 0);
  }

  close(): void {
    this.#cancelTimers();
    this.#cancelRest?.();
    this.#declared?.watching.abort();
  }

  #cancelTimers(): void {
    this.#wakeIn(null);
    this.#cancelSecondCall?.();
    this.#cancelSecondCall = undefined;
  }

  #wakeIn(delayMs: number | null): void {
    this.#cancelTimer?.();
    this.#cancelTimer = undefined;
    if (delayMs === 0) this.#isDue = true;
    else if (delayMs !== null) {
      this.#cancelTimer = this.#host.environment.setTimer(
        Math.min(delayMs, MAX_WAIT_MS),
        this.#wake,
      );
    }
  }

  async #watch(session: WorkerSession, from: number): Promise<void> {
    const watching = new AbortController();
    this.#declared = { session, level: 0, watching };
    const [{ id }, { signal }] = [session, watching];
    const ignoreAbort = onAbort(session.signal, () => watching.abort());
    const { environment } = this.#host;
    try {
      for await (const { event } of this.#host.watch(
        QUEUE_PREFIX + this.settings.name,
        from,
        signal,
      )) {
        if (event === id) this.#wake();
        else this.#cancelSecondCall ??= environment.setTimer(SECOND_CALL_MS, this.#wake);
      }
    } catch {
      // The next request opens a new watch, and finds the jobs whose events were missed.
    }
    ignoreAbort();
    if (signal.aborted) return;
    this.#declared = undefined;
    this.#cancelSecondCall ??= environment.setTimer(SECOND_CALL_MS, this.#wake);
  }
}
