/** Warns when the state machine blocks the event loop for long. */
import type { Runtime } from './runtime.ts';

/** Work that takes longer than this fraction of the election timeout risks an election. */
const SHARE = 1 / 4;
/** The minimum interval between two warnings about a slow state machine. */
const REPEAT_MS = 10_000;

/**
 * While `apply` or `query` runs, a node sends no heartbeats. If one call takes as long as an
 * election timeout, the followers elect another leader.
 */
export class SlowMachineMonitor {
  readonly #runtime: Pick<Runtime, 'environment' | 'settings' | 'stalls'>;
  #warnedAt = -Infinity;

  constructor(runtime: Pick<Runtime, 'environment' | 'settings' | 'stalls'>) {
    this.#runtime = runtime;
  }

  /**
   * Warns if a call of the state machine was slow. `what` names the work, such as "apply a
   * command".
   */
  took(what: string, tookMs: number): void {
    if (tookMs > this.#runtime.settings.electionTimeoutMs * SHARE) this.#warn(what, tookMs);
  }

  #warn(what: string, tookMs: number): void {
    const { environment, settings, stalls } = this.#runtime;
    // A process without enough CPU is interrupted anywhere, so the machine may not be the cause.
    if (stalls?.isOverloaded === true) return;
    const now = environment.now();
    if (now - this.#warnedAt < REPEAT_MS) return;
    this.#warnedAt = now;
    const text =
      `the state machine took ${Math.round(tookMs)} ms to ${what}, which blocked the node. A ` +
      `leader is replaced after ${settings.electionTimeoutMs} ms (electionTimeoutMs): divide ` +
      'the work, or raise that limit on all nodes';
    environment.log('warn', text);
  }
}
