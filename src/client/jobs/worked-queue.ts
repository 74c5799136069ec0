/** A worker's view of one queue: whether it is declared, and when to ask the cluster for jobs. */
import { shownRejection } from '../../base/index.ts';
import { QUEUE_PREFIX, type JobClaims, type WantedJobs } from '../../registry/schema/index.ts';
import { nextRun } from '../schedules/schedules.ts';
import type { JobsHost, WorkerSession } from './host.ts';
import type { WorkSettings } from './options.ts';

/** An event wakes one worker at once, and the others after this time, in case that one is stuck. */
const SECOND_CALL_MS = 1_000;
/** After a denial or a failed watch, a worker tries again after this time. */
const RETRY_MS = 5_000;
/** A worker that waits for a date asks at least this often, since the leader's clock may be set. */
const MAX_WAIT_MS = 600_000;

export class WorkedQueue {
  readonly settings: WorkSettings;
  running = 0;
  /** Resolves at the cluster's first response. */
  readonly registered: Promise<void>;
  #onRegistered!: () => void;
  readonly #host: JobsHost;
  readonly #onDue: () => void;
  #isDue = true;
  #plan: WantedJobs['plan'];
  /** The session in which the queue is declared and watched. */
  #session: WorkerSession | undefined;
  #cancelTimer: (() => void) | undefined;
  #cancelSecondCall: (() => void) | undefined;

  constructor(host: JobsHost, settings: WorkSettings, onDue: () => void) {
    this.#host = host;
    this.settings = settings;
    this.#onDue = onDue;
    this.registered = new Promise((resolve) => (this.#onRegistered = resolve));
  }

  /** Makes the next command ask for jobs. */
  markDue(): void {
    this.#isDue = true;
  }

  readonly #wake = (): void => {
    this.#isDue = true;
    this.#onDue();
  };

  /** Returns the request for the next command, if there is a reason to ask. */
  request(session: WorkerSession): WantedJobs | undefined {
    const { name: queue, concurrency, policy } = this.settings;
    const count = concurrency - this.running;
    // A schedule also asks while it is busy, because its dates fire then.
    if (!this.#isDue || (count === 0 && policy.rule === undefined)) return undefined;
    const declared = this.#session === session ? undefined : policy;
    return { queue, count, policy: declared, plan: this.#plan };
  }

  /** Call it when the request is sent. */
  asked(): void {
    this.#isDue = false;
    this.cancelTimers();
  }

  /** Prepares the next request. Throws if the queue was denied, or its rule has no date here. */
  received(claims: JobClaims, session: WorkerSession, revision: number): void {
    const { error, dateRequest, nextInMs } = claims;
    this.#onRegistered();
    this.#plan = undefined;
    this.#wakeIn(RETRY_MS);
    if (error !== undefined) throw new Error(shownRejection(error.message));
    if (this.#session !== session) void this.#watch(session, revision + 1);
    if (dateRequest !== undefined) {
      const { serial, cron, timeZone, after } = dateRequest;
      this.#plan = [serial, nextRun(cron, timeZone, after)];
    }
    this.#wakeIn(this.#plan === undefined ? nextInMs : 0);
  }

  cancelTimers(): void {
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
    this.#session = session;
    const { id, signal } = session;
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
    if (signal.aborted) return;
    this.#session = undefined;
    this.#cancelSecondCall ??= environment.setTimer(SECOND_CALL_MS, this.#wake);
  }
}
