/** The clients of one cluster: real clients outside the service, which find it by discovery. */
import type { Operation } from '../history/operation.ts';
import { SimulatedProcess } from '../simulation/process-clock.ts';
import { Recorder } from '../simulation/recorder.ts';
import { ClientRecord } from '../workloads/client-record.ts';
import { evaluate } from '../workloads/evaluate.ts';
import { registerWorkload } from '../workloads/register.ts';
import { setWorkload } from '../workloads/set.ts';
import type { Workload, WorkloadContext } from '../workloads/workload.ts';
import type { Fleet } from './fleet.ts';
import { BALLAST } from './scenario.ts';
import { ServiceLink } from './service-link.ts';

const CLIENTS = 2;
/** Stretches the pauses of the workloads, since a deploy takes long. */
const PACE = 150;

export class Clients {
  readonly #fleet: Fleet;
  readonly #incarnation: SimulatedProcess;
  readonly #recorder: Recorder;
  readonly #workload: Workload;
  readonly #link: ServiceLink;
  readonly #prober: WorkloadContext;
  #isStarted = false;

  constructor(fleet: Fleet) {
    this.#fleet = fleet;
    this.#incarnation = new SimulatedProcess(fleet.world, 'clients', { wakes: true });
    this.#recorder = new Recorder(fleet.world, undefined);
    this.#workload = fleet.scenario.workload === 'set' ? setWorkload() : registerWorkload();
    this.#link = new ServiceLink(fleet, this.#incarnation);
    this.#prober = this.#context();
  }

  history(): Operation[] {
    return this.#recorder.history();
  }

  /**
   * Returns the first call from this index on that has failed. A discovery that omits records may
   * hide the cluster from a new client, so only those count that have been served before.
   */
  firstFailure(from: number): Operation | undefined {
    const served = new Set<Operation['process']>();
    const mayHide = this.#fleet.scenario.omitted > 0;
    for (const [index, call] of this.history().entries()) {
      if (call.error === undefined) served.add(call.process);
      else if (index >= from && (!mayHide || served.has(call.process))) return call;
    }
    return undefined;
  }

  /**
   * Runs the workload's final reads, then takes a lock and returns its fencing token. The first
   * call also starts the workload. Rejects if the cluster does not serve.
   */
  async probe(): Promise<number> {
    const { registry } = this.#prober;
    if (!this.#isStarted) await this.#start();
    await this.#workload.finish?.(this.#prober);
    const lock = await registry.lock('probe');
    await lock.unlock();
    return lock.token;
  }

  async #start(): Promise<void> {
    const { scenario, violations } = this.#fleet;
    this.#isStarted = true;
    // A recovered cluster has the keys of the earlier clients.
    await this.#prober.registry.deletePrefix(`${scenario.workload}/`, { timeout: '1m' });
    for (let i = 0; scenario.fillMs > 0 && i < BALLAST.keys; i++) {
      await this.#prober.registry.put(`ballast/${i}`, 'x'.repeat(BALLAST.bytes), { timeout: '1m' });
    }
    for (let client = 0; client < CLIENTS; client++) {
      this.#workload.run(this.#context(), client).catch((error: unknown) => {
        violations.report('workload', `client ${client} failed: ${String(error)}`);
      });
    }
  }

  /** Ends the clients, and checks what they have seen. */
  end(): void {
    this.#link.end();
    const { broken } = evaluate(this.#workload, this.history());
    if (broken !== undefined) this.#fleet.violations.report(broken.checker, broken.message);
  }

  #context(): WorkloadContext {
    const incarnation = this.#incarnation;
    const registry = this.#link.registry();
    const record = new ClientRecord(this.#recorder, 'any');
    return {
      registry,
      machine: (definition) => registry.machine(definition),
      node: 'any',
      random: () => incarnation.random(),
      pause: (ms) => new Promise((resolve) => incarnation.setTimer(ms * PACE, resolve)),
      stopped: () => incarnation.over,
      invoke: (f, what, call, output) => record.invoke(f, what, call, output),
      note: (f, what) => record.note(f, what),
    };
  }
}
