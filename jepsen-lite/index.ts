/// <reference types="node" preserve="true" />
/**
 * `holdfast/jepsen-lite`: fault injection for programs that are built on Holdfast.
 *
 * - `testLogStoreUnderFaults` tests your log store in whole clusters under faults;
 * - `simulate` tests your use of locks, or your state machine, with your clients and your checks;
 * - `runReal` tests your state machine or your log store on real processes;
 * - `definePlan` describes any program for `npx jepsen-lite run`;
 * - `checkers`, `linearizability` and `parseHistory` check histories of any program.
 */
export { testLogStoreUnderFaults, type LogStoreUnderFaultsOptions } from './user/test-log-store.ts';
export {
  simulate,
  type SimulateChoice,
  type SimulateClusterOptions,
  type SimulateOptions,
  type SimulateRegistryOptions,
} from './user/simulate.ts';
export { runReal } from './user/run-real.ts';
export type { ClusterClient, ClusterCode, ClusterTest, RegistryTest } from './user/cluster-test.ts';
export type { MachineClient } from './user/machine-client.ts';
export type { MachineCode, MachineTest } from './user/machine-test.ts';
export type { CheckHistory, Complaint, TestSteps } from './user/machine-workload.ts';
export type { RunChoice, RunFailure, RunsResult } from './user/run-seeds.ts';
export {
  definePlan,
  type Plan,
  type PlanCall,
  type PlanCalls,
  type PlanClient,
  type PlanConnection,
  type PlanNode,
  type PlanStep,
  type PlanTarget,
} from './plan/plan.ts';
export { checkers } from './checkers/index.ts';
export { shapeFault } from './checkers/shapes.ts';
export { linearizability } from './checkers/linearizability.ts';
export type { Access, Model } from './checkers/model.ts';
export type { IsolationLevel } from './checkers/transactions/anomaly.ts';
export type { CheckOptions, Checker, Contradiction, Verdict } from './checkers/verdict.ts';
export type { Operation, OperationType } from './history/operation.ts';
export type { LineRule } from './history/format.ts';
export { parseHistory, readHistory } from './history/read.ts';
export type { SimulatedGroup } from './faults/simulated-groups.ts';
export type { Lack } from './simulation/vacuity.ts';
export type { RunRecord, Violation } from './simulation/run-record.ts';
