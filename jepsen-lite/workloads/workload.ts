/**
 * The calls that the clients of a run make. A workload uses only the public `Registry` and a
 * `WorkloadContext`, so the same one runs in simulation and on real processes.
 */
import type { NamedMachine, Registry } from '../../src/client/index.ts';
import type { RegistryClient } from '../../src/client/registry-client.ts';
import type { Machines } from '../../src/server/lifecycle/machine-options.ts';
import type { Checker } from '../checkers/verdict.ts';
import type { EtcdCalls } from '../etcd/calls.ts';
import type { Operation } from '../history/operation.ts';
import type { CreateApplication } from '../simulation/application.ts';
import type { NodeProgram } from '../simulation/node-program.ts';
import type { NodeConnections } from './single-nodes.ts';

/** The arguments of a call. */
export interface Invocation {
  readonly key?: string;
  readonly value?: unknown;
}

/** The result of a call, as the history records it. */
export interface OperationResult {
  readonly output: unknown;
  readonly revision?: number;
}

/**
 * One client of a run. The harness provides time and randomness, so that a seed determines both: a
 * workload never uses the platform's clock, timers or random numbers.
 */
export interface WorkloadContext {
  readonly registry: Registry;
  /** Returns the calls of one of the state machines beside the registry. */
  machine<Calls>(definition: NamedMachine<Calls>): Calls;
  /** The client's etcd API; present for workloads that set `speaksEtcd`. */
  readonly etcd?: EtcdCalls;
  /** The node that the client connects to first. */
  readonly node: string;
  /** Whether other workloads use the cluster too; in simulation only. */
  readonly sharesCluster?: boolean;
  /** A number from 0 to below 1. */
  random(): number;
  pause(ms: number): Promise<void>;
  /**
   * Puts the client's machine to sleep: its process and its monotonic clock stop. Absent where all
   * clients share a process.
   */
  sleep?(ms: number): Promise<void>;
  /** True as soon as clients should end their loops. */
  stopped(): boolean;
  /**
   * Records `call` as one operation. Resolves to its result, or to undefined if it failed with a
   * `HoldfastError`. The outcome `not-applied` is recorded as `fail`, and `unknown` as `info`.
   * If `call` makes several calls, it is `fail` only if none of its writes may have had an effect.
   * After an `info`, the client continues under another process number, since that call may still
   * take effect. All other errors are rethrown.
   * @param output converts the result for the history; without it, the history has no output
   */
  invoke<T>(
    f: string,
    what: Invocation,
    call: () => Promise<T>,
    output?: (result: T) => OperationResult,
  ): Promise<T | undefined>;
  /**
   * Records an event that is not a call, such as a watch event or a lost lock. It takes no time.
   */
  note(f: string, what: Invocation & Partial<OperationResult>): void;
}

/** A client of a workload with logins. */
export interface LoginContext extends WorkloadContext {
  readonly connections: NodeConnections;
  /** Makes `registry` use this login. Call it before the registry's first call. */
  actAs(login: TokenLogin): void;
}

export interface TokenLogin {
  readonly id: number;
  readonly token: string;
}

/** State machines whose `apply` was edited without a new version, and calls that show it. */
export interface EditedCode {
  readonly machines: Machines;
  /** Sends a command that the edited code applies differently. */
  propose(registry: RegistryClient): Promise<unknown>;
  query(registry: RegistryClient): Promise<unknown>;
}

/** Created for every run by a `CreateWorkload`; it may hold data that its clients share. */
export interface Workload {
  /** The name that `--workload` takes. */
  readonly name: string;
  /** The guarantees that it tests, in one sentence. */
  readonly promise: string;
  /**
   * Whether its guarantees and waiting times need clocks that run at about the same rate, because
   * it relies on leases.
   */
  readonly trustsClocks?: boolean;
  /** Set if the workload's clients call etcd's API. */
  readonly speaksEtcd?: true;
  /**
   * Set if the workload's clients need a `LoginContext`. On real processes the cluster then starts
   * at cluster level 1, and nodes are reinstalled during the run.
   */
  readonly hasLogins?: true;
  /** The checkers for its histories. */
  readonly checkers: readonly Checker[];
  /**
   * For a positive control, the checker that must find a violation, because the workload does
   * something that must go wrong. `illegal` then counts as `ok`, and any other verdict makes the
   * run `unknown`. All other checkers must pass.
   */
  readonly mustFail?: string;
  /** The application that nodes replicate instead of the registry; in simulation only. */
  readonly application?: CreateApplication;
  /** State machines that the nodes have beside the registry. */
  readonly machines?: Machines;
  /** Runs in the process of each node; in simulation only. */
  readonly program?: NodeProgram;
  /** At the end of a simulated run one node is restarted with this code. */
  readonly editedCode?: EditedCode;
  /** Whether a simulated run ends with many clients that flood a new cluster. */
  readonly endsInFlood?: true;
  /**
   * The number of successful writes, if the workload can count them better than the history shows.
   */
  readonly writes?: number | undefined;
  /** Counts the situations that only this workload reaches; in simulation only. */
  situations?(history: readonly Operation[]): Readonly<Record<string, number>>;
  /** Called once, before the clients start and before the faults that the seed has drawn. */
  setup?(context: WorkloadContext): Promise<void>;
  /** The calls of each client until `context.stopped()`; `client` counts from 0. */
  run(context: WorkloadContext, client: number): Promise<void>;
  /**
   * Called once, after all clients ended and everything was healed. It repeats some of the
   * workload's calls, so that a run in which no other call succeeded can be checked, and makes the
   * final reads. The clients' registries and contexts still exist.
   */
  finish?(context: WorkloadContext): Promise<void>;
  /**
   * Called after `finish` with a client of a cluster that was restored from the run's backup; in
   * simulation only. `backupNs` is the time of that backup in the history.
   */
  restored?(context: WorkloadContext, backupNs: number): Promise<void>;
}

/**
 * Creates a workload for one run. `first` is the first number for the values that it writes.
 * Processes that share a cluster use numbers far apart, so that no value is written twice.
 */
export type CreateWorkload = (first?: number) => Workload;
