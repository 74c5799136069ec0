/** Converts the leader's lease from ticks to the node's clock, for a program that follows it. */
import type { Raft } from '../../raft/index.ts';
import type { LeaderLease } from '../runtime/contract.ts';
import type { Runtime } from '../runtime/runtime.ts';

export class WatchedLease implements LeaderLease {
  readonly #runtime: Runtime;
  readonly #raft: Raft;
  #listener: (() => void) | undefined = undefined;
  /** When the last tick was due. */
  #tickedAt = 0;
  #endMs = -Infinity;
  #leftTicks = 0;

  constructor(runtime: Runtime, raft: Raft) {
    this.#runtime = runtime;
    this.#raft = raft;
  }

  get leftMs(): number {
    return this.#endMs - this.#runtime.environment.now();
  }

  /** The ticks until `update` has to report the expiry; Infinity if it need not. */
  get ticksUntilDue(): number {
    return this.#leftTicks > 0 ? this.#leftTicks : Infinity;
  }

  watch(listener: (() => void) | undefined): void {
    this.#listener = listener;
    this.#leftTicks = 0;
    this.#endMs = -Infinity;
    if (listener !== undefined) this.#read();
  }

  /** Called before Raft gets these ticks. */
  ticked(ticks: number, tickedAt: number): void {
    this.#tickedAt = tickedAt;
    if (this.#leftTicks === 0) return;
    this.#leftTicks = Math.max(0, this.#leftTicks - ticks);
    if (this.#leftTicks === 0) this.#listener?.();
  }

  /** Regains the lease after a transfer that failed. Only a watched lease is worth an election. */
  regain(): void {
    if (this.#listener !== undefined) this.#raft.renewTerm();
  }

  /** Reports a change to the listener. */
  update(): void {
    if (this.#listener !== undefined && this.#read()) this.#listener();
  }

  /** Returns whether the lease has changed. */
  #read(): boolean {
    const ticks = this.#raft.uncontestedTicks(this.#leftTicks);
    if (ticks === this.#leftTicks) return false;
    this.#leftTicks = ticks;
    this.#endMs = this.#tickedAt + ticks * this.#runtime.settings.tickMs;
    return true;
  }
}
