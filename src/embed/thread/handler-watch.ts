/** Transfers leadership when the thread that runs the effect handlers stops responding. */
import { machineClock, systemTimers } from '../../system/index.ts';
import type { EmbeddedNode } from '../embedded-node.ts';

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
  readonly #node: EmbeddedNode;
  readonly #ping: () => Promise<void>;
  /** When the pending ping was sent. */
  #pingedAtMs: number | undefined;
  #transferredAtMs = -Infinity;

  constructor(node: EmbeddedNode, ping: () => Promise<void>) {
    this.#node = node;
    this.#ping = ping;
  }

  /**
   * Pings the program's thread until `handling`, the effect handling of one machine, has settled.
   */
  async during(handling: Promise<void>): Promise<void> {
    const check = (): void => {
      cancel = systemTimers.setTimer(CHECK_INTERVAL_MS, check);
      this.#check(machineClock.now());
    };
    let cancel = systemTimers.setTimer(CHECK_INTERVAL_MS, check);
    await handling.finally(() => cancel());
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
    if (role !== 'leader' || membership?.voters.length === 1) return;
    this.#transferredAtMs = nowMs;
    const what = `the event loop of the program has been blocked for ${SILENT_MS} ms`;
    const next = 'transferring leadership. Split long synchronous work, or move it to a worker';
    this.#node.log('warn', `${what}, so it cannot run the state machines' side effects: ${next}`);
    // A failed transfer is retried after `AGAIN_MS`.
    this.#node.transfer().catch(() => undefined);
  }
}
