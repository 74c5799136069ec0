import type { StateEntry } from '../base/index.ts';
import type { ApplyContext, StateMachine } from '../node/index.ts';
import { DefinedHostedMachine } from './hosted-machine.ts';
import { needsRegistry } from './open-command.ts';
import type { StateMachineOptions } from './options.ts';

/** A defined state machine that replaces the registry as a node's only state machine. */
export class DefinedMachine<S extends object, I, C, R, Q, A, E, V> implements StateMachine {
  readonly hosted: DefinedHostedMachine<S, I, C, R, Q, A, E, V>;

  constructor(options: StateMachineOptions<S, I, C, R, Q, A, E, V>) {
    if (options.migrate !== undefined) throw needsRegistry('migrate');
    this.hosted = new DefinedHostedMachine(options);
  }

  get version(): number {
    return this.hosted.version;
  }

  levelRaised(level: number): void {
    this.hosted.level = level;
  }

  apply(command: Uint8Array, context: ApplyContext): Uint8Array {
    return this.#apply(command, context, true);
  }

  applyUnanswered(command: Uint8Array, context: ApplyContext): void {
    this.#apply(command, context, false);
  }

  #apply(command: Uint8Array, context: ApplyContext, isAwaited: boolean): Uint8Array {
    const { hosted } = this;
    let result: Uint8Array;
    try {
      result = hosted.run(command, context, isAwaited);
    } catch (error) {
      hosted.rollBack();
      throw error;
    }
    hosted.commit();
    return result;
  }

  query(request: Uint8Array): Uint8Array {
    return this.hosted.query(request);
  }

  snapshot(): AsyncIterable<Uint8Array> {
    return later(this.hosted.capture());
  }

  entriesToCompare(): Iterable<StateEntry> {
    return this.hosted.entries();
  }

  get snapshotBytes(): number {
    return this.hosted.bytes;
  }

  async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const reader = this.hosted.reader();
    // Without any chunk, the reader would restore the initial state. Push an empty chunk, so that
    // an empty snapshot is reported as corrupt instead.
    reader.push(new Uint8Array(0));
    for await (const chunk of chunks) reader.push(chunk);
    reader.finish()();
  }
}

/**
 * Wraps the chunks of an already captured snapshot as an async iterable. They are encoded lazily.
 */
async function* later(chunks: Iterable<Uint8Array>): AsyncGenerator<Uint8Array, undefined> {
  yield* chunks;
}
