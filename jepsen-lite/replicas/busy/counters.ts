/** Clients that each increment a counter, and check that no acknowledged increment is lost. */
import { SimulatedProcess } from '../../simulation/process-clock.ts';
import { ignore } from '../../simulation/unobserved.ts';
import type { Fleet } from '../fleet.ts';
import { ServiceLink } from '../service-link.ts';

const PAUSE_MS = 500;

export class Counters {
  readonly #fleet: Fleet;
  /** The last acknowledged count of each key. */
  readonly #counts = new Map<string, number>();
  #isStopped = false;

  /** Starts a client in each replica's process, and one in an idle process. */
  constructor(fleet: Fleet) {
    this.#fleet = fleet;
    for (const { incarnation } of fleet.all()) void this.#count(incarnation);
    void this.#count(new SimulatedProcess(fleet.world, 'counter', { wakes: true }));
  }

  /** Stops counting, and reads all counters. Rejects if the cluster does not serve. */
  async verify(): Promise<void> {
    this.#isStopped = true;
    const process = new SimulatedProcess(this.#fleet.world, 'reader', { wakes: true });
    const link = new ServiceLink(this.#fleet, process);
    const registry = link.registry();
    if (this.#counts.size === 0) throw new Error('no increment was acknowledged');
    for (const [key, acknowledged] of this.#counts) {
      const entry = await registry.get(key);
      this.#expect(key, Number(entry?.text() ?? 0), acknowledged);
    }
    link.end();
  }

  async #count(process: SimulatedProcess): Promise<void> {
    const registry = new ServiceLink(this.#fleet, process).registry();
    const key = `busy/${process.name}`;
    while (!this.#isStopped) {
      const count = await registry.increment(key).catch(ignore);
      this.#fleet.met(typeof count === 'number' ? 'counted' : 'countFailed');
      if (typeof count === 'number') {
        this.#expect(key, count - 1, this.#counts.get(key) ?? 0);
        this.#counts.set(key, count);
      }
      await new Promise<void>((resolve) => process.setTimer(PAUSE_MS, resolve));
    }
  }

  #expect(key: string, found: number, acknowledged: number): void {
    if (found >= acknowledged) return;
    const text = `${key} is ${found}, although ${acknowledged} was acknowledged`;
    this.#fleet.violations.report('writes-kept', text);
  }
}
