/** The commands and queries of users' state machines, which share the registry's log. */
import type { ByteString, Revision } from './basics.ts';

/** What is sent to a machine. Only the machine's own code reads `body`. */
export interface MachineRequest {
  readonly type: 'machine';
  /** The machine's name. */
  readonly machine: ByteString;
  readonly body: Uint8Array;
}

/** A command for a user's state machine. Needs cluster level 3. */
export type MachineCommand = MachineRequest & {
  /** The oldest version of the machine that can read `body`. */
  readonly needs: number;
};

/**
 * The leader activates machines, or newer versions of them, once every member has the code.
 * Machines that are already active stay active.
 */
export interface SetMachinesCommand extends ActiveMachines {
  readonly type: 'setMachines';
}

/** An operator permanently removes a machine, with its state, timers and events. Needs level 3. */
export interface DropMachineCommand {
  readonly type: 'dropMachine';
  readonly machine: ByteString;
}

/** The next run of a schedule, as the leader computed it. */
export interface SchedulePlan {
  readonly key: ByteString;
  /** The revision of the schedule's record that the leader read. */
  readonly revision: Revision;
  /** The date of the next run, in ms since 1970. */
  readonly due: number;
  /** Why there is no next run; empty if there is one. */
  readonly error: ByteString;
}

/** Digests of what a machine did in some log entries: one for each index, in ascending order. */
export interface EntryDigests {
  readonly machine: ByteString;
  readonly indexes: readonly number[];
  /** Signed 32-bit numbers. */
  readonly digests: readonly number[];
}

/**
 * Commands for schedules, digests, migrations and the machines' date. They need cluster level 4.
 */
export type MachineMaintenanceCommand =
  | { readonly type: 'planSchedules'; readonly plans: readonly SchedulePlan[] }
  | {
      readonly type: 'checkMachines';
      readonly machines: readonly EntryDigests[];
      /** From level 5 on: the leader's `HostedMachine.runtime`. */
      readonly runtime?: number | undefined;
    }
  | { readonly type: 'migrateMachine'; readonly machine: ByteString; readonly version: number }
  /**
   * An operator accepts the state of a diverged machine, so that nodes serve it again. It first
   * rises towards `revision`, and is to be repeated until its result has reached that. With
   * `'date'` it skips to a revision above all that any node has issued, and compacts all history.
   */
  | {
      readonly type: 'acceptMachine';
      readonly machine: ByteString;
      readonly revision?: number | 'date';
    }
  /** An operator resets the machines' date to the leader's clock. */
  | { readonly type: 'resetMachineDate'; readonly clientDate: number };

/** The machines that the log may use. */
export interface ActiveMachines {
  /** Versions by the names of the machines. */
  readonly versions: ReadonlyMap<ByteString, number>;
  /** Whether commands may make machines larger. They may not while memory is short. */
  readonly mayGrow: boolean;
}

export type MachineQuery = MachineRequest;

/** The result of a machine's command or query. */
export interface MachineReply {
  readonly type: 'machine';
  readonly revision: Revision;
  /** The encoded result, which only the machine's own code reads. */
  readonly payload: Uint8Array;
}
