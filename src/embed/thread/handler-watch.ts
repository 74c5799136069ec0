/** Transfers leadership when the thread that does the leader's work stops responding. */
import type { NodeControls } from '../backends/backend.ts';
import type { ThreadClock } from './environment.ts';

const CHECK_INTERVAL_MS = 500;
/**
 * Leadership is transferred once a ping has been pending this long. A shorter stall only delays
 * effects, which costs less than a change of leader.
 */
const SILENT_MS = 5_000;
/**
 * The minimum interval between transfers. Identical replicas often stall together, and leadership
 * must not flap between them.
 */
const AGAIN_MS = 10_000;

export class HandlerWatch {
  readonly #clock: ThreadClock;
  readonly #node: NodeControls;
  readonly #ping: () => Promise<unknown>;
  readonly #work: () => string | undefined;
  /** When the pending ping was sent. */
  #pingedAtMs: number | undefined;
  #transferredAtMs = -Infinity;

  /** @param work names what the program does as the leader, if anything */
  constructor(
    clock: ThreadClock,
    node: NodeControls,
    ping: () => Promise<unknown>,
    work: () => string | undefined,
  ) {
    this.#clock = clock;
    this.#work = work;
    this.#node = node;
    this.#ping = ping;
  }

  /** Pings the program's thread until `running` has settled. */
  async during(running: Promise<void>): Promise<void> {
    const { timers } = this.#clock;
    const check = (): void => {
      cancel = timers.setTimer(CHECK_INTERVAL_MS, check);
      this.#check(this.#clock.sharedNow());
    };
    let cancel = timers.setTimer(CHECK_INTERVAL_MS, check);
    await running.finally(() => cancel());
  }

  #check(nowMs: number): void {
    if (this.#pingedAtMs === undefined) {
      this.#pingedAtMs = nowMs;
      const responded = (): void => (this.#pingedAtMs = undefined);
      this.#ping().then(responded, responded);
      return;
    }
    if (nowMs - this.#pingedAtMs < SILENT_MS || nowMs - this.#transferredAtMs < AGAIN_MS) return;
    const { role, membership } = this.#node.status();
    const work = this.#work();
    if (work === undefined || role !== 'leader' || membership?.voters.length === 1) return;
    this.#transferredAtMs = nowMs;
    const what = `the event loop of the program has been blocked for ${SILENT_MS} ms`;
    const next = 'transferring leadership. Split long synchronous work, or move it to a worker';
    this.#node.log.write('warn', `${what}, so it cannot run ${work}: ${next}`);
    // A failed transfer is retried after `AGAIN_MS`.
    this.#node.transfer(undefined, {}).catch(() => undefined);
  }
}
