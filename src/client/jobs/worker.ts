/**
 * Runs the jobs of one client. It sends one command at a time, which reports the runs that have
 * ended and claims new ones. Its runs belong to its session, and are aborted when that may be lost.
 */
import { backoffMs, HoldfastError, invalid, messageOf, STOP_STEP_MS } from '../../base/index.ts';
import { JOB_LIMITS, type ClaimedJob, type EndedRun } from '../../registry/schema/index.ts';
import type { JobClaims, SyncJobsCommand } from '../../registry/schema/index.ts';
import { RepeatedWarnings } from '../time/repeated-warnings.ts';
import { pause, settledWithin, sharedController } from '../time/waiting.ts';
import { decodeResult, encodeRequest, explainLevel } from './host.ts';
import type { JobsHost, WorkerSession } from './host.ts';
import { type WorkSettings } from './options.ts';
import { Run, type RunOwner } from './run.ts';
import { WorkedQueue } from './worked-queue.ts';
import { FIRST_STATE, nextCommand, nextState, type WorkerEvent } from './worker-phase.ts';

const RETRY = { firstMs: 50, maxMs: 2_000 };
/** The pause between two claims during the hold after a recovery. */
const HOLD_POLL_MS = 1_000;
/** How long a stopping worker without results waits for the cluster, twice. */
const CLOSE_MS = STOP_STEP_MS.closeSession;

/** Errors that only a new client can overcome. The worker gives up once they have lasted. */
const FINAL: ReadonlySet<string> = new Set(['wrong-cluster', 'not-logged-in']);
const GIVE_UP_MS = 60_000;

export class JobWorker {
  /** Whether handlers wait for `resume`. */
  isPaused: boolean;
  readonly #stop = Promise.withResolvers<void>();
  readonly stopped: Promise<void> = this.#stop.promise;
  readonly #host: JobsHost;
  readonly #queues = new Map<string, WorkedQueue>();
  readonly #runs = new Set<Run>();
  /** By job, the last run whose handler has not ended. The run itself may have. */
  readonly #handling = new Map<string, Run>();
  /** The results that the cluster has not recorded yet. */
  readonly #ended: EndedRun[] = [];
  readonly #warnings: RepeatedWarnings;
  /** The names that have lost their handler, each with a callback for when the cluster knows. */
  readonly #leaving = new Map<string, (() => void)[]>();
  readonly #closed = sharedController();
  #session: WorkerSession | undefined;
  #since = Infinity;
  #state = FIRST_STATE;
  #pumping: Promise<void> | undefined;
  #cancelPump: (() => void) | undefined;
  #drained: Promise<void> | undefined;

  constructor(host: JobsHost) {
    this.#host = host;
    this.isPaused = host.process?.isService === true;
    this.#warnings = new RepeatedWarnings(host.environment);
  }

