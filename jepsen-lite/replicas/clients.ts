/** The clients of one cluster: real clients outside the service, which find it by discovery. */
import { Endpoints } from '../../src/client/link/endpoints.ts';
import type { RegistryClient } from '../../src/client/registry-client.ts';
import type { Operation } from '../history/operation.ts';
import { ClientConnection, type ConnectionHost } from '../simulation/client-connection.ts';
import { simulatedRegistry } from '../simulation/client.ts';
import { SimulatedProcess } from '../simulation/process-clock.ts';
import { Recorder } from '../simulation/recorder.ts';
import { ignore } from '../simulation/unobserved.ts';
import { ClientRecord } from '../workloads/client-record.ts';
import { evaluate } from '../workloads/evaluate.ts';
import { registerWorkload } from '../workloads/register.ts';
import { setWorkload } from '../workloads/set.ts';
import type { Workload, WorkloadContext } from '../workloads/workload.ts';
import type { Fleet } from './fleet.ts';
import { BALLAST } from './scenario.ts';

const CLIENTS = 2;
/** Stretches the pauses of the workloads, since a deploy takes long. */
const PACE = 150;

export class Clients {
  readonly #fleet: Fleet;
  readonly #incarnation: SimulatedProcess;
  readonly #recorder: Recorder;
  readonly #workload: Workload;
  readonly #connections = new Set<ClientConnection>();
  readonly #prober: WorkloadContext;
  #isStarted = false;

  constructor(fleet: Fleet) {
    this.#fleet = fleet;
    this.#incarnation = new SimulatedProcess(fleet.world, 'clients', { wakes: true });
    this.#recorder = new Recorder(fleet.world, undefined);
    this.#workload = fleet.scenario.workload === 'set' ? setWorkload() : registerWorkload();
    this.#prober = this.#context();
    fleet.onReset = (address) => {
      for (const connection of this.#connections) {
        if (connection.node?.address === address) connection.reset('connection reset');
      }
    };
  }

  history(): Operation[] {
    return this.#recorder.history();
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
    this.#incarnation.end();
    for (const connection of this.#connections) connection.close();
    const { broken } = evaluate(this.#workload, this.history());
    if (broken !== undefined) this.#fleet.violations.report(broken.checker, broken.message);
  }

  #context(): WorkloadContext {
    const incarnation = this.#incarnation;
    const registry = this.#registry();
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

  #registry(): RegistryClient {
    const incarnation = this.#incarnation;
    const host = this.#host();
    const endpoints = new Endpoints([], incarnation, () =>
      this.#fleet.discovery.lookUp(incarnation),
    );
    return simulatedRegistry({
      incarnation,
      endpoints,
      open: (address, events) => new ClientConnection(host, incarnation, address, events),
      options: { requestTimeout: '10s', sessionTtl: '30s' },
      connectTimeoutMs: 1_000,
      silenceMs: 2_000,
    });
  }

  /**
   * Returns the simulated network for client connections. Here a spare rejects a connection,
   * whereas a real spare names the leader.
   */
  #host(): ConnectionHost {
    const { world, network, running, dark } = this.#fleet;
    return {
      world,
      random: world.random,
      latencyMs: () => network.latencyMs(world.random),
      nodeAt: (address) => {
        const node = running.get(address)?.node;
        return node?.isStarted === true ? node : undefined;
      },
      respondsAt: (address) => !dark.has(address),
      opened: (connection) => this.#connections.add(connection),
      closed: (connection) => this.#connections.delete(connection),
      broken: ignore,
      acceptedDamage: ignore,
    };
  }
}
