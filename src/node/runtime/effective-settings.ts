/** The settings of a node whose cluster has an election timeout for all its members. */
import type { NodeSettings } from './settings.ts';

/**
 * Follows the cluster's election timeout instead of the node's own. If that is shorter, heartbeats
 * come more often, in proportion: the others would miss them otherwise.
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

/** The setting as it stands in a membership. */
export function wholeTimeout({ electionTimeoutMs }: NodeSettings): number {
  return Math.max(1, Math.round(electionTimeoutMs));
}
