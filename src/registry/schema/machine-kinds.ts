/**
 * The first byte of a machine's command or query is its kind. Commands stay in the log, so a
 * released kind keeps its meaning.
 */

export const CommandKind = {
  /** A command of the user. */
  own: 0x63,
  /** The ids of effects that are done. */
  acknowledgement: 0x61,
  /** From level 4 on: failed calls of the handler of effects. */
  failures: 0x66,
  /** From level 4 on: the ids of dead letters that run again, or are deleted. */
  retry: 0x72,
  discard: 0x64,
} as const;

export const QueryKind = {
  /** A query of the user. */
  own: 0x71,
  /** The first effects that are not acknowledged. */
  pending: 0x70,
  /** The properties of the state, or a page of one of them. */
  state: 0x73,
  /** A page of the effects that are not acknowledged. */
  effects: 0x65,
  /** Checks and encodes a command, for a client that lacks the definition. */
  encode: 0x6e,
  /** Decodes a command for such a client. Without a command: whether the machine has a codec. */
  decode: 0x64,
} as const;

/** Whether a query only inspects a machine's contents. A diverged replica serves those too. */
export function isInspection([kind]: Uint8Array): boolean {
  return kind === QueryKind.state || kind === QueryKind.effects || kind === QueryKind.decode;
}

/** The most failures or dead letters in one command. */
export const MAX_BATCH = 100;
