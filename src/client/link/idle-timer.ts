/** Detects that a node has stopped sending on a connection. */
import type { ClientEnvironment } from '../time/environment.ts';

/** Number of times that the connection is checked per `silenceMs`. */
const CHECKS = 4;

export interface IdleTimerHooks {
  /** Whether any request is pending. The timer stops when none is. */
  isWaiting(): boolean;
  /** Sends a request that a live node responds to at once. */
  ping(): void;
  /** Called at each check while the ping has no response. */
  silent(): void;
  /** Called when bytes have arrived for `silenceMs` without completing a response. */
  slow(): void;
  /** Called when nothing has arrived for `deadMs`: the connection counts as dead. */
  dead(): void;
}

/**
 * Detects an unresponsive node while requests are pending. With the default `silenceMs` of 1 s, the
 * node is pinged after 250 ms without data, counts as silent after 500 ms, and as dead after 2 s.
 */
export class IdleTimer {
  /** The silence after which the connection counts as dead. */
  deadMs: number;
  readonly #silenceMs: number;
  readonly #environment: ClientEnvironment;
  readonly #events: IdleTimerHooks;
  #cancel: (() => void) | undefined = undefined;
  /** Whether any bytes have arrived since the last check. */
  #hasReceived = false;
  #silentChecks = 0;
  /** How many checks in a row have run late. */
  #lateChecks = 0;
  #checksWithoutResponse = 0;

  /** @param silenceMs 0 turns all checks off */
  constructor(silenceMs: number, environment: ClientEnvironment, events: IdleTimerHooks) {
    this.#silenceMs = silenceMs;
    this.deadMs = 2 * silenceMs;
    this.#environment = environment;
    this.#events = events;
  }

  /** Whether a ping has had no response for a whole check interval. */
  get isSilent(): boolean {
    return this.#silentChecks > 1;
  }

  /** Called when any bytes arrive. */
  noteActivity(): void {
    this.#hasReceived = true;
    this.#silentChecks = 0;
  }

  /** Called when a complete response has arrived. */
  responded(): void {
    this.#checksWithoutResponse = 0;
  }

  /** Starts the periodic checks, unless they are running. Called when a request is sent. */
  start(): void {
    if (this.#cancel === undefined && this.#silenceMs > 0) this.#checkLater();
  }

  stop(): void {
    this.#cancel?.();
  }

  #checkLater(): void {
    const environment = this.#environment;
    const delayMs = this.#silenceMs / CHECKS;
    const dueAtMs = environment.now() + delayMs;
    this.#hasReceived = false;
    this.#cancel = environment.setTimer(delayMs, () => {
      this.#cancel = undefined;
      if (this.#events.isWaiting()) this.#check(environment.now() - dueAtMs);
      else this.#checksWithoutResponse = 0;
    });
  }

  #check(lateMs: number): void {
    const hasReceived = this.#hasReceived;
    this.#checkLater();
    this.#checksWithoutResponse++;
    this.#lateChecks = lateMs > this.#silenceMs / 2 ? this.#lateChecks + 1 : 0;
    if (hasReceived) {
      if (this.#checksWithoutResponse <= CHECKS) return;
      this.#checksWithoutResponse = 0;
      this.#events.slow();
      return;
    }
    // After a stall of this process a response may be waiting unread, since Node.js runs I/O after
    // timers. A process that is late again has read its sockets in between.
    if (this.#lateChecks === 1) return;
    this.#silentChecks++;
    if (this.#silentChecks === 1) this.#events.ping();
    else if (this.#silentChecks * this.#silenceMs < CHECKS * this.deadMs) this.#events.silent();
    else this.#events.dead();
  }
}
