/** The clients of one cluster, which reach no other. They count, set TTLs and hold two locks. */
import type { RegistryClient } from '../../../src/client/registry-client.ts';
import { SimulatedProcess } from '../../simulation/process-clock.ts';
import { ignore } from '../../simulation/unobserved.ts';
import type { Fleet } from '../fleet.ts';
import { ServiceLink } from '../service-link.ts';
import { checkExpiringKeys } from './expiring-keys.ts';

/** The default TTL of a session. */
const TTL_MS = 15_000;
const RELEASED = AbortSignal.abort();

export class Witness {
  readonly fleet: Fleet;
  readonly clusterId: string;
  /** The key of its counter, and the last count that was acknowledged. */
  readonly key: string;
  acknowledged = 0;
  /** The acknowledged increments that every later cluster must have. */
  writes: { readonly count: number; readonly date: number }[] = [];
  wroteAtMs: number = -Infinity;
  failures = 0;
  /** Whether its cluster is cut off from the storage, and may serve beside the next one. */
  isCutOff = false;
  /** The last grant of each lock. */
  readonly grants: Map<string, { readonly token: number; readonly signal: AbortSignal }> =
    new Map();
  readonly #all: readonly Witness[];
  readonly #process: SimulatedProcess;
  readonly #link: ServiceLink;
  readonly #registry: RegistryClient;
  #hasChecked = false;

  /** @param all those of all clusters in their order, to which the caller adds this one */
  constructor(fleet: Fleet, clusterId: string, all: readonly Witness[]) {
    this.fleet = fleet;
    this.clusterId = clusterId;
    this.#all = all;
    this.key = `count/${all.length}`;
    this.#process = new SimulatedProcess(fleet.world, 'witness', { wakes: true });
    this.#link = new ServiceLink(fleet, this.#process, clusterId);
    this.#registry = this.#link.registry(TTL_MS);
    void this.#repeat(() => this.#write());
    void this.#repeat(() =>
      checkExpiringKeys(this.#registry, fleet).then(() => this.#pause(2_000)),
    );
    void this.#repeat(() => this.#hold('long', 3_600_000));
    void this.#repeat(() => this.#hold('short', 3_000));
  }

  /** Stops the clients if their cluster is gone, and they hold no lock. */
  endIfIdle(): void {
    if (this.#process.over || this.#all.at(-1) === this) return;
    if (this.fleet.all().some(({ clusterId }) => clusterId === this.clusterId)) return;
    if ([...this.grants.values()].every(({ signal }) => signal.aborted)) this.#link.end();
  }

  #pause(ms: number): Promise<void> {
    return new Promise((resolve) => this.#process.setTimer(ms, resolve));
  }

  async #repeat(work: () => Promise<void>): Promise<never> {
    for (;;) {
      const isStopping = this.fleet.all().every(({ isLeaving }) => isLeaving);
      await this.#pause(this.#process.random() * (isStopping ? 200 : 1_500));
      await work().catch(() => this.failures++);
    }
  }

  async #write(): Promise<void> {
    const { violations, world } = this.fleet;
    for (const earlier of this.#hasChecked ? [] : this.#all.slice(0, this.#all.indexOf(this))) {
      this.#expect(earlier, Number((await this.#registry.get(earlier.key))?.text() ?? 0));
    }
    this.#hasChecked = true;
    const count = await this.#registry.increment(this.key);
    this.#expect(this, count - 1);
    this.acknowledged = count;
    this.wroteAtMs = world.now;
    if (this.isCutOff) return;
    this.writes.push({ count, date: this.#process.date() });
    if (this.#all.at(-1) !== this)
      violations.report('one-owner', 'a cluster acknowledges a write after the next has begun');
  }

  #expect(writer: Witness, found: number): void {
    const { count = 0 } = writer.writes.at(-1) ?? {};
    const text = `${writer.key} is ${found}, although ${count} was acknowledged and must be kept`;
    if (found < count) this.fleet.violations.report('writes-kept', text);
  }

  async #hold(name: string, forMs: number): Promise<void> {
    const { violations } = this.fleet;
    const lock = await this.#registry.lock(name);
    for (const other of this.isCutOff ? [this] : this.#all) {
      const { token = 0, signal } = other.grants.get(name) ?? {};
      if (token >= lock.token)
        violations.report('tokens-grow', `the token ${lock.token} follows the token ${token}`);
      if (other !== this && !other.isCutOff && signal?.aborted === false)
        violations.report('one-holder', `the lock '${name}' is held in two clusters`);
    }
    this.grants.set(name, lock);
    await this.#pause(forMs);
    this.grants.set(name, { token: lock.token, signal: RELEASED });
    await lock.unlock().catch(ignore);
  }
}
