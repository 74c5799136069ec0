/**
 * The first byte of a machine's command or query is its kind. Commands stay in the log, so a
 * released kind keeps its meaning.
 */

export const CommandKind = {
  /** A command that the machine's author defined. */
  own: 0x63,
  /** Acknowledges completed effects, by id. */
  acknowledgement: 0x61,
  /** From level 4 on: reports effects whose handler failed. */
  failures: 0x66,
  /** From level 4 on: `retry` reruns dead letters and `discard` deletes them, by id. */
  retry: 0x72,
  discard: 0x64,
  /** From level 5 on: counts calls of effect handlers that are about to begin, or refunds them. */
  calls: 0x62,
} as const;

export const QueryKind = {
  /** A query that the machine's author defined. */
  own: 0x71,
  /** Returns the oldest unacknowledged effects. */
  pending: 0x70,
  /** The properties of the state, or a page of one of them. */
  state: 0x73,
  /** A page of the effects that are not acknowledged. */
  effects: 0x65,
  /** Checks and encodes a command, for a client that lacks the definition. */
  encode: 0x6e,
  /**
   * Decodes a command, for a client that lacks the definition. Without a command, it returns
   * whether the machine has a codec.
   */
  decode: 0x64,
} as const;

/**
 * Whether a query only inspects a machine's contents. A replica serves such queries even if the
 * machine has diverged there.
 */
export function isInspection([kind]: Uint8Array): boolean {
  return kind === QueryKind.state || kind === QueryKind.effects || kind === QueryKind.decode;
}

/** The most failures or dead letters in one command. */
export const MAX_BATCH = 100;
