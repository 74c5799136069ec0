import type { Environment } from '../../node/index.ts';

type LogEnvironment = Pick<Environment, 'log' | 'setTimer'>;

/** The maximum number of lines of one kind per second. */
const MAX_LINES = 5;
const SECOND_MS = 1_000;

/** Rate-limits the log lines of one kind, and logs how many were suppressed each second. */
export class LogRateLimit {
  readonly #environment: LogEnvironment;
  readonly #kind: string;
  /** Lines in the current second. */
  #lines = 0;
  #cancelTimer: (() => void) | undefined = undefined;

  /** @param kind names the lines in the plural, such as `slow requests` */
  constructor(environment: LogEnvironment, kind: string) {
    this.#environment = environment;
    this.#kind = kind;
  }

  /** Whether one more line may be logged now. */
  take(): boolean {
    this.#cancelTimer ??= this.#environment.setTimer(SECOND_MS, () => this.#secondIsOver());
    this.#lines += 1;
    return this.#lines <= MAX_LINES;
  }

  /** Cancels the timer, and logs how many lines were suppressed in the current second. */
  close(): void {
    this.#cancelTimer?.();
    this.#secondIsOver();
  }

  #secondIsOver(): void {
    this.#cancelTimer = undefined;
    const leftOut = this.#lines - MAX_LINES;
    if (leftOut > 0) {
      this.#environment.log('warn', `${leftOut} more ${this.#kind} in the same second`, true);
    }
    this.#lines = 0;
  }
}
