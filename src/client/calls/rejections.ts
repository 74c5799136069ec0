/** Fails the calls that a window has no capacity for. That must cost far less than serving them. */
import { HoldfastError, type ErrorCode } from '../../base/index.ts';
import { shared } from './caller-trace.ts';
import type { ClientEnvironment } from '../time/environment.ts';
import { rejectedCalls } from './work-metrics.ts';

/** Without a delay, a caller that retries at once would never let the event loop go on. */
const DELAY_MS = 50;

export function overloadError(code: ErrorCode, what: string): HoldfastError {
  const text =
    `the ${what} was not sent, since it could not finish in its time: the cluster is overloaded ` +
    'or unavailable. It is safe to retry. Make fewer calls at once, or raise `timeout`';
  return new HoldfastError(code, text);
}

const OUTAGES: ReadonlySet<ErrorCode> = new Set(['no-quorum', 'no-leader', 'connection-lost']);

/** In an outage the windows fill too. Their rejections then have the code of the sent calls. */
export class Outage {
  /** Grows for as long as any window of the client rejects calls. */
  rejections = 0;
  #code: ErrorCode | undefined = undefined;

  /** Call it when a call that needs a leader has succeeded. */
  end(): void {
    this.#code = undefined;
  }

  note(error: unknown): void {
    if (error instanceof HoldfastError && OUTAGES.has(error.code)) this.#code = error.code;
  }

  /** Like `overloadError`, except in an outage. */
  rejection(code: ErrorCode, what: string): HoldfastError {
    this.rejections++;
    if (this.#code === undefined) return overloadError(code, what);
    const text = `the ${what} was not sent, since the cluster is unavailable or overloaded`;
    return new HoldfastError(this.#code, `${text}. It is safe to retry. See \`holdfast status\``);
  }
}

export class Rejections {
  readonly #environment: ClientEnvironment;
  readonly #create: () => HoldfastError;
  /** Calls that fail together share an error, since its stack costs more than a put. */
  #last: { readonly error: HoldfastError; readonly untilMs: number } | undefined = undefined;
  #delayed: ((error: HoldfastError) => void)[] = [];

  constructor(environment: ClientEnvironment, create: () => HoldfastError) {
    this.#environment = environment;
    this.#create = create;
  }

  /** Returns the error for a call that has waited. */
  error(count = 1): HoldfastError {
    const nowMs = this.#environment.now();
    rejectedCalls.add(count);
    if (this.#last === undefined || nowMs >= this.#last.untilMs) {
      this.#last = { error: shared(this.#create()), untilMs: nowMs + DELAY_MS };
    }
    return this.#last.error;
  }

  /** Rejects a new call. */
  later(): Promise<never> {
    if (this.#delayed.length === 0) this.#environment.setTimer(DELAY_MS, () => this.#flush());
    return new Promise((_, reject) => this.#delayed.push(reject));
  }

  #flush(): void {
    const delayed = this.#delayed;
    this.#delayed = [];
    const error = this.error(delayed.length);
    for (const reject of delayed) reject(error);
  }
}
