/** What a person does for a service with backups that has lost its disks, or most of them. */
import { revert } from '../../../src/backups/index.ts';
import { CLUSTER_NAME } from '../../simulation/application.ts';
import { SimulatedProcess } from '../../simulation/process-clock.ts';
import { ignore } from '../../simulation/unobserved.ts';
import type { World } from '../../simulation/world.ts';
import type { Fleet } from '../fleet.ts';
import { hasLostMajority } from '../health.ts';
import { init, recover } from '../operator.ts';
import type { Orchestrator } from '../orchestrator.ts';
import type { SimulatedStorage } from './storage.ts';
import { wakingEnvironment } from './wiring.ts';

/** A survivor names no cluster while it recovers, which the command awaits for this long. */
const RECOVERY_MS = 20_000;

export class Person {
  /** Whether the person has given up writes since the last cluster began. */
  hasActed = false;
  readonly #storage: SimulatedStorage;
  #isReverting = false;
  #recoveredAtMs = -Infinity;

  constructor(storage: SimulatedStorage) {
    this.#storage = storage;
  }

  get isReverting(): boolean {
    return this.#isReverting;
  }

  /** Runs the command that the state of these replicas calls for. */
  help(fleet: Fleet, orchestrator: Orchestrator): void {
    if (this.#isReverting) return;
    if (fleet.all().some(({ clusterId }) => clusterId !== '')) {
      if (!hasLostMajority(fleet) || !recover(fleet)) return;
      this.hasActed = true;
      this.#recoveredAtMs = fleet.world.now;
      return;
    }
    if (fleet.world.now - this.#recoveredAtMs < RECOVERY_MS) return;
    if (this.#storage.backups.length > 0) {
      this.revert(fleet);
    } else {
      this.hasActed = true;
      init(fleet, orchestrator);
    }
  }

  revert(fleet: Fleet): void {
    fleet.note('a person reverts to the newest backup');
    fleet.met('reverted');
    this.hasActed = true;
    this.#isReverting = true;
    void revertToNewest(this.#storage, fleet.world).then(() => (this.#isReverting = false));
  }
}

/** Runs `snapshot revert` with the newest sound backup. A fault of the storage ends it early. */
export async function revertToNewest(storage: SimulatedStorage, world: World): Promise<void> {
  const { name, savedAt } = storage.backups[0]!;
  const incarnation = new SimulatedProcess(world, 'person');
  const client = storage.clientOf({ id: 'person', clusterId: '', incarnation });
  const read = () => client.read(name, new AbortController().signal);
  const file = { read, name, savedAt, clusterName: CLUSTER_NAME, host: 'laptop' };
  await revert(client, file, wakingEnvironment(incarnation, world)).catch(ignore);
  incarnation.end();
}
