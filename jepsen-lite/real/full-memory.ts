/** Fills the real nodes' memory budget for the state. */
import { setTimeout as sleep } from 'node:timers/promises';
import { connect, HoldfastError, type Registry } from '../../src/client/index.ts';
import type { Violations } from '../simulation/violations.ts';
import type { Observer } from './observer.ts';
import { nothing, type OperatorEffect } from './operator-effect.ts';
import type { Settings } from './options.ts';
import type { ProcessCluster } from './process-cluster.ts';

/** The memory limit for the state: several times what the workloads need. */
const STATE_BYTES = 1_500_000;
/**
 * The nodes' settings in runs with this fault. Snapshot chunks are larger: in small ones, a full
 * state would take longer to send than the leader keeps its log.
 */
export const SMALL_MEMORY: Settings = { maxStateBytes: STATE_BYTES, snapshotChunkBytes: 65_536 };
/**
 * A state above this multiple of its limit is a violation. Nodes reserve memory for what a snapshot
 * still holds, and a larger state would crash them.
 */
const DEADLY_FACTOR = 2.2;

const PREFIX = 'full-memory/';
const VALUE = 'x'.repeat(24_000);
/** The number of concurrent writes. */
const WIDTH = 4;
const PAUSE_MS = 50;

export interface FullMemoryParts {
  readonly cluster: ProcessCluster;
  readonly observer: Observer;
  readonly violations: Violations;
}

export class FullMemory {
  readonly #parts: FullMemoryParts;
  /** Whether the filling client is writing or deleting its keys; undefined while it has none. */
  #step: 'fill' | 'free' | undefined = undefined;
  /** Deleting begins when both are true. */
  #until = { wasFull: false, hasEnded: false };
  #working: Promise<void> = Promise.resolve();
  #isOver = false;

  constructor(parts: FullMemoryParts) {
    this.#parts = parts;
  }

  /** Whether everything that the client wrote is deleted, and writes succeeded after that. */
  get isFree(): boolean {
    return this.#step === undefined;
  }

  fill(): OperatorEffect {
    if (this.#step !== undefined) return nothing('the memory is still full');
    this.#step = 'fill';
    this.#until = { wasFull: false, hasEnded: false };
    this.#working = this.#work();
    return { targets: this.#parts.cluster.ids, undo: () => this.end() };
  }

  /**
   * Stops writing, and begins to delete what was written. If no write was rejected yet, as on a
   * busy machine, that happens after the first rejection.
   */
  end(): void {
    this.#until.hasEnded = true;
    this.#freeIfDue();
  }

  #freeIfDue(): void {
    const { wasFull, hasEnded } = this.#until;
    if (this.#step === 'fill' && wasFull && hasEnded) this.#step = 'free';
  }

  async stop(): Promise<void> {
    this.#isOver = true;
    await this.#working;
  }

  async #work(): Promise<void> {
    for (let i = 0; this.#step !== undefined && !this.#isOver; i++) {
      const { endpoints, clusterName } = this.#parts.cluster;
      try {
        await using client = await connect({ endpoints, clusterName, requestTimeout: '2s' });
        await (this.#step === 'fill'
          ? this.#fill(client.registry, i)
          : this.#free(client.registry));
      } catch (error) {
        if (!(error instanceof HoldfastError)) throw error;
        await sleep(PAUSE_MS);
      }
    }
  }

  async #fill(registry: Registry, attempt: number): Promise<void> {
    for (let i = 0; this.#step === 'fill' && !this.#isOver; i += WIDTH) {
      this.#checkSize();
      const keys = Array.from({ length: WIDTH }, (_, at) => `${PREFIX}${attempt}/${i + at}`);
      try {
        await Promise.all(keys.map((key) => registry.put(key, VALUE)));
      } catch (error) {
        if (!(error instanceof HoldfastError) || error.code !== 'state-full') throw error;
        this.#parts.observer.sometimes.met('memoryFull');
        this.#until.wasFull = true;
        this.#freeIfDue();
        await sleep(PAUSE_MS);
      }
    }
  }

  /**
   * Deletes the filler keys. A full state must accept deletes, and must then accept writes again by
   * itself.
   */
  async #free(registry: Registry): Promise<void> {
    await registry.deletePrefix(PREFIX);
    await registry.put(PREFIX, VALUE);
    await registry.delete(PREFIX);
    this.#step = undefined;
  }

  #checkSize(): void {
    const { cluster, observer, violations } = this.#parts;
    for (const id of cluster.ids) {
      const { usedBytes = 0, limitBytes = Infinity } = observer.status(id)?.state ?? {};
      if (usedBytes <= DEADLY_FACTOR * limitBytes) continue;
      const text = `the state of ${id} takes ${usedBytes} bytes, and ${limitBytes} are allowed`;
      violations.report('memory-limit', text, [id]);
    }
  }
}
