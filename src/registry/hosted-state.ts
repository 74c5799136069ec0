import type { StateEntry } from '../base/index.ts';

/** The state of a machine, which the registry commits, measures and saves with its own. */
export interface HostedState {
  /** The machine's approximate size in a snapshot, in bytes. It depends only on the state. */
  readonly bytes: number;
  /**
   * An upper estimate of the heap that its state takes, including uncommitted changes. It is an
   * integer that depends only on the state, so `apply` may base decisions on it.
   */
  readonly heapBytes: number;
  commit(): void;
  /** Discards pending changes. Also called after a command that threw, and when none is pending. */
  rollBack(): void;
  /** Takes a snapshot of the current state. It is encoded lazily, while commands continue. */
  capture(): Iterable<Uint8Array>;
  /** Returns the entries of the current state. They are read lazily, while commands continue. */
  entries(): Iterable<StateEntry>;
  reader(): MachineReader;
}

/** Reads a machine's part of a snapshot, without changing the machine's current state. */
export interface MachineReader {
  /** Reads the next chunk, exactly as `capture` yielded it. The caller may reuse its bytes. */
  push(chunk: Uint8Array): void;
  /**
   * Throws if anything is missing. The returned function installs the state that was read, or the
   * initial state if no chunk was pushed.
   */
  finish(): () => void;
}
