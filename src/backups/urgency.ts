import { sleep, type BackupContext } from './context.ts';

/** How often an urgent leader checks for changes. */
const CHECK_MS = 100;

/** Whether a process of the cluster is stopping, so that changes must not wait for a backup. */
export class Urgency {
  readonly #context: BackupContext;
  #untilMs = -Infinity;
  #wake: () => void = () => undefined;

  constructor(context: BackupContext) {
    this.#context = context;
  }

  get isUrgent(): boolean {
    return this.#context.environment.now() < this.#untilMs;
  }

  raise(forMs: number): void {
    if (!this.isUrgent) this.#wake();
    this.#untilMs = Math.max(this.#untilMs, this.#context.environment.now() + forMs);
  }

  /** Sleeps for this long, but hardly at all once it is urgent. */
  pause(forMs: number, signal: AbortSignal): Promise<void> {
    const woken = new Promise<void>((resolve) => (this.#wake = resolve));
    const ms = this.isUrgent ? Math.min(forMs, CHECK_MS) : forMs;
    return Promise.race([woken, sleep(this.#context, ms, signal)]);
  }
}
