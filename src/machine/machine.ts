import type { StateEntry } from '../base/index.ts';
import type { ApplyContext, StateMachine } from '../node/index.ts';
import { DefinedGuest } from './hosted-machine.ts';
import { needsRegistry } from './open-command.ts';
import type { StateMachineOptions } from './options.ts';

/** A defined state machine that has a node to itself. */
export class DefinedMachine<S extends object, I, C, R, Q, A, E, V> implements StateMachine {
  readonly guest: DefinedGuest<S, I, C, R, Q, A, E, V>;

  constructor(options: StateMachineOptions<S, I, C, R, Q, A, E, V>) {
    if (options.migrate !== undefined) throw needsRegistry('migrate');
    this.guest = new DefinedGuest(options);
  }

  get version(): number {
    return this.guest.version;
  }

  levelRaised(level: number): void {
    this.guest.level = level;
  }

  apply(command: Uint8Array, context: ApplyContext): Uint8Array {
    return this.#apply(command, context, true);
  }

  applyUnanswered(command: Uint8Array, context: ApplyContext): void {
    this.#apply(command, context, false);
  }

  #apply(command: Uint8Array, context: ApplyContext, isAwaited: boolean): Uint8Array {
    const { guest } = this;
    let answer: Uint8Array;
    try {
      answer = guest.run(command, context, isAwaited);
    } catch (error) {
      guest.takeBack();
      throw error;
    }
    guest.commit();
    return answer;
  }

  query(request: Uint8Array): Uint8Array {
    return this.guest.query(request);
  }

  snapshot(): AsyncIterable<Uint8Array> {
    return later(this.guest.cut());
  }

  entriesToCompare(): Iterable<StateEntry> {
    return this.guest.entries();
  }

  get snapshotBytes(): number {
    return this.guest.bytes;
  }

  async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const reader = this.guest.reader();
    // Without a single piece a guest begins anew. Here it means that the snapshot is damaged.
    reader.push(new Uint8Array(0));
    for await (const chunk of chunks) reader.push(chunk);
    reader.finish()();
  }
}

/** The snapshot is cut already; its chunks are encoded as they are read. */
async function* later(chunks: Iterable<Uint8Array>): AsyncGenerator<Uint8Array, undefined> {
  yield* chunks;
}
