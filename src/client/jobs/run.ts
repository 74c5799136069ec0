/** One run of a job in this process: its handler, its signal and its outcome. */
import { inspect } from 'node:util';
import { HoldfastError, messageOf, oneLine, STOP_STEP_MS } from '../../base/index.ts';
import { recognizeInAllCopies, type LogFields } from '../../base/index.ts';
import { JOB_LIMITS, type ClaimedJob, type EndedRun } from '../../registry/schema/index.ts';
import { callGuarded } from '../../system/index.ts';
import type { FailedRun, JobRun } from '../api/jobs.ts';
import type { RunningFunction, RunningFunctions } from '../calls/running-functions.ts';
import { countAttempt } from '../calls/work-metrics.ts';
import type { ClientEnvironment } from '../time/environment.ts';
import { resultText, shownData, withOutput } from './data.ts';
import type { WorkSettings } from './options.ts';
import { nextRunPhase, outcomeOf, type RunEvent, type RunPhase } from './run-phase.ts';
import { RunSignal } from './run-signal.ts';
import { traceRun } from './tracing.ts';

/** How long a run lasts at most if the user has set no timeout. */
const MAX_RUN_MS = 86_400_000;
/** What a dead letter keeps of a stack. */
const STACK = { frames: 10, chars: 2_000 };
const STOPPING = 'the process is stopping: end the handler. The job returns to its queue';

/** Thrown by the handler of a job, it makes the job a dead letter without further attempts. */
export class PermanentError extends Error {
  override readonly name: string = 'PermanentError';
}
recognizeInAllCopies(PermanentError, 'PermanentError');

export interface RunOwner {
  readonly environment: ClientEnvironment;
  readonly functions: RunningFunctions | undefined;
  readonly settings: WorkSettings;
  /** The signal of the session that claimed the job. */
  readonly session: AbortSignal;
  readonly warn: (kind: string, text: string, fields: LogFields) => void;
  /** A run that was abandoned may report a second end: a late success. */
  readonly report: (end: EndedRun | 'overdue') => void;
}

const READ_SIGNAL = Symbol('reads the signal');
/** One getter serves all runs: a getter of its own keeps each run alive until a full collection. */
const SIGNAL: PropertyDescriptor = {
  get(this: { [READ_SIGNAL](): AbortSignal }): AbortSignal {
    return this[READ_SIGNAL]();
  },
  enumerable: true,
  configurable: true,
};

export class Run implements RunningFunction {
  readonly call: JobRun;
  readonly owner: RunOwner;
  readonly #claim: ClaimedJob;
  readonly #startedAtMs: number;
  #phase: RunPhase = 'running';
  /** Why the signal has aborted. */
  #reason: unknown;
  /** Created when the handler first reads `signal`, which many never do. */
  #controller: RunSignal | undefined;
  /** What the handler got, once the schema has accepted it. */
  #given: { readonly data: unknown } | undefined;
  /** The call of the handler, which may be that of an earlier run. */
  #handling: { readonly result: unknown; readonly by: Run } | undefined;
  /** Called at the end of the run: they cancel its timers, and resolve `ended`. */
  readonly #atEnd: (() => void)[] = [];

