import type { NodeId } from './types.ts';

/**
 * Tracks which followers respond to heartbeats fastest. A heartbeat that confirms reads is sent to
 * these followers first.
 */
export class ResponseOrder {
  /** The last heartbeat round that was sent to all followers at once. */
  #round = 0;
  /** The followers that have responded to `#round`, fastest first. */
  #responded: NodeId[] = [];
  /** The `#responded` list of the last earlier round that got any response. */
  #before: readonly NodeId[] = [];

  /** Records that this round is sent to all followers at once. */
  sentToAll(round: number): void {
    this.#round = round;
    if (this.#responded.length > 0) this.#before = this.#responded;
    this.#responded = [];
  }

  /**
   * Records a heartbeat response. A response to a round after `#round` counts too, since the
   * follower's response to `#round` itself may be lost.
   */
  onResponse(id: NodeId, round: number): void {
    if (round >= this.#round && !this.#responded.includes(id)) this.#responded.push(id);
  }

  /** Returns the followers that have responded recently, fastest first. */
  quickest(): readonly NodeId[] {
    const others = this.#before.filter((id) => !this.#responded.includes(id));
    return [...this.#responded, ...others];
  }
}
