/** What the node of a service needs in order to put upgrades off until they are used. */
import type { HoldfastError } from '../../base/index.ts';

/** What a command needs that the cluster has not activated yet. */
export interface CommandNeeds {
  /** Undefined if the cluster's level is enough. */
  readonly level: number | undefined;
  readonly machines: readonly string[];
  /** Whether a higher level would avoid a rejection by `apply`. The command goes on either way. */
  readonly prefersNewLevel?: boolean;
  /** Present if the caller may not send the command that needs `level`. */
  readonly denial?: HoldfastError;
}

export interface ServiceUpgrades {
  /**
   * Whether the former release must be able to return, as in production. A new machine then waits
   * for its first command, and neither a sole member nor a restored cluster skips a delay.
   */
  readonly keepsRollback: boolean;
  /** How long all members must have supported a level that no command needs. */
  readonly unusedLevelMs: number;
  /** The level of the applied state. After a restore it is above that of the new cluster. */
  stateLevel(): number;
  /** Returns undefined if a cluster of this level needs nothing new for the command. */
  unmetNeeds(command: Uint8Array, level: number): CommandNeeds | undefined;
  /** Names a process of an older release that is no member, but may take the store over. */
  olderProcess(): string | undefined;
}
