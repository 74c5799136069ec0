/** State machines of users, as clients call them. */
import type { TimerRecord } from '../../registry/schema/index.ts';
import type { CallOptions } from './common.ts';
import type { ReadOptions, WriteOptions } from './keys.ts';
import type { MachineWatch, MachineWatchOptions } from './machine-events.ts';
import type { Operation } from './transactions.ts';

/** What a state machine returned: bytes that its definition reads. */
export interface MachineAnswer {
  readonly payload: Uint8Array;
  /** The registry's revision at that moment. */
  readonly revision: number;
}

/** A command for a state machine. */
export interface RawMachineCommand {
  readonly body: Uint8Array;
  /** The version of the machine without which its code cannot read the command. */
  readonly needs: number;
}

/** A timer, a schedule or a dead letter as the registry stores it. */
export interface RawWork extends TimerRecord {
  readonly id: string;
  /** When it fires, in ms since 1970. */
  readonly next: number | undefined;
  /** The `after` of a list that continues behind this item. */
  readonly cursor: string;
}

export interface RawWorkOptions extends ReadOptions {
  /** The `cursor` of the item behind which the list begins. */
  readonly after?: string | undefined;
}

/** The calls of one state machine, with requests and answers as bytes. */
export interface RawMachine {
  /** Sent again by itself, and counted once. */
  propose(command: RawMachineCommand, options?: WriteOptions): Promise<MachineAnswer>;
  query(request: Uint8Array, options?: ReadOptions): Promise<MachineAnswer>;
  /** Returns the command as an operation of a transaction. Its result is the payload. */
  operation(command: RawMachineCommand): Operation<Uint8Array>;
  watch(options?: MachineWatchOptions): MachineWatch;
  work(kind: 'timers' | 'deadLetters', options?: RawWorkOptions): AsyncIterable<RawWork>;
  accept(options?: CallOptions): Promise<void>;
}

/** A state machine that clients call by its name, as `defineStateMachine` returns it. */
export interface NamedMachine<Calls> {
  readonly name: string | undefined;
  /** Returns typed calls, made of those that take bytes. */
  readonly callsOver: (machine: RawMachine) => Calls;
}