  /** The node in whose process this worker runs; empty for a client. */
  get #node(): string {
    return this.#host.process?.nodeId() ?? '';
  }

  /** The longest time for which `stop` lets a run go on; undefined without any handler. */
  get drainMs(): number | undefined {
    const owners = [...this.#queues.values(), ...Array.from(this.#runs, ({ owner }) => owner)];
    const all = new Set(owners.map(({ settings }) => settings.drainMs));
    return all.size === 0 ? undefined : Math.max(...all);
  }

  get runs(): ReadonlySet<object> {
    return this.#runs;
  }

  get isRunning(): boolean {
    return this.#runs.size > 0;
  }

  get isSending(): boolean {
    return this.#pumping !== undefined;
  }

  get #isStopping(): boolean {
    return this.#state.phase !== 'running';
  }

  #on(event: WorkerEvent): void {
    this.#state = nextState(this.#state, event);
  }

  resume(): void {
    this.isPaused = false;
    if (this.#queues.size > 0) this.#pump();
  }

  /** @param replaces whether the name may have a handler already, whose runs then finish */
  add(settings: WorkSettings, replaces: boolean): WorkedQueue {
    const { name } = settings;
    if (this.#isStopping)
      throw new HoldfastError(
        'stopped',
        `${name}: this process has stopped running jobs: register handlers before the stop`,
      );
    const known = this.#queues.get(name);
    if (known !== undefined && !replaces)
      throw invalid(`${name} already has a handler in this process: register only one`);
    known?.redeclare(settings);
    const queue = known ?? new WorkedQueue(this.#host, settings, this.#pump);
    this.#queues.set(name, queue);
    this.#hasLeft(name);
    this.#pump();
    return queue;
  }

  /** Stops one queue as `stop` does all. */
  async remove(queue: WorkedQueue, drainMs: number | undefined): Promise<void> {
    const { name } = queue.settings;
    if (this.#queues.get(name) === queue) {
      this.#queues.delete(name);
      if (!this.isPaused) this.#leaving.set(name, []);
      queue.close();
    }
    this.abortIn(drainMs, queue.runs);
    await Promise.all(Array.from(queue.runs, ({ ended }) => ended));
    const waiting = this.#leaving.get(name);
    if (waiting === undefined || this.#isStopping) return;
    const { environment, requestTimeoutMs } = this.#host;
    this.#pump();
    const left = new Promise<void>((resolve) => waiting.push(resolve));
    await settledWithin(left, requestTimeoutMs, environment);
  }

  #hasLeft(name: string): void {
    for (const resolve of this.#leaving.get(name) ?? []) resolve();
    this.#leaving.delete(name);
  }

  /** Waits, for a bounded time, until the cluster knows of a queue that has a handler here. */
  registration(name: string): Promise<void> | undefined {
    const { environment, requestTimeoutMs } = this.#host;
    const queue = this.#queues.get(name);
    return queue && settledWithin(queue.registered, requestTimeoutMs, environment);
  }

  /** A later call can shorten the drain. */
  stop(drainMs: number | undefined): Promise<void> {
    if (!this.#isStopping || drainMs !== undefined) this.abortIn(drainMs);
    this.#on({ type: 'stop' });
    this.#stop.resolve((this.#drained ??= this.#drain()));
    if (this.#session !== undefined) this.#pump();
    return this.#drained;
  }

  /** Aborts the present runs for a stop, by default each after the `drain` of its queue. */
  abortIn(delayMs: number | undefined, runs: Iterable<Run> = this.#runs): void {
    for (const run of runs) run.stopIn(delayMs ?? run.owner.settings.drainMs);
  }

  /** See `Run.returnIn`. */
  returnRuns(graceMs: number, exitMs: number): void {
    for (const run of this.#runs) run.returnIn(graceMs, exitMs);
  }

  async #drain(): Promise<void> {
    const { environment, requestTimeoutMs } = this.#host;
    await Promise.all(Array.from(this.#runs, ({ ended }) => ended));
    const waitMs = this.#ended.length > 0 ? requestTimeoutMs : CLOSE_MS;
    if (this.#session !== undefined) {
      await settledWithin(this.#pumping ?? Promise.resolve(), waitMs, environment);
    }
    this.#on({ type: 'close' });
    this.#closed.abort();
    this.#cancelPump?.();
    this.#warnings.close();
    for (const queue of this.#queues.values()) queue.close();
    if (this.#ended.some(([, , outcome]) => outcome === 'done')) {
      const text = 'this process stops before the cluster has confirmed that some jobs are done';
      environment.warn?.(`${text}, so they may run again: handlers must be idempotent`);
    }
    await this.#session?.close({ timeout: CLOSE_MS }).catch(() => undefined);
  }

  readonly #pump = (): void => {
    this.#cancelPump?.();
    this.#cancelPump = undefined;
    if (!this.isPaused) this.#pumping ??= this.#sendAll();
  };

  async #sendAll(): Promise<void> {
    const { signal } = this.#closed;
    // Let the declarations of this tick share a command.
    await Promise.resolve();
    const { environment } = this.#host;
    let rejectedAtMs = Infinity;
    for (let failures = 0; !signal.aborted;) {
      const wasHeldBack = this.#state.isHeldBack;
      try {
        const sending = this.#sendNext();
        if (sending === undefined) break;
        await sending;
        [failures, rejectedAtMs] = [0, Infinity];
      } catch (error) {
        for (const queue of this.#queues.values()) queue.markDue();
        if (this.#state.isHeldBack && !wasHeldBack) continue;
        const isFinal = this.#node === '' && FINAL.has((error as HoldfastError).code);
        rejectedAtMs = isFinal ? Math.min(rejectedAtMs, environment.now()) : Infinity;
        if (!this.#isStopping && environment.now() - rejectedAtMs >= GIVE_UP_MS) {
          this.#stop.resolve(Promise.reject(error));
          void this.stop(0);
          break;
        }
        const hasNews = this.#state.isInDoubt || this.#ended.length > 0;
        const isUseless = !hasNews || (error as HoldfastError).code === 'closed';
        if ((this.#isStopping && isUseless) || signal.aborted) break;
        const text = `jobs are paused in this process, which retries: ${messageOf(error)}`;
        if (failures > 0) this.#warnings.warn('wait', text, { error });
        await pause(backoffMs(RETRY, failures++), environment, signal);
      }
    }
    this.#pumping = undefined;
  }

  /** Returns undefined if there is nothing to send. */
  #sendNext(): Promise<void> | undefined {
    const session = this.#session;
    if (session === undefined || session.signal.aborted) {
      return this.#isStopping && this.#ended.length === 0 ? undefined : this.#openSession();
    }
    const label = (this.#node || this.#host.label).slice(0, JOB_LIMITS.textChars);
    const command = nextCommand(this.#state, {
      worker: { label, node: this.#node, since: this.#since },
      ended: this.#ended,
      wants: Array.from(this.#queues.values()).flatMap((queue) => queue.request(session) ?? []),
      leaves: Array.from(this.#leaving.keys()).filter((name) => !this.#hasRunOf(name)),
      tokens: () => Array.from(this.#runs, ({ call }) => call.token),
    });
    return command && this.#sync(session, command);
  }

  #hasRunOf(name: string): boolean {
    return Array.from(this.#runs).some(({ owner }) => owner.settings.name === name);
  }

  async #openSession(): Promise<void> {
    const session = await this.#host.openSession('jobs');
    if (this.#closed.signal.aborted) return await session.close({ timeout: CLOSE_MS });
    this.#session = session;
    this.#since = Math.min(this.#since, session.id);
    this.#on({ type: 'session' });
    for (const queue of this.#queues.values()) queue.markDue();
    session.signal.addEventListener('abort', () => {
      for (const run of this.#runs) run.abort(session.signal.reason);
      this.#pump();
    });
  }

  async #sync(session: WorkerSession, command: SyncJobsCommand): Promise<void> {
    const queues = command.wants.map(({ queue }) => this.#queues.get(queue)!);
    for (const queue of queues) queue.asked();
    const level = this.#host.level();
    const { payload, revision } = await this.#host.machine
      .propose(encodeRequest(command), { session: session.id, signal: session.signal })
      .catch((error: unknown) => {
        this.#on({ type: 'failed', error: error as HoldfastError });
        return explainLevel(this.#host, 'sync', error);
      });
    for (const name of command.leaves ?? []) this.#hasLeft(name);
    this.#ended.splice(0, command.ended.length);
    const retry = this.#state.isHeldBack && { nextInMs: HOLD_POLL_MS };
    this.#on({ type: 'applied', command });
    for (const [i, claims] of (decodeResult(payload) as JobClaims[]).entries()) {
      const queue = queues[i]!;
      const { name } = queue.settings;
      try {
        if (this.#works(queue))
          queue.received(retry ? { ...claims, ...retry } : claims, session, revision, level);
      } catch (error) {
        const text = `the jobs of ${name} cannot run in this process: ${messageOf(error)}`;
        const fields = { queue: name, error };
        this.#warnings.warn(`wait ${name}`, `${text}. The worker retries automatically`, fields);
      }
      for (const claim of claims.runs) {
        if (this.#works(queue) && !session.signal.aborted) this.#start(queue, session, claim);
        else this.#ended.push([claim[0], claim[1], 'returned']);
      }
    }
  }

  #works(queue: WorkedQueue): boolean {
    return !this.#isStopping && this.#queues.get(queue.settings.name) === queue;
  }

  #start(queue: WorkedQueue, { signal }: WorkerSession, claim: ClaimedJob): void {
    const rejections = this.#host.rejections?.();
    const owner: RunOwner = {
      environment: this.#host.environment,
      functions: this.#host.functions,
      settings: queue.settings,
      session: signal,
      warn: this.#warnings.warn,
      report: (end) => {
        const hasFailed = end !== 'overdue' && (end[2] === 'failed' || end[2] === 'dead');
        const wasOverloaded = this.#host.rejections?.() !== rejections;
        if (hasFailed && wasOverloaded && this.#works(queue)) queue.rest();
        this.#report(queue, run, end);
      },
    };
    const run = new Run(owner, claim);
    this.#runs.add(run);
    queue.runs.add(run);
    const [id] = claim;
    const earlier = this.#handling.get(id);
    this.#handling.set(id, run);
    void run.start(earlier).then(() => this.#handling.get(id) === run && this.#handling.delete(id));
  }

  #report(queue: WorkedQueue, run: Run, end: EndedRun | 'overdue'): void {
    queue.markDue();
    if (end === 'overdue') return this.#pump();
    this.#runs.delete(run);
    queue.runs.delete(run);
    this.#ended.push(end);
    // While others run, wait for a moment, so that those that end together share a command.
    if (this.isRunning) this.#cancelPump ??= this.#host.environment.setTimer(0, this.#pump);
    else this.#pump();
  }
}
