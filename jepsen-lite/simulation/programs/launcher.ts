/** Starts the programs of a run. Each node hosts one program at a time. */
import { NEWEST_LEVEL } from '../../../src/base/index.ts';
import type { ProgramKind } from '../../checkers/callers/records.ts';
import type { Program, Programs } from '../../workloads/holds/programs.ts';
import type { SimulatedClient } from '../client-network.ts';
import type { SimulatedCluster } from '../cluster.ts';
import type { SimulatedNode } from '../node.ts';
import type { Operator } from '../operator.ts';
import { RandomSource, randomByTime } from '../random.ts';
import { SimulatedProgram, type NodeFaults } from './program.ts';

const MAX_RESTART_MS = 200;

export class ProgramLauncher implements NodeFaults {
  /** Whether the run is in its fault phase. Outside of it, programs leave their nodes alone. */
  areActive = false;
  readonly #cluster: SimulatedCluster;
  readonly #operator: Operator;
  readonly #dice: RandomSource;
  readonly #prefix: string;
  #started = 0;

  /** @param prefix begins the names of the programs */
  constructor(cluster: SimulatedCluster, operator: Operator, prefix = 'p') {
    this.#prefix = prefix;
    this.#cluster = cluster;
    this.#operator = operator;
    this.#dice = new RandomSource(randomByTime(cluster.seed, 'programs', () => cluster.world.now));
  }

  /** Returns the calls for one of the run's clients. */
  of(client: SimulatedClient): Programs {
    return {
      start: (kind) => this.#start(kind, client),
      transfer: () => this.transfer(),
    };
  }

  async #start(kind: ProgramKind, client: SimulatedClient): Promise<Program | undefined> {
    const cluster = this.#cluster;
    const ready = cluster
      .running()
      .filter((one) => one.isStarted && one.application.levels?.now() === NEWEST_LEVEL);
    const free = ready.filter(
      ({ onEnd, incarnation }) => onEnd === undefined && !incarnation.standsStill,
    );
    if ((kind === 'client' ? ready : free).length === 0) return undefined;
    const node = kind === 'client' ? undefined : this.#dice.pick(free);
    const name = `${this.#prefix}${++this.#started}`;
    const program = new SimulatedProgram({ name, kind, cluster, faults: this, client, node });
    if (await program.start()) return program;
    program.exit();
    return undefined;
  }

  transfer(): boolean {
    const leader = this.#cluster.leader();
    const others = leader?.raft.status().membership?.voters.filter((id) => id !== leader.id) ?? [];
    if (!this.areActive || others.length === 0) return false;
    this.#operator.members.transfer(this.#dice.pick(others));
    return true;
  }

  pauseNode(node: SimulatedNode, forMs: number): boolean {
    const { world } = this.#cluster;
    if (!this.#mayFail(node) || this.#operator.copies.original === node.id) return false;
    const { timeline } = this.#cluster.at(node.id);
    node.incarnation.pause(world.now + forMs, false);
    timeline.life(world.now, 'paused');
    world.after(forMs, () => node.incarnation.over || timeline.life(world.now, 'up'));
    return true;
  }

  endNode(node: SimulatedNode): boolean {
    if (!this.#mayFail(node)) return false;
    this.#operator.end(node.id, false);
    const restart = (): void => void (this.areActive && this.#cluster.start(node.id));
    this.#cluster.world.after(this.#dice.between(0, MAX_RESTART_MS), restart);
    return true;
  }

  #mayFail(node: SimulatedNode): boolean {
    return this.areActive && this.#cluster.hosts.get(node.id)?.node === node;
  }
}
