import type { NodeId } from './types.ts';

/** Remembers which followers answer heartbeats soonest. */
export class ResponseOrder {
  /** The last round of which all followers were told at the same time. */
  #round = 0;
  /** The followers that have answered this round, the quickest first. */
  #responded: NodeId[] = [];
  /** The followers that had answered an earlier one: the last that was answered at all. */
  #before: readonly NodeId[] = [];

  /** All followers are told of this round at the same time. */
  sentToAll(round: number): void {
    this.#round = round;
    if (this.#responded.length > 0) this.#before = this.#responded;
    this.#responded = [];
  }

  /** An answer to a later round counts as well: the one to this round may be lost. */
  onResponse(id: NodeId, round: number): void {
    if (round >= this.#round && !this.#responded.includes(id)) this.#responded.push(id);
  }

  /** All that have answered lately, the quickest first. */
  quickest(): readonly NodeId[] {
    const others = this.#before.filter((id) => !this.#responded.includes(id));
    return [...this.#responded, ...others];
  }
}