  constructor(owner: RunOwner, claim: ClaimedJob) {
    const [id, token, attempt, due, , traceparent, key] = claim;
    this.owner = owner;
    this.#claim = claim;
    this.#startedAtMs = owner.environment.now();
    const call = {
      id,
      token,
      attempt,
      due: new Date(due),
      traceparent: traceparent ?? undefined,
      key: key ?? undefined,
    };
    Object.defineProperty(call, READ_SIGNAL, { value: () => this.#signal() });
    this.call = Object.defineProperty(call, 'signal', SIGNAL) as JobRun;
  }

  get description(): string {
    return `the handler of job ${this.call.id}`;
  }

  get fields(): LogFields {
    return { queue: this.owner.settings.name, job: this.call.id };
  }

  get isOverdue(): boolean {
    return this.#phase === 'overdue';
  }

  /** Resolves once the end is reported. Read it before that. */
  get ended(): Promise<void> {
    return new Promise((resolve) => this.#atEnd.push(resolve));
  }

  /** Whether a lost session has ended the run, while its handler goes on without noticing. */
  get isResumable(): boolean {
    return this.#phase === 'abandoned' && this.owner.session.aborted && !this.#hasNoticed;
  }

  get #hasNoticed(): boolean {
    return (this.#handling?.by ?? this).#controller?.isNoticed === true;
  }

  /**
   * Resolves when the handler has ended.
   * @param earlier the last run of this job in this process, whose handler this one may await
   */
  async start(earlier: Run | undefined): Promise<void> {
    const { name, schema, handler, timeoutMs, inContext } = this.owner.settings;
    this.#after(timeoutMs, () => this.#timeOut());
    const handle = (data: unknown): unknown => {
      this.#given = { data };
      return handler(data, this.call);
    };
    const run = (): unknown => withOutput(name, schema, this.#claim[4], handle);
    let [result, hasThrown]: [unknown, boolean] = [undefined, false];
    try {
      if (earlier?.isResumable) [this.#handling, this.#given] = [earlier.#handling, earlier.#given];
      this.#handling ??= {
        by: this,
        result: inContext(() => traceRun({ queue: name, run: this.call }, run)),
      };
      result = await this.#handling.result;
    } catch (error) {
      [result, hasThrown] = [error, true];
    }
    this.#settle(result, hasThrown);
  }

  /** Aborts the signal, and ends the run when its handler does, or a moment later. */
  abort(reason: unknown, event: 'abort' | 'stop' = 'abort'): void {
    if (!this.#on(event)) return;
    this.#after(STOP_STEP_MS.abortedFunction, () => this.#abandon());
    this.#abortSignal(reason);
  }

  stopIn(delayMs: number): void {
    this.#after(delayMs, () => {
      const before = this.#phase;
      this.abort(new HoldfastError('stopped', STOPPING), 'stop');
      if (delayMs === 0 || this.#phase === before) return;
      const fact = `${this.description} has outlasted the drain, and may run again`;
      this.owner.environment.warn?.(`${fact}. End it sooner, or raise \`drain\``, this.fields);
    });
  }

  /**
   * Aborts the run, and returns its job after `graceMs` at the latest.
   * @param exitMs the time in which this process exits, and before which the job must not run again
   */
  returnIn(graceMs: number, exitMs: number): void {
    this.abort(new HoldfastError('stopped', STOPPING), 'stop');
    this.#after(graceMs, () => this.#abandon(exitMs));
  }

  /** Returns whether the event has changed the phase. */
  #on(event: RunEvent): boolean {
    const before = this.#phase;
    this.#phase = nextRunPhase(before, event);
    return this.#phase !== before;
  }

  #after(delayMs: number, callback: () => void): void {
    this.#atEnd.push(this.owner.environment.setTimer(delayMs, callback));
  }

  #warn(kind: string, text: string, fields?: LogFields): void {
    this.owner.warn(`${this.owner.settings.name} ${kind}`, text, { ...this.fields, ...fields });
  }

  #timeOut(): void {
    const { settings, report } = this.owner;
    const { timeoutMs, hasOwnTimeout } = settings;
    const text = `the job did not end within its timeout of ${timeoutMs} ms`;
    const error = new HoldfastError('timeout', text);
    if (hasOwnTimeout) return this.abort(error);
    if (!this.#on('overrun')) return;
    this.#after(MAX_RUN_MS - timeoutMs, () => this.abort(error));
    this.#after(STOP_STEP_MS.abortedFunction, () => {
      if (!this.isOverdue) return;
      const fact = `job ${this.call.id} still runs after ${timeoutMs / 60_000} minutes`;
      const effect =
        'Its signal has aborted, and it is not repeated while it runs, for up to a day';
      this.#warn('overdue', `${fact}. ${effect}. Set \`timeout\` to the time that it may take`);
      report('overdue');
    });
    this.#abortSignal(error);
  }

  #abortSignal(reason: unknown): void {
    this.#reason ??= reason;
    this.owner.settings.inContext(() => this.#controller?.abort(this.#reason));
  }

  #signal(): AbortSignal {
    if (this.#controller !== undefined) return this.#controller.signal;
    // Reading the session's signal checks its deadline, even before timers have run after a pause.
    const { session } = this.owner;
    this.#controller = new RunSignal(() => session.aborted && this.abort(session.reason));
    if (this.#reason !== undefined) this.#controller.abort(this.#reason);
    return this.#controller.signal;
  }

  /** @param result what the handler has returned or thrown */
  #settle(result: unknown, hasThrown: boolean): void {
    const { by } = this.#handling ?? { by: this };
    // The signal of an earlier run has aborted long ago.
    const isCut = by !== this && this.#hasNoticed && !hasThrown;
    const outcome = outcomeOf(this.#phase, hasThrown || isCut, this.#hasNoticed);
    const cause = isCut ? by.#reason : result;
    const error = this.isOverdue && !this.#hasNoticed ? cause : (this.#reason ?? cause);
    if (this.#phase === 'abandoned') this.owner.functions?.delete(this);
    this.#on('settle');
    if (outcome === 'done') this.#end(this.#done(result));
    else if (outcome === 'failed') this.#fail(error, 0);
    else if (outcome === 'returned') this.#end([this.call.id, this.call.token, 'returned', 0]);
  }

  /** The handler may run until its process has ended, so only a timeout repeats it soon. */
  #abandon(lostDelayMs = this.owner.settings.policy.lostDelayMs): void {
    const { session, functions } = this.owner;
    const isStop = this.#phase === 'stopping';
    this.#on('abandon');
    // After a stop or a timeout, the handler has had its time.
    if (!isStop && session.aborted) functions?.add(this);
    if (isStop) this.#end([this.call.id, this.call.token, 'returned', lostDelayMs]);
    else this.#fail(this.#reason, session.aborted ? lostDelayMs : 0);
  }

  /** `onError` and `retryDelay` run in the context of the declaration. */
  #fail(error: unknown, minDelayMs: number): void {
    this.#end(this.owner.settings.inContext(() => this.#failed(error, minDelayMs)));
  }

  #end(end: EndedRun): void {
    for (const callback of this.#atEnd.splice(0)) callback();
    const { environment, settings, report } = this.owner;
    const [, , outcome] = end;
    const durationMs = environment.now() - this.#startedAtMs;
    if (outcome !== 'returned') countAttempt(settings.name, durationMs, outcome !== 'done');
    report(end);
  }

  #done(result: unknown): EndedRun {
    const { settings } = this.owner;
    const { id, token } = this.call;
    if (settings.policy.keepDoneMs === undefined) return [id, token, 'done'];
    try {
      return [id, token, 'done', 0, '', resultText(result)];
    } catch (cause) {
      // The work is done, so a failure would only repeat it.
      const error = errorText(`its result was not kept: ${messageOf(cause)}`);
      this.#warn('result', `job ${id} is done, but ${error}`);
      return [id, token, 'done', 0, error, ''];
    }
  }

  #failed(error: unknown, minDelayMs: number): EndedRun {
    const { environment, functions, settings } = this.owner;
    const { id, token, attempt } = this.call;
    const text = errorText(reasonOf(error));
    // The first failure has no time yet, and begins the period of `retryFor`.
    const failingMs = (this.#claim[7] ?? -Infinity) + environment.now() - this.#startedAtMs;
    const isUsedUp = attempt >= settings.policy.attempts || failingMs >= settings.retryForMs;
    const isLast = error instanceof PermanentError || isUsedUp;
    const { onError } = settings;
    if (onError !== undefined) {
      const running = { description: '`onError` of a job', fields: this.fields };
      const report = (): unknown => onError(error, this.#failedRun(isLast));
      if (functions === undefined) callGuarded(running.description, report);
      else functions.callUnawaited(running, report);
    } else {
      const next = isLast ? 'will not be retried' : 'will be retried';
      const more = isLast ? ` (see \`holdfast jobs show ${id}\`)` : '';
      const fact = `job ${id} failed in attempt ${attempt}, and ${next}${more}`;
      this.#warn(next, `${fact}: ${text}`, { error });
    }
    if (!isLast) {
      const delayMs = settings.retryDelayMs(attempt, error, environment.random());
      return [id, token, 'failed', Math.max(delayMs, minDelayMs), text];
    }
    const stack = error === this.#reason ? undefined : stackOf(error);
    return stack ? [id, token, 'dead', 0, text, stack] : [id, token, 'dead', 0, text];
  }

  /** Its `signal` is another one, since a look at the run's would count as the handler's. */
  #failedRun(isLast: boolean): FailedRun {
    const { id, token, attempt, due, traceparent, key } = this.call;
    const reason = this.#reason;
    const signal = reason === undefined ? new AbortController().signal : AbortSignal.abort(reason);
    const { data } = this.#given ?? { data: shownData(this.#claim[4]) };
    return { id, token, attempt, due, traceparent, key, signal, data, isLast };
  }
}

function errorText(reason: string): string {
  return oneLine(reason, JOB_LIMITS.textChars).slice(0, JOB_LIMITS.textChars);
}

/** Returns the first line of an error's stack, and its first frames. */
function stackOf(error: unknown): string | undefined {
  const stack = callGuarded("reading a job's error", () => (error as Error | undefined)?.stack);
  if (typeof stack !== 'string') return undefined;
  const [heading = '', ...lines] = stack.split('\n');
  const frames = lines.filter((line) => /^\s+at /.test(line)).slice(0, STACK.frames);
  return [heading.slice(0, JOB_LIMITS.textChars), ...frames].join('\n').slice(0, STACK.chars);
}

/** Many errors have their reason elsewhere, such as those of `fetch` and of a failed connect. */
function reasonOf(error: unknown): string {
  const describe = (): string => {
    if (typeof error !== 'object' || error === null) return messageOf(error);
    const { message, cause, errors } = error as Partial<AggregateError>;
    const parts = [message, cause ?? errors?.[0]].filter(Boolean);
    return parts.length === 0 ? inspect(error, { depth: 1 }) : parts.map(messageOf).join(': ');
  };
  return callGuarded("reading the message of a job's error", describe) ?? messageOf(error);
}
