/** A node's effective settings, when the cluster has one election timeout for all its members. */
import type { NodeSettings } from './settings.ts';

/**
 * Uses the cluster's election timeout instead of the node's own. If that is shorter, the heartbeat
 * interval shrinks in proportion: followers would time out otherwise.
 */
export class EffectiveSettings {
  readonly #own: NodeSettings;
  readonly #timeoutMs: () => number | undefined;
  #followed: number | undefined;
  #present: NodeSettings;

  /** @param timeoutMs returns the cluster's election timeout; undefined if it has none */
  constructor(own: NodeSettings, timeoutMs: () => number | undefined) {
    this.#own = own;
    this.#timeoutMs = timeoutMs;
    this.#present = own;
  }

  get present(): NodeSettings {
    const timeoutMs = this.#timeoutMs();
    if (timeoutMs === this.#followed) return this.#present;
    this.#followed = timeoutMs;
    this.#present = following(this.#own, timeoutMs);
    return this.#present;
  }
}

export function following(own: NodeSettings, electionTimeoutMs: number | undefined): NodeSettings {
  if (electionTimeoutMs === undefined) return own;
  const share = Math.min(1, electionTimeoutMs / own.electionTimeoutMs);
  return { ...own, electionTimeoutMs, heartbeatMs: own.heartbeatMs * share };
}

/** The election timeout in whole ms, as a membership stores it. */
export function wholeTimeout({ electionTimeoutMs }: NodeSettings): number {
  return Math.max(1, Math.round(electionTimeoutMs));
}
