/** The options of a run on real processes. */
import type { ClusterTest } from '../user/cluster-test.ts';
import type { CreateWorkload } from '../workloads/workload.ts';
import type { FaultGroup } from './fault-groups.ts';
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
  /** The nodes have this state machine instead of the registry; `workload` is that of its test. */
  readonly machine?: MachineModule;
  /** A test whose machines the nodes have beside the registry. */
  readonly besides?: MachineModule<ClusterTest>;
  readonly store: 'sqlite' | 'level' | 'file' | 'memory';
  /** The number of initial members, 3 by default. */
  readonly nodes?: number;
  readonly clients?: number;
  /** How long faults occur, in ms, in all rounds together. */
  readonly faultsMs: number;
  /**
   * After this time the cluster is healed, and has to serve clients and have equal replicas; then
   * faults continue.
   */
  readonly roundMs?: number;
  /** All by default. */
  readonly faults?: readonly FaultGroup[];
  /** Factor for a workload's pauses; 4 by default, which gives some hundred calls a second. */
  readonly pace?: number;
  /** Called periodically with the progress. */
  readonly onProgress?: (line: string) => void;
  /** Ends the run early; the part up to then is checked. */
  readonly signal?: AbortSignal;
}
