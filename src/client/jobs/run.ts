/** One run of a job in this process: its handler, its signal and its outcome. */
import { inspect } from 'node:util';
import { HoldfastError, messageOf, oneLine, STOP_STEP_MS } from '../../base/index.ts';
import { JOB_LIMITS, type ClaimedJob, type EndedRun } from '../../registry/schema/index.ts';
import { callGuarded, checkOnRead } from '../../system/index.ts';
import type { JobRun } from '../api/jobs.ts';
import type { ClientEnvironment } from '../time/environment.ts';
import { sharedController } from '../time/waiting.ts';
import type { WorkSettings } from './options.ts';
import { traceRun } from './tracing.ts';

/** Thrown by the handler of a job, it makes the job a dead letter without further attempts. */
export class PermanentError extends Error {
  override readonly name: string = 'PermanentError';
}

export interface RunOwner {
  readonly environment: ClientEnvironment;
  readonly settings: WorkSettings;
  /** The signal of the session that claimed the job. */
  readonly session: AbortSignal;
  readonly warn: (kind: string, text: string) => void;
  readonly ended: (run: Run, end: EndedRun) => void;
}

export class Run {
  readonly call: JobRun;
  readonly owner: RunOwner;
  /** Created when the handler first reads `signal`, which many never do. */
  #controller: AbortController | undefined;
  #aborted: { readonly reason: unknown; readonly isStop: boolean } | undefined;
  #cancelTimer: (() => void) | undefined;
  #hasEnded = false;

  constructor(owner: RunOwner, [id, token, attempt, due, , traceparent]: ClaimedJob) {
    this.owner = owner;
    const signal = (): AbortSignal => this.#signal();
    this.call = {
      id,
      token,
      attempt,
      due: new Date(due),
      traceparent: traceparent ?? undefined,
      get signal(): AbortSignal {
        return signal();
      },
    };
  }

  async start(data: string): Promise<void> {
    const { environment, settings } = this.owner;
    const { name, handler, timeoutMs, inContext } = settings;
    this.#cancelTimer = environment.setTimer(timeoutMs, () => {
      const text = `the job did not end within its timeout of ${timeoutMs} ms`;
      this.abort(new HoldfastError('timeout', text));
    });
    try {
      await inContext(() =>
        traceRun({ queue: name, run: this.call }, () => handler(data, this.call)),
      );
      this.#end(undefined);
    } catch (error) {
      this.#end({ error });
    }
  }

  /** Aborts the signal. A run that is aborted by a stop does not count as an attempt. */
  abort(reason: unknown, isStop = false): void {
    if (this.#aborted !== undefined || this.#hasEnded) return;
    this.#aborted = { reason, isStop };
    this.#cancelTimer?.();
    const end = (): void => this.#end(undefined, true);
    this.#cancelTimer = this.owner.environment.setTimer(STOP_STEP_MS.abortedJob, end);
    this.owner.settings.inContext(() => this.#controller?.abort(reason));
  }

  #signal(): AbortSignal {
    if (this.#controller !== undefined) return this.#controller.signal;
    this.#controller = sharedController();
    if (this.#aborted !== undefined) this.#controller.abort(this.#aborted.reason);
    // Reading the session's signal checks its deadline, even before timers have run after a pause.
    const { session } = this.owner;
    return checkOnRead(
      this.#controller.signal,
      () => session.aborted && this.abort(session.reason),
    );
  }

  #end(failure: { readonly error: unknown } | undefined, isStillRunning = false): void {
    if (this.#hasEnded) return;
    this.#hasEnded = true;
    this.#cancelTimer?.();
    const { settings, ended } = this.owner;
    const { id, token } = this.call;
    const aborted = this.#aborted;
    // A handler that ignores its signal runs until its process has ended, which takes a while.
    if (aborted?.isStop) {
      ended(this, [id, token, 'returned', isStillRunning ? settings.policy.lostDelayMs : 0]);
    } else if (aborted === undefined && failure === undefined) ended(this, [id, token, 'done']);
    else
      ended(
        this,
        settings.inContext(() => this.#failed(aborted?.reason ?? failure?.error)),
      );
  }

  #failed(error: unknown): EndedRun {
    const { environment, settings, warn } = this.owner;
    const { id, token, attempt } = this.call;
    const text = oneLine(reasonOf(error), JOB_LIMITS.textChars).slice(0, JOB_LIMITS.textChars);
    const isLast = error instanceof PermanentError || attempt >= settings.policy.attempts;
    const { onError } = settings;
    if (onError !== undefined) callGuarded('`onError` of a job', () => onError(error, this.call));
    else {
      const next = isLast ? 'will not be retried (see `holdfast jobs`)' : 'will be retried';
      warn(
        `${settings.name} ${next}`,
        `job ${id} failed in attempt ${attempt}, and ${next}: ${text}`,
      );
    }
    if (isLast) return [id, token, 'dead', 0, text];
    return [id, token, 'failed', settings.retryDelayMs(attempt, environment.random()), text];
  }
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
