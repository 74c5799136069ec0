/** The options of a run on real processes. */
import type { ClusterTest } from '../user/cluster-test.ts';
import type { CreateWorkload } from '../workloads/workload.ts';
import type { FaultGroup } from './fault-groups.ts';
import type { StoreChoice } from './store-module.ts';
import type { MachineModule } from '../user/machine-test.ts';

/** Settings of `holdfast serve`, by name. */
export type Settings = Readonly<Record<string, number | boolean>>;

export interface RealOptions {
  /**
   * Decides the faults and the calls of clients. It does not decide the whole run, which also
   * depends on real time.
   */
  readonly seed: number;
  readonly workload: CreateWorkload;
  /**
   * A state machine that the nodes run instead of the registry. `workload` must then be that of its
   * test.
   */
  readonly machine?: MachineModule;
  /** A test whose state machines the nodes run alongside the registry. */
  readonly besides?: MachineModule<ClusterTest>;
  readonly store: StoreChoice;
  /** The number of initial members, 3 by default. */
  readonly nodes?: number;
  readonly clients?: number;
  /** How long faults occur, in ms, in all rounds together. */
  readonly faultsMs: number;
  /**
   * The length of one round of faults, in ms. After each, the cluster is healed, and must serve
   * clients and have equal replicas.
   */
  readonly roundMs?: number;
  /** The fault groups to inject; all by default. */
  readonly faults?: readonly FaultGroup[];
  /** Factor for a workload's pauses; 4 by default, which gives some hundred calls a second. */
  readonly pace?: number;
  /** Called periodically with the progress. */
  readonly onProgress?: (line: string) => void;
  /** Ends the run early. The history so far is still checked. */
  readonly signal?: AbortSignal;
}
