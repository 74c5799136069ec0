/** State machines of users that are carried out by the registry's log. */
import type { ByteString, Revision } from './basics.ts';

/** What is sent to a machine. Only the machine's own code reads `body`. */
export interface MachineRequest {
  readonly type: 'machine';
  /** The machine's name. */
  readonly machine: ByteString;
  readonly body: Uint8Array;
}

/** Needs the third level. */
export type MachineCommand = MachineRequest & {
  /** The version of the machine without which its code cannot read `body`. */
  readonly needs: number;
};

/**
 * The leader puts machines in force, or newer versions of them, once every member has the code.
 * What is in force already stays.
 */
export interface SetMachinesCommand extends ActiveMachines {
  readonly type: 'setMachines';
}

/**
 * An operator removes a machine for ever, with its state, its timers and its events. Needs the
 * third level.
 */
export interface DropMachineCommand {
  readonly type: 'dropMachine';
  readonly machine: ByteString;
}

/** The next run of a schedule, as the leader computed it. */
export interface SchedulePlan {
  readonly key: ByteString;
  /** The revision of the schedule's record that the leader read. */
  readonly revision: Revision;
  /** In ms since 1970. */
  readonly due: number;
  /** Why there is no next run; empty if there is one. */
  readonly error: ByteString;
}

/** What a machine did in some entries of the log: a digest for each index, in rising order. */
export interface EntryDigests {
  readonly machine: ByteString;
  readonly indexes: readonly number[];
  /** Signed 32-bit numbers. */
  readonly digests: readonly number[];
}

/** These need the fourth level. */
export type MachineMaintenanceCommand =
  | { readonly type: 'planSchedules'; readonly plans: readonly SchedulePlan[] }
  | { readonly type: 'checkMachines'; readonly machines: readonly EntryDigests[] }
  | { readonly type: 'migrateMachine'; readonly machine: ByteString; readonly version: number }
  /** An operator has nodes serve a machine again that differed from the leader's digests. */
  | { readonly type: 'acceptMachine'; readonly machine: ByteString }
  /** An operator takes the date of machines back to the leader's clock. */
  | { readonly type: 'resetMachineDate'; readonly clientDate: number };

/** The machines that the log may use. */
export interface ActiveMachines {
  /** Versions by the names of the machines. */
  readonly versions: ReadonlyMap<ByteString, number>;
  /** Whether commands may make machines larger. They may not while memory is short. */
  readonly mayGrow: boolean;
}

export type MachineQuery = MachineRequest;

/** The result of a command, and the answer to a query. */
export interface MachineReply {
  readonly type: 'machine';
  readonly revision: Revision;
  /** Only the machine's own code reads it. */
  readonly payload: Uint8Array;
}
