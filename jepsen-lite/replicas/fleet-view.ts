/** The fleet and its processes, as the name service, the checks and the faults see them. */
import type { Offer, OfferResponse } from '../../src/transport/index.ts';
import type { SimulatedDisk } from '../simulation/disk.ts';
import type { SimulatedProcess } from '../simulation/process-clock.ts';
import type { SimulatedNetwork } from '../simulation/network.ts';
import type { SimulatedNode } from '../simulation/node.ts';
import type { RandomSource } from '../simulation/random.ts';
import type { Violations } from '../simulation/violations.ts';
import type { World } from '../simulation/world.ts';
import type { Scenario } from './scenario.ts';
import type { StoreView } from './store-view.ts';

export interface ProcessSetup {
  /** The replica's id, unless its store already has one. */
  readonly name: string;
  readonly address: string;
  readonly zone: string;
  readonly newestLevel: number;
  /** The replica's memory for the state, in bytes; undefined for no limit. */
  readonly stateBytes?: number | undefined;
  /** The cluster of the backup that the option `restore` names. */
  readonly restores?: string | undefined;
  /** The process crashes this long after it is ready. */
  readonly crashMs?: number | undefined;
  readonly disk: SimulatedDisk;
}

export interface SimulatedReplica {
  readonly setup: ProcessSetup;
  readonly id: string;
  readonly address: string;
  readonly incarnation: SimulatedProcess;
  readonly view: StoreView;
  readonly startedAtMs: number;
  readonly node: SimulatedNode | undefined;
  readonly isReady: boolean;
  /** When it became ready; Infinity before that. */
  readonly readyAtMs: number;
  readonly isLeaving: boolean;
  /** Whether the replica started on a store that records a cluster. */
  readonly hasResumed: boolean;
  /**
   * Whether the replica belongs to a cluster, so that others must wait for that cluster rather than
   * bootstrap a new one.
   */
  readonly hasCluster: boolean;
  readonly clusterId: string;
  readonly waitsFor: string;
  /** See `Replica.advice`. */
  readonly advice: string;
  readonly otherCluster: string;
  respond(offer: Offer): OfferResponse;
  /** Sends SIGTERM. */
  terminate(): void;
  /** Sends SIGKILL, or with `power` cuts its machine's power. */
  kill(power: boolean): void;
}

export interface FleetView {
  readonly scenario: Scenario;
  readonly world: World;
  readonly dice: RandomSource;
  readonly violations: Violations;
  readonly network: SimulatedNetwork;
  /** The processes that listen, by address, the oldest first. */
  readonly running: ReadonlyMap<string, SimulatedReplica>;
  all(): SimulatedReplica[];
  met(situation: string): void;
  note(line: string): void;
}
