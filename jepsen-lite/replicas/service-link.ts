/** How a process outside the service reaches it: by real clients, which use its discovery. */
import { Endpoints } from '../../src/client/link/endpoints.ts';
import type { RegistryClient } from '../../src/client/registry-client.ts';
import { ClientConnection, type ConnectionHost } from '../simulation/client-connection.ts';
import { simulatedRegistry } from '../simulation/client.ts';
import type { SimulatedProcess } from '../simulation/process-clock.ts';
import { ignore } from '../simulation/unobserved.ts';
import type { Fleet } from './fleet.ts';

export class ServiceLink {
  readonly #fleet: Fleet;
  readonly #incarnation: SimulatedProcess;
  readonly #clusterId: string | undefined;
  readonly #connections = new Set<ClientConnection>();

  /** @param clusterId the only cluster that the process can reach; undefined for any */
  constructor(fleet: Fleet, incarnation: SimulatedProcess, clusterId?: string) {
    this.#fleet = fleet;
    this.#incarnation = incarnation;
    this.#clusterId = clusterId;
    fleet.onReset.add(this.#reset);
  }

  readonly #reset = (address: string): void => {
    for (const connection of this.#connections) {
      if (connection.node?.address === address) connection.reset('connection reset');
    }
  };

  /** Ends the process, with its connections. */
  end(): void {
    this.#incarnation.end();
    this.#fleet.onReset.delete(this.#reset);
    for (const connection of this.#connections) connection.close();
  }

  registry(sessionTtl = 30_000): RegistryClient {
    const incarnation = this.#incarnation;
    const host = this.#host();
    const endpoints = new Endpoints([], incarnation, () =>
      this.#fleet.discovery.lookUp(incarnation),
    );
    return simulatedRegistry({
      incarnation,
      endpoints,
      open: (address, events) => new ClientConnection(host, incarnation, address, events),
      options: { requestTimeout: '10s', sessionTtl },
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
        const { node, clusterId } = running.get(address) ?? {};
        const isInReach = (this.#clusterId ?? clusterId) === clusterId;
        return node?.isStarted === true && isInReach ? node : undefined;
      },
      respondsAt: (address) => !dark.has(address),
      opened: (connection) => this.#connections.add(connection),
      closed: (connection) => this.#connections.delete(connection),
      broken: ignore,
      acceptedDamage: ignore,
    };
  }
}
