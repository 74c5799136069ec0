/** Identifies a numbered command. */
export interface CommandNumber {
  readonly session: number;
  readonly sequence: number;
}

/** What an overloaded leader must know of commands in order to reject them. */
export interface Shedding {
  /** Whether the command only adds to the load, and its sender retries it. */
  mayBeShed(command: Uint8Array): boolean;
  /** A command that names another as `after` is applied only after that one. */
  numberOf(command: Uint8Array): (CommandNumber & { readonly after?: CommandNumber }) | undefined;
}
