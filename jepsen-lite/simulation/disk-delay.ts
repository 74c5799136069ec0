/**
 * Gives a real store the latency and the faults of a simulated disk. The store itself works at one
 * moment of virtual time, somewhere within the write's latency. A crash therefore finds the write
 * either done or not begun, and in both cases unacknowledged.
 */
import { HoldfastError } from '../../src/base/index.ts';
import type { SimulatedDisk } from './disk.ts';
import type { SimulatedProcess } from './process-clock.ts';
import type { World } from './world.ts';

const NO_CHANGE = { records: [], removed: [], added: [] };

export class DiskDelay {
  readonly #disk: SimulatedDisk;
  readonly #incarnation: SimulatedProcess;
  readonly #world: World;
  #last: Promise<unknown> = Promise.resolve();
  /** The error after a failed write; the store then rejects all calls until it is opened again. */
  #poison: HoldfastError | undefined;

  constructor(disk: SimulatedDisk, incarnation: SimulatedProcess, world: World) {
    this.#disk = disk;
    this.#incarnation = incarnation;
    this.#world = world;
  }

  /** Called when the store is opened, for the first time or after a failure. */
  opening(): void {
    this.#poison = undefined;
  }

  /**
   * Runs writes one at a time. Part of each write's simulated latency passes before `work`, and the
   * rest after it.
   */
  write(work: () => Promise<void>): Promise<void> {
    const mine = this.#last.then(() => this.#write(work));
    this.#last = mine.catch(() => undefined);
    return mine;
  }

  async #write(work: () => Promise<void>): Promise<void> {
    const disk = this.#disk;
    if (this.#poison !== undefined) throw this.#poison;
    const latencyMs = disk.latencyMs();
    const beforeMs = latencyMs * disk.dice.random();
    disk.pending = { change: NO_CHANGE };
    await this.pass(beforeMs);
    this.#poison = this.#faultError();
    if (this.#poison !== undefined) disk.hits += 1;
    const isWritten = disk.fault?.type === 'error' && disk.fault.written;
    if (this.#poison === undefined || isWritten) await work();
    await this.pass(latencyMs - beforeMs);
    disk.pending = undefined;
    if (this.#poison !== undefined) throw this.#poison;
  }

  #faultError(): HoldfastError | undefined {
    const type = this.#disk.fault?.type;
    if (type === 'full') return new HoldfastError('disk-full', 'no space left on device');
    return type === 'error' ? new HoldfastError('disk-failed', 'i/o error') : undefined;
  }

  /**
   * Waits for this long, and longer while the disk is stuck. Never resolves after the process has
   * ended.
   */
  pass(ms: number = this.#disk.latencyMs()): Promise<void> {
    return new Promise((resolve) => {
      const resume = (): void => {
        this.#incarnation.run(() => {
          this.#world.wakeFully();
          resolve();
        });
      };
      this.#world.after(ms, () => {
        if (!this.#incarnation.over) this.#disk.whenFree(resume);
      });
    });
  }
}
