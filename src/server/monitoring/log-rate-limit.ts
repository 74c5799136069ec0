import type { Environment } from '../../node/index.ts';

type LogEnvironment = Pick<Environment, 'log' | 'setTimer'>;

/** Lines of one kind that are logged in one second. */
const MAX_LINES = 5;
const SECOND_MS = 1_000;

/** Lets a few lines of one kind into the log each second, and logs how many others there were. */
export class LogRateLimit {
  readonly #environment: LogEnvironment;
  readonly #kind: string;
  /** Lines in the present second. */
  #lines = 0;
  #cancelTimer: (() => void) | undefined = undefined;

  /** `kind` in the plural, such as `slow requests`. */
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

  /** No timer is left afterwards. */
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
