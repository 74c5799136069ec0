/** The client's view of user-defined state machines. */
import type { TimerRecord } from '../../registry/schema/index.ts';
import type { CallOptions } from './common.ts';
import type { ReadOptions, WriteOptions } from './keys.ts';
import type { MachineWatch, MachineWatchOptions } from './machine-events.ts';
import type { Operation } from './transactions.ts';

/** The result of a state machine's command or query, as bytes that its definition decodes. */
export interface MachineAnswer {
  readonly payload: Uint8Array;
  /** The registry's revision at the time of the result. */
  readonly revision: number;
}

/** A command for a state machine. */
export interface RawMachineCommand {
  readonly body: Uint8Array;
  /** The lowest version of the state machine that can apply the command. */
  readonly needs: number;
}

/** A timer, a schedule or a dead letter (permanently failed work), as the registry stores it. */
export interface RawWork extends TimerRecord {
  readonly id: string;
  /** When the timer fires next, in ms since 1970. */
  readonly next: number | undefined;
  /** Pass this as `after` to continue the list after this item. */
  readonly cursor: string;
}

export interface RawWorkOptions extends ReadOptions {
  /** Start after the item with this `cursor`. */
  readonly after?: string | undefined;
}

/** The untyped calls of one state machine: requests and results are bytes. */
export interface RawMachine {
  /** Proposes a command. It is retried automatically, and applied at most once. */
  propose(command: RawMachineCommand, options?: WriteOptions): Promise<MachineAnswer>;
  query(request: Uint8Array, options?: ReadOptions): Promise<MachineAnswer>;
  /**
   * Wraps the command as an operation for a transaction. The operation's result is the machine's
   * encoded result.
   */
  operation(command: RawMachineCommand): Operation<Uint8Array>;
  watch(options?: MachineWatchOptions): MachineWatch;
  work(kind: 'timers' | 'deadLetters', options?: RawWorkOptions): AsyncIterable<RawWork>;
  accept(options?: CallOptions, revision?: number): Promise<void>;
}

/** A state machine that clients call by its name, as `defineStateMachine` returns it. */
export interface NamedMachine<Calls> {
  readonly name: string | undefined;
  /** Builds the machine's typed API on top of a `RawMachine`, which sends and receives bytes. */
  readonly callsOver: (machine: RawMachine) => Calls;
}
