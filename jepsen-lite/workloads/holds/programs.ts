/** The programs that a workload starts, stops and breaks. Only a simulation provides them. */
import type { Jobs, Registry } from '../../../src/client/index.ts';
import type { NodeLeadership } from '../../../src/embed/leaderships.ts';
import type { ProgramFault, ProgramKind } from '../../checkers/callers/records.ts';
import type { WorkloadContext } from '../workload.ts';

/** The TTL of a program's own session. */
export const OWN_TTL_MS = 1_200;

/** A user's process, with a client or a node in it. */
export interface Program {
  readonly name: string;
  readonly kind: ProgramKind;
  /** The id of its node; undefined for a client. */
  readonly node: string | undefined;
  readonly registry: Registry;
  readonly jobs: Jobs;
  /** Resolves when the process has ended. None of its timers fires after that. */
  readonly ended: Promise<void>;
  readonly isOver: boolean;
  /** The error with which `node.stopped` has resolved, if any. */
  readonly failure: string | undefined;
  /** `node.leaderships()`; undefined for a client. */
  leaderships(): AsyncIterable<NodeLeadership> | undefined;
  /** Its wall clock, in whole ms since 1970. */
  date(): number;
  /** Waits on the program's own thread. */
  pause(ms: number): Promise<void>;
  /** Unlike the code after a `pause`, the callback runs before any later timer. */
  setTimer(ms: number, callback: () => void): void;
  /** `client.close()` or `node.stop()`. */
  stop(): Promise<void>;
  /** Injects a fault that lasts `forMs`. Returns false if it is not possible now. */
  inject(fault: ProgramFault, forMs: number): boolean;
  /** Ends the process. While faults occur, its node ends too, and is restarted. */
  exit(): void;
}

export interface Programs {
  /**
   * Starts a program. Resolves to undefined if the cluster is not at the newest level yet, or if
   * the program needs a node and none is free.
   */
  start(kind: ProgramKind): Promise<Program | undefined>;
  /** Asks the leader to transfer its leadership. Returns false if that is not possible now. */
  transfer(): boolean;
}

export interface ProgramContext extends WorkloadContext {
  readonly programs: Programs;
}
