/** Many real clients that flood a simulated cluster, whose state machine is slow. */
import type { HoldfastError } from '../../src/base/index.ts';
import { defineStateMachine } from '../../src/machine/index.ts';
import { countCommands } from '../../src/registry/schema/codec/command.ts';
import type { Machines } from '../../src/server/lifecycle/machine-options.ts';
import { ClientNetwork } from './client-network.ts';
import { SimulatedCluster } from './cluster.ts';
import { drawConfiguration } from './configuration.ts';

const STEP_MS = 10;
const ANY = {
  '~standard': { version: 1, vendor: 'jepsen-lite', validate: (value: unknown) => ({ value }) },
} as const;

export interface Tally {
  served: number;
  unknown: number;
  rejected: number;
}

function tallyMachine(work: () => void) {
  return defineStateMachine({
    name: 'tally',
    version: 1,
    command: ANY,
    state: () => ({ count: 0 }),
    apply(state) {
      work();
      return ++state.count;
    },
  });
}

export class Flood {
  readonly cluster: SimulatedCluster;
  readonly network: ClientNetwork;
  readonly tally: Tally = { served: 0, unknown: 0, rejected: 0 };
  /** How many calls of each client were served. */
  readonly servedOf: number[] = [];
  readonly #calls: (() => Promise<unknown>)[] = [];
  #sent = 0;

  /** @param commandMs the time for which each command blocks a node */
  constructor(seed: number, nodes: number, commandMs: number) {
    const drawn = drawConfiguration(seed, { workload: 'register', nodes, clients: 0, extras: [] });
    const disk = { minLatencyMs: 1, maxLatencyMs: 3, isSynchronous: false };
    const configuration = {
      ...drawn,
      settings: {},
      limits: {},
      serviceLimits: undefined,
      client: {},
      network: { minLatencyMs: 1, maxLatencyMs: 1 },
      disks: drawn.disks.map(() => disk),
      clockRates: [],
      newestLevels: undefined,
    };
    const machinesOf = (id: string): Machines => ({
      tally: tallyMachine(() => this.cluster.at(id).node!.incarnation.work(commandMs)),
    });
    this.cluster = new SimulatedCluster(seed, configuration, { machinesOf });
    this.network = new ClientNetwork(this.cluster);
  }

  /** @param isPinned whether each client uses one node, which may have to forward its calls */
  async start(clients: number, isPinned = false): Promise<void> {
    const { hosts, world } = this.cluster;
    const ids = [...hosts.keys()];
    for (const host of hosts.values()) {
      const observers = this.cluster.observersOf(host);
      host.observers = {
        ...observers,
        machine: { ...observers.machine, commandsIn: countCommands },
      };
      this.cluster.start(host.id);
    }
    await world.run(10_000);
    for (let i = 0; i < clients; i++) {
      const { registry } = this.network.addBeside(`c${i}`, isPinned ? [ids[i % ids.length]!] : ids);
      const tally = registry.machine(tallyMachine(() => undefined));
      this.#calls.push(() => tally.propose({}));
    }
    await this.burst(clients);
    this.tally.served = 0;
  }

  #call(): Promise<unknown> {
    const client = this.#sent++ % this.#calls.length;
    return this.#calls[client]!().then(
      () => {
        this.servedOf[client] = (this.servedOf[client] ?? 0) + 1;
        return this.tally.served++;
      },
      ({ outcome }: HoldfastError) => this.tally[outcome === 'unknown' ? 'unknown' : 'rejected']++,
    );
  }

  /** Makes so many calls at once, and waits for their ends. */
  async burst(length: number): Promise<void> {
    let isOver = false;
    void Promise.all(Array.from({ length }, () => this.#call())).then(() => (isOver = true));
    this.cluster.world.wake();
    await this.cluster.world.until('the burst has ended', () => isOver);
  }

  /** Makes calls at a rate. Returns how many calls were served in a second. */
  async run(perSecond: number, forMs: number): Promise<number> {
    const before = this.tally.served;
    for (let ms = 0; ms < forMs; ms += STEP_MS) {
      for (let i = 0; i < (perSecond * STEP_MS) / 1_000; i++) void this.#call();
      this.cluster.world.wake();
      await this.cluster.world.run(STEP_MS);
    }
    return (1_000 * (this.tally.served - before)) / forMs;
  }
}
