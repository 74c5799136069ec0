/** `Election.lead`: a candidate that campaigns again after every loss. */
import { HoldfastError, jitteredBackoffMs, messageOf, type Backoff } from '../../base/index.ts';
import { checkOnRead, onAbort } from '../../system/index.ts';
import type { Value } from '../api/common.ts';
import type { Election, Leadership, LeadFunction, LeadOptions } from '../api/elections.ts';
import type { RegistryCalls } from '../calls/registry-calls.ts';
import { isTemporary, retryWithBackoff } from '../calls/retry-with-backoff.ts';
import type { RunningFunction } from '../calls/running-functions.ts';
import { pause, sharedController } from '../time/waiting.ts';
import { knownOptions } from '../values/option-names.ts';
import { encodeValue } from '../values/records.ts';

/** The pause between two leaderships, so that a function that fails at once loads no cluster. */
const PAUSE_MS = 250;
/** The pause after an error that `onError` has received. */
const BACKOFF: Backoff = { firstMs: 1_000, maxMs: 30_000 };
/** After so long without an error, the backoff begins anew. */
const RECOVERED_MS = 2 * BACKOFF.maxMs;
/** A function that outlasts its leadership by this time is named in the log. */
const OVERDUE_MS = 10_000;
/** Errors that report the loss of a session or a lock, or a full cluster. */
const SETBACKS: ReadonlySet<string> = new Set([
  'session-expired',
  'not-held',
  'locked',
  'state-full',
]);

/** One call of `lead`. */
interface Candidate {
  readonly campaign: () => Promise<Leadership>;
  readonly body: LeadFunction;
  readonly onError: LeadOptions['onError'];
  /** Aborts when the candidate is stopped. */
  readonly signal: AbortSignal;
}

/** The calls of `lead` in one client. */
export class Candidates {
  readonly #calls: RegistryCalls;
  /** In a service: aborts at its `start`, and the latest candidate of each election. */
  readonly #service: { started: AbortController; latest: Map<string, AbortController> } | undefined;

  /** @param isService see `ClientProcess` */
  constructor(calls: RegistryCalls, isService: boolean) {
    this.#calls = calls;
    this.#service = isService ? { started: sharedController(), latest: new Map() } : undefined;
  }

  resume(): void {
    this.#service?.started.abort();
  }

  /** Whether a service has any candidate. */
  get areDeclared(): boolean {
    return Boolean(this.#service?.latest.size);
  }

  async lead(
    { election, key }: { readonly election: Election; readonly key: string },
    value: Value | object,
    body: LeadFunction,
    options: LeadOptions,
  ): Promise<void> {
    if (typeof body !== 'function') {
      const example = "lead('10.0.0.7:8080', async ({ signal }) => { ... })";
      throw new HoldfastError('invalid-argument', `lead needs a function second: ${example}`);
    }
    knownOptions('lead', options);
    if ('session' in options && options.session !== undefined) {
      const text = 'lead opens a new session after each loss: omit the option `session`';
      throw new HoldfastError('invalid-argument', text);
    }
    const { onError, ...terms } = options;
    if (onError !== undefined && typeof onError !== 'function') {
      throw new HoldfastError('invalid-argument', 'lead: onError must be a function');
    }
    const { stopping } = this.#calls.functions;
    stopping.throwIfAborted();
    const proclaimed = encodeValue(value);
    const { started, latest } = this.#service ?? {};
    const replaced = new AbortController();
    latest?.get(key)?.abort();
    latest?.set(key, replaced);
    using stop = firstOf([stopping, options.signal, replaced.signal]);
    const { signal } = stop;
    onAbort(signal, () => latest?.delete(key));
    if (started !== undefined) {
      using due = firstOf([started.signal, signal]);
      await aborted(due.signal);
    }
    const campaign = (): Promise<Leadership> => election.campaign(proclaimed, { ...terms, signal });
    await this.#stand({ campaign, body, onError, signal });
  }

  /** Serves one term after the other, until the candidate is stopped. */
  async #stand(candidate: Candidate): Promise<void> {
    const { environment, functions } = this.#calls;
    const { onError, signal } = candidate;
    let failures = 0;
    let failedAtMs = -Infinity;
    while (!signal.aborted) {
      const report = { description: '`onError` of `lead`', fields: {} };
      try {
        await this.#serve(candidate, report);
      } catch (error) {
        if (onError === undefined) throw error;
        functions.callUnawaited(report, () => onError(error));
        if (environment.now() - failedAtMs > RECOVERED_MS) failures = 0;
        failedAtMs = environment.now();
        const delayMs = jitteredBackoffMs(BACKOFF, failures++, environment.random());
        await pause(delayMs, environment, signal);
      }
    }
  }

