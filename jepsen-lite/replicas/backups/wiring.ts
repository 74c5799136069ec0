/** Gives a simulated process the real `AutoBackups`. */
import {
  AutoBackups,
  type BackupSettings,
  type BackupStorage,
} from '../../../src/backups/index.ts';
import type { Environment } from '../../../src/node/index.ts';
import type { RegistryStateMachine } from '../../../src/registry/index.ts';
import { CLUSTER_NAME, registryApplication } from '../../simulation/application.ts';
import type { Application } from '../../simulation/application.ts';
import type { SimulatedProcess } from '../../simulation/process-clock.ts';
import type { World } from '../../simulation/world.ts';
import type { SimulatedReplica } from '../fleet-view.ts';
import { PRIVATE } from './storage.ts';

/** What the processes of a service with backups share. */
export interface FleetBackups {
  /** The option `backupInterval`. */
  readonly everyMs: number;
  /** The key identifiers of the secrets, and the option `adopts`. */
  readonly secrets: string[];
  readonly adopts?: string;
  readonly environment: Pick<BackupSettings, 'platform' | 'environmentId'>;
  readonly isAdvertised: boolean;
  storageOf(replica: SimulatedReplica): BackupStorage;
  hasFinalOf(clusterId: string): boolean;
  /** Whether the cluster has a final backup, or the newest backup is another cluster's. */
  hasEnded(clusterId: string): boolean;
  /** Draws how long a process drains after SIGTERM. */
  drainMs(): number;
}

export function registryOf({ stateMachine }: Application): RegistryStateMachine {
  return stateMachine as RegistryStateMachine;
}

/** Promises wait for its timers, unlike for those of a node. */
export function wakingEnvironment(own: SimulatedProcess, world: World): Environment {
  const waking = (callback: () => void) => (): void => (world.wakeFully(), callback());
  return {
    now: () => own.now(),
    date: () => own.date(),
    random: () => own.random(),
    newId: () => own.newId(),
    log: (level, line) => own.log(level, line),
    setTimer: (ms, callback) => own.setTimer(ms, waking(callback)),
    defer: (callback) => own.defer(waking(callback)),
  };
}

export function backupsOf(
  replica: { readonly id: string; readonly incarnation: SimulatedProcess },
  fleet: FleetBackups,
  world: World,
  storage: BackupStorage,
): AutoBackups {
  const { incarnation, id } = replica;
  const environment = wakingEnvironment(incarnation, world);
  const names = { clusterName: CLUSTER_NAME, host: `${PRIVATE}-${id}` };
  const { everyMs, secrets, adopts } = fleet;
  const settings = {
    ...names,
    ...fleet.environment,
    everyMs,
    secrets,
    adopts,
    maxGrowthBytes: Infinity,
  };
  return new AutoBackups(storage, settings, environment, () => registryOf(registryApplication({})));
}
