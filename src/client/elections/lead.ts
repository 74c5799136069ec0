/** `Election.lead`: a candidate that campaigns again after every loss. */
import { HoldfastError, messageOf } from '../../base/index.ts';
import { checkOnRead, onAbort } from '../../system/index.ts';
import type { Value } from '../api/common.ts';
import type { Election, Leadership, LeadFunction, LeadOptions } from '../api/elections.ts';
import type { RegistryCalls } from '../calls/registry-calls.ts';
import { isTemporary, retryWithBackoff } from '../calls/retry-with-backoff.ts';
import { registryClosed } from '../link/errors.ts';
import { FUNCTIONS_MS } from '../locks/lock-calls.ts';
import { PendingWork } from '../time/pending-work.ts';
import { pause, sharedController } from '../time/waiting.ts';
import { knownOptions } from '../values/option-names.ts';
import { encodeValue } from '../values/records.ts';

/** The pause between two leaderships, so that a function that fails at once loads no cluster. */
const PAUSE_MS = 250;
/** Errors that report the loss of a session or a lock, or a full cluster. */
const SETBACKS: ReadonlySet<string> = new Set([
  'session-expired',
  'not-held',
  'locked',
  'state-full',
]);

/** The calls of `lead` in one client. */
export class Candidates {
  readonly #calls: RegistryCalls;
  readonly #closing = sharedController();
  readonly #functions = new PendingWork();
  /** The sessions of the running functions. */
  readonly #leading = new Set<number>();
  /** In a service: aborts at its `start`, and the latest candidate of each election. */
  #service: { started: AbortController; latest: Map<string, AbortController> } | undefined;

  constructor(calls: RegistryCalls) {
    this.#calls = calls;
  }

  /**
   * Treats candidates as a service treats jobs: they wait for `resume`, so that a script or a build
   * never leads, and one that a reloaded module declares again replaces the earlier one.
   */
  pause(): void {
    this.#service = { started: sharedController(), latest: new Map() };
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
    this.#closing.signal.throwIfAborted();
    const proclaimed = encodeValue(value);
    const [{ started, latest } = {}, replaced] = [this.#service, new AbortController()];
    latest?.get(key)?.abort();
    latest?.set(key, replaced);
    using stop = firstOf([this.#closing.signal, options.signal, replaced.signal]);
    const { signal } = stop;
    onAbort(signal, () => latest?.delete(key));
    if (started !== undefined) {
      using due = firstOf([started.signal, signal]);
      await aborted(due.signal);
    }
    const campaign = (): Promise<Leadership> =>
      election.campaign(proclaimed, { ...options, signal });
    while (!signal.aborted) {
      await using leadership = await retryWithBackoff(
        campaign,
        this.#calls.environment,
        signal,
        mayPass,
      ).catch((error: unknown) => {
        if (signal.aborted) return undefined;
        throw error;
      });
      if (leadership !== undefined)
        await this.#functions.run(() => this.#run(leadership, body, signal));
      await pause(PAUSE_MS, this.#calls.environment, signal);
    }
  }

  /** Resolves once the leadership is lost or stopped, and its function has ended. */
  async #run(leadership: Leadership, body: LeadFunction, stop: AbortSignal): Promise<void> {
    using term = firstOf([leadership.signal, stop]);
    const { signal } = term;
    const { name, session, token } = leadership;
    if (signal.aborted) return;
    this.#leading.add(session);
    try {
      await body({ name, session, token, signal, proclaim: leadership.proclaim.bind(leadership) });
      await aborted(signal);
    } catch (error) {
      // A call of the function may notice an outage or a loss before the signal does.
      if (!signal.aborted && !mayPass(error)) throw error;
      if (signal.aborted && isEcho(error, signal)) return;
      this.#calls.environment.warn?.(
        `the function that led '${name}' has failed: ${messageOf(error)}`,
      );
    } finally {
      this.#leading.delete(session);
    }
  }

  /**
   * Stops all candidates. Returns a promise if functions are running: it resolves when they have
   * ended, or their time is over. The session of a function that still runs is left to expire.
   */
  stop(): Promise<void> | undefined {
    return this.drain(FUNCTIONS_MS)?.finally(() => {
      for (const session of this.#leading) this.#calls.sessions.leaveToCluster(session);
    });
  }

  /** Stops all candidates, and waits for their functions if any run. Each leads until then. */
  drain(forMs: number): Promise<void> | undefined {
    this.#closing.abort(registryClosed());
    if (this.#functions.isIdle) return undefined;
    return this.#functions.idleWithin(forMs, this.#calls.environment);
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
  return error instanceof Error && error.name === 'AbortError';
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