  /**
   * Campaigns, leads for one term, and resigns.
   * @param report the call of `onError`, for which a shutdown waits from the error on
   */
  async #serve(candidate: Candidate, report: RunningFunction): Promise<void> {
    const { environment } = this.#calls;
    const { campaign, signal } = candidate;
    const elected = retryWithBackoff(campaign, environment, signal, mayPass);
    await using leadership = await elected.catch((error: unknown) => {
      if (signal.aborted) return undefined;
      throw error;
    });
    if (leadership !== undefined) await this.#run(leadership, candidate, report);
    await pause(PAUSE_MS, environment, signal);
  }

  /** Resolves once the leadership is lost or stopped, and its function has ended. */
  async #run(
    leadership: Leadership,
    { body, onError, signal: stop }: Candidate,
    report: RunningFunction,
  ): Promise<void> {
    const { environment, functions } = this.#calls;
    using term = firstOf([leadership.signal, stop]);
    const { signal } = term;
    const { name, session, token } = leadership;
    if (signal.aborted) return;
    const fields = { lock: name };
    const running = { description: `the function that led '${name}'`, fields, session };
    functions.add(running);
    const endWatch = this.#watchOverdue(running, signal, stop);
    try {
      await body({ name, session, token, signal, proclaim: leadership.proclaim.bind(leadership) });
      await aborted(signal);
    } catch (error) {
      if (signal.aborted && isEcho(error, signal)) return;
      // A call of the function may notice an outage or a loss before the signal does.
      const isSetback = signal.aborted || mayPass(error);
      if (onError !== undefined) functions.add(report);
      if (onError !== undefined || !isSetback) throw error;
      const text = `${running.description} has failed: ${messageOf(error)}`;
      environment.warn?.(text, { ...fields, error });
    } finally {
      endWatch();
      functions.delete(running);
    }
  }

  /** Names a function that keeps its candidate from campaigning again. Returns the watch's end. */
  #watchOverdue(running: RunningFunction, term: AbortSignal, stop: AbortSignal): () => void {
    const { environment } = this.#calls;
    if (environment.warn === undefined) return () => undefined;
    const fact = `${running.description} still runs ${OVERDUE_MS / 1_000} s after its leadership`;
    const text = `${fact}, so this process does not campaign. End it when its signal aborts`;
    const warn = (): void => environment.warn?.(text, running.fields);
    let cancel: (() => void) | undefined;
    const releases = [
      onAbort(term, () => stop.aborted || (cancel = environment.setTimer(OVERDUE_MS, warn))),
      onAbort(stop, () => cancel?.()),
    ];
    return () => {
      for (const release of releases) release();
      cancel?.();
    };
  }
}

function aborted(signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => (signal.aborted ? resolve() : onAbort(signal, resolve)));
}

function mayPass(error: unknown): boolean {
  return isTemporary(error) || (error instanceof HoldfastError && SETBACKS.has(error.code));
}

/** Whether a function's error only repeats that its leadership has ended. */
function isEcho(error: unknown, { reason }: AbortSignal): boolean {
  if (error === reason || error instanceof HoldfastError) return true;
  return Object(error).name === 'AbortError';
}

/**
 * A signal that aborts with the first of `sources`, or when it is disposed. Unlike that of
 * `AbortSignal.any`, it checks a session's deadline when it is read.
 */
function firstOf(
  sources: readonly (AbortSignal | undefined)[],
): Disposable & { signal: AbortSignal } {
  const controller = sharedController();
  const check = (): void => {
    const first = sources.find((source) => source?.aborted);
    if (first !== undefined) controller.abort(first.reason);
  };
  const releases = sources.map((source) => onAbort(source, check));
  return {
    signal: checkOnRead(controller.signal, check),
    [Symbol.dispose]: () => {
      for (const release of releases) release();
      controller.abort();
    },
  };
}
