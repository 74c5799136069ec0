/** Fills the simulated nodes' memory budget for the state, or the heap of one node. */
import { HoldfastError } from '../../src/base/index.ts';
import type { ClientNetwork } from './client-network.ts';
import type { SimulatedCluster } from './cluster.ts';
import type { SimulatedNode } from './node.ts';
import { nothing, type OperatorEffect } from './operator-effect.ts';
import { occupyHeap, stateBudgetOf } from './state-budget.ts';

const PREFIX = 'full-memory/';
const VALUE = 'x'.repeat(24_000);
/** The number of concurrent writes. */
const WIDTH = 4;
const PAUSE_MS = 50;
/** Deleted values take memory until the history is compacted, so other writes may still fail. */
const COMPACTION_MS = 2_000;
const NEARLY_FULL = 0.8;
const PROGRAM_HEAP_SHARE = 0.7;
/** Keys are on the heap. So many long ones fit the usual budget, but not beside that program. */
const LONG_KEYS = 400;
const LONG_KEY_BYTES = 1_000;

export class FullMemory {
  readonly #cluster: SimulatedCluster;
  readonly #clients: ClientNetwork;
  #client: ReturnType<ClientNetwork['addBeside']> | undefined = undefined;
  /** The client's current phase; undefined while none of its keys is left. */
  #step: 'fill' | 'free' | undefined = undefined;
  /** The node whose program takes most of its heap. */
  #crowded: SimulatedNode | undefined = undefined;

  constructor(cluster: SimulatedCluster, clients: ClientNetwork) {
    this.#cluster = cluster;
    this.#clients = clients;
  }

  /** Whether all keys that were written to fill the memory have been deleted. */
  get isFree(): boolean {
    return this.#step === undefined;
  }

  fill(heapOf: string | undefined): OperatorEffect {
    const { configuration, hosts } = this.#cluster;
    if (stateBudgetOf(configuration) === undefined) return nothing('the nodes have no limit');
    const serves = this.#cluster.running().some(({ openChannel }) => openChannel !== undefined);
    if (!serves) return nothing('no node serves the registry');
    if (this.#step !== undefined) return nothing('the memory is still full');
    this.#crowded = this.#cluster.running().find(({ id }) => id === heapOf);
    if (this.#crowded?.id !== heapOf) return nothing(`${heapOf} is down`);
    this.#step = 'fill';
    if (this.#crowded !== undefined) occupyHeap(this.#crowded, PROGRAM_HEAP_SHARE);
    this.#client ??= this.#clients.addBeside('filler', [...hosts.keys()]);
    void this.#work(this.#client);
    this.#cluster.world.wake();
    return { targets: [...hosts.keys()], undo: () => this.end() };
  }

  /** Stops writing, and begins to delete what was written. */
  end(): void {
    if (this.#step === 'fill') this.#step = 'free';
    if (this.#crowded !== undefined) occupyHeap(this.#crowded, 0);
  }

  async #work({ registry, incarnation }: ReturnType<ClientNetwork['addBeside']>): Promise<void> {
    const pause = (): Promise<void> =>
      new Promise((resolve) => {
        incarnation.setTimer(PAUSE_MS, resolve);
      });
    const put = (key: string): Promise<unknown> =>
      this.#crowded ? registry.put(key.padEnd(LONG_KEY_BYTES), '') : registry.put(key, VALUE);
    for (let i = 0; this.#step === 'fill'; i += WIDTH) {
      const keys = Array.from({ length: WIDTH }, (_, at) => `${PREFIX}${i + at}`);
      try {
        await (this.#crowded && i >= LONG_KEYS ? pause() : Promise.all(keys.map(put)));
      } catch (error) {
        this.#failed(error);
        await pause();
      }
    }
    // A full state has to accept deletes, and writes must then succeed without other intervention.
    while (this.#step === 'free' && !this.#cluster.violations.isOver) {
      try {
        await registry.deletePrefix(PREFIX);
        await registry.put(`${PREFIX}last`, VALUE);
        await registry.deletePrefix(PREFIX);
        for (let ms = 0; ms < COMPACTION_MS && this.#isNearlyFull(); ms += PAUSE_MS) await pause();
        this.#step = undefined;
      } catch (error) {
        if (!(error instanceof HoldfastError)) throw error;
        await pause();
      }
    }
  }

  #isNearlyFull(): boolean {
    const states = this.#cluster.running().flatMap(({ raft }) => raft.status().state ?? []);
    return states.some(({ usedBytes, limitBytes }) => usedBytes >= NEARLY_FULL * limitBytes);
  }

  #failed(error: unknown): void {
    if (!(error instanceof HoldfastError)) throw error;
    if (error.code === 'state-full') this.#cluster.sometimes.met('memoryFull');
  }
}
