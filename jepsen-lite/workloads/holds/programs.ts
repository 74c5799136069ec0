/** The programs that a workload starts, stops and breaks. Only a simulation provides them. */
import type { Jobs, Registry, RegistryOptions } from '../../../src/client/index.ts';
import type { NodeLeadership } from '../../../src/embed/leaderships.ts';
import type { ProgramFault, ProgramKind } from '../../checkers/callers/records.ts';
import type { WorkloadContext } from '../workload.ts';

/** The TTL of a program's own session. */
export const OWN_TTL_MS = 1_200;
/** Longer than the time that `stop` gives to a Worker. */
export const STUCK_MS = 9_000;

/** In a hasty program, timers of at least this length fire `HASTE` times sooner. */
export const LONG_TIMER_MS = 900_000;
export const HASTE = 1_000;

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
  /** Ends the process, but leaves its node running for other programs and workloads. */
  leave(): void;
}

/** A network fault that begins when a node has a request, so that the request takes effect. */
export type Interruption =
  | {
      /**
       * `lost`: the client's next response to a write is lost with its connection. `late`: its
       * next response to a renewal or a read arrives after the outage.
       */
      readonly type: 'lost' | 'late';
      /** How long the client's machine is cut off from then on. */
      readonly outageMs: number;
    }
  /** The connection of a follower breaks right after it has forwarded the next write. */
  | { readonly type: 'forwarded' };

export interface ProgramSetup {
  /** Replaces the usual options of the program's client. */
  readonly options?: RegistryOptions;
  /** Whether its network client calls only one node. */
  readonly isPinned?: boolean;
  /** Whether that node, or the one in the program, has to be a follower now. */
  readonly isOnFollower?: boolean;
  /** The id that this node must have. */
  readonly node?: string;
  /** Whether its long timers are shortened, so that a run reaches the default timeouts of jobs. */
  readonly isHasty?: boolean;
}

export interface Programs {
  /**
   * Starts a program. Resolves to undefined if the cluster is not at the newest level yet, or if
   * the program needs a node and none is free.
   */
  start(kind: ProgramKind, setup?: ProgramSetup): Promise<Program | undefined>;
  /** Starts a network client at any cluster level. */
  connect(setup: ProgramSetup): Promise<Program | undefined>;
  hasNewestLevel(): boolean;
  /**
   * Runs `work`, and lets the interruption wait for a request meanwhile. It is left out once faults
   * have ended, and in runs without the faults of the group `partition`.
   */
  interrupting<T>(interruption: Interruption, work: () => Promise<T>): Promise<T>;
  /** Asks the leader to transfer its leadership. Returns false if that is not possible now. */
  transfer(): boolean;
  /** Pauses all other nodes. Returns false unless this one follows in a healthy cluster. */
  pauseOthers(node: string, forMs: number): boolean;
  /** The voters that the leader knows. */
  voters(): readonly string[];
  /** Ends a node of a healed cluster, with its program. It stays away until `restart`. */
  endForGood(node: string): void;
  /** Starts a node unless it runs. Returns whether it has caught up. */
  restart(node: string): boolean;
  /** Whether the nodes have so little memory that the state may fill it. */
  readonly hasMemoryLimit: boolean;
}

export interface ProgramContext extends WorkloadContext {
  readonly programs: Programs;
}
