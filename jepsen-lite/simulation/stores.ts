/** The log stores of the nodes of a simulated cluster. */
import { BackedLogStore, BlockBackend } from '../../src/log-store/index.ts';
import type { LogStore } from '../../src/log-store/index.ts';
import type { SimulatedDisk } from './disk.ts';
import type { SimulatedProcess } from './process-clock.ts';
import { SimulatedMedium } from './medium.ts';
import type { World } from './world.ts';

/** Real stores that replace the simulated ones. Virtual time stands still while they work. */
export interface RealStores {
  /** Creates the store for the next start of a node. */
  create(node: string): LogStore;
  /**
   * The process of a node has crashed. Calls that its store has not finished must not affect what
   * the next process finds.
   */
  crashed(node: string): void;
  /** All data of the node is permanently lost. */
  wiped(node: string): void;
}

/** A store over a simulated disk. */
export function simulatedStore(
  disk: SimulatedDisk,
  incarnation: SimulatedProcess,
  world: World,
): LogStore {
  return new BackedLogStore(new BlockBackend(new SimulatedMedium(disk, incarnation, world)));
}
