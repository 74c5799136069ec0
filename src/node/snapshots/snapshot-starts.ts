/**
 * Holds commands back from the start of a snapshot until its first chunk. A user's machine may
 * await a copy of its database first, which would otherwise include later commands, and a restart
 * would apply those again.
 */
import { settle, type Runtime } from '../runtime/runtime.ts';

export class SnapshotStarts {
  readonly #runtime: Runtime;
  #pending = 0;

  constructor(runtime: Runtime) {
    this.#runtime = runtime;
  }

  get holdsCommands(): boolean {
    return this.#pending > 0;
  }

  /** See `StreamHooks.onBegin`. */
  readonly began = (firstChunk: Promise<unknown>): void => {
    const release = (): void => void (this.#pending -= 1);
    this.#pending += 1;
    settle(this.#runtime, firstChunk, release, release);
  };
}
