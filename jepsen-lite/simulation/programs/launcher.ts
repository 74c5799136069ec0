/** Starts the programs of a run. Each node hosts one program at a time. */
import { NEWEST_LEVEL } from '../../../src/base/index.ts';
import type { ProgramKind } from '../../checkers/callers/records.ts';
import { bothDirections } from '../../faults/partition-links.ts';
import { onlyKinds } from '../../faults/simulated-groups.ts';
import type {
  Interruption,
  Program,
  Programs,
  ProgramSetup,
} from '../../workloads/holds/programs.ts';
import type { SimulatedClient } from '../client-network.ts';
import type { SimulatedCluster } from '../cluster.ts';
import type { SimulatedNode } from '../node.ts';
import type { Operator } from '../operator.ts';
import { RandomSource, randomByTime } from '../random.ts';
import { stateBudgetOf } from '../state-budget.ts';
import { SimulatedProgram, type NodeFaults, type ProgramParts } from './program.ts';

const MAX_RESTART_MS = 200;
/** With the extra `cutOffNodes`, the share of programs with a node that must take a detour. */
const CUT_OFF = 0.9;

export class ProgramLauncher implements NodeFaults {
  /** True until the run's faults end. After that, programs bring no faults of their own. */
  areActive = false;
  /** Drills need their programs as they ask for them. */
  areDrillsOver = false;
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
      start: (kind, setup = {}) => this.#start(kind, client, setup),
      connect: (setup) => this.#connect(client, setup),
      hasNewestLevel: () => this.#atNewestLevel().length > 0,
      interrupting: (interruption, work) => this.#interrupting(client, interruption, work),
      transfer: () => this.transfer(),
      pauseOthers: (id, forMs) => this.#pauseOthers(id, forMs),
      voters: () => this.#cluster.leader()?.raft.status().membership?.voters ?? [],
      endForGood: (id) => this.#operator.end(id, false),
      restart: (id) => this.#restart(id),
      hasMemoryLimit: stateBudgetOf(this.#cluster.configuration) !== undefined,
    };
  }

  #restart(id: string): boolean {
    this.#cluster.start(id);
    const [node, leader] = [this.#cluster.at(id).node, this.#cluster.leader()];
    if (node?.isStarted !== true || leader === undefined) return false;
    return node.raft.status().ready !== false && node.raft.appliedIndex >= leader.raft.appliedIndex;
  }

  #atNewestLevel(): SimulatedNode[] {
    return this.#cluster
      .running()
      .filter((one) => one.isStarted && one.application.levels?.now() === NEWEST_LEVEL);
  }

  async #start(
    kind: ProgramKind,
    client: SimulatedClient,
    setup: ProgramSetup,
  ): Promise<Program | undefined> {
    const ready = this.#atNewestLevel();
    if (kind === 'client')
      return ready.length === 0 ? undefined : await this.#connect(client, setup);
    const free = ready.filter(
      ({ id, onEnd, incarnation }) =>
        onEnd === undefined && !incarnation.standsStill && this.#suits(id, setup),
    );
    if (free.length === 0) return undefined;
    const node = this.#dice.pick(free);
    const isCutOff = this.#cutOffSoon(node.id);
    return await this.#launch({
      kind: isCutOff ? 'embedded' : kind,
      // With one node cut off, frequent restarts of the others would leave no majority.
      sparesNode: isCutOff,
      client,
      node,
      options: setup.options,
      isHasty: setup.isHasty,
    });
  }

  /**
   * Returns whether the node is chosen to lose its link to the leader for a few seconds. Programs
   * have short lives, so the run's own partitions would rarely make one take a detour.
   */
  #cutOffSoon(id: string): boolean {
    const { configuration, network, world } = this.#cluster;
    if (configuration.extras?.includes('cutOffNodes') !== true) return false;
    if (!this.areActive || !this.areDrillsOver || !this.#dice.chance(CUT_OFF)) return false;
    world.after(this.#dice.magnitude(1, 1_000), () => {
      const leader = this.#cluster.leader()?.id ?? id;
      if (!this.areActive || leader === id || network.hasCuts) return;
      const links = bothDirections([id], [leader]);
      world.logged(`${world.now.toFixed(1)} FAULT ${id} is cut off from ${leader}`);
      for (const link of links) network.cut(...link);
      world.after(this.#dice.between(1_500, 4_000), () => {
        if (this.areActive) for (const link of links) network.heal(...link);
      });
    });
    return true;
  }

  async #connect(client: SimulatedClient, setup: ProgramSetup): Promise<Program | undefined> {
    const members = [...this.#cluster.initialMembers.keys()].filter((id) => this.#suits(id, setup));
    if (members.length === 0) return undefined;
    const only = setup.isPinned === true ? this.#dice.pick(members) : undefined;
    return await this.#launch({
      kind: 'client',
      client,
      node: undefined,
      options: setup.options,
      isHasty: setup.isHasty,
      only,
    });
  }

  #suits(id: string, { isOnFollower, node = id }: ProgramSetup): boolean {
    return id === node && (isOnFollower !== true || id !== this.#cluster.leader()?.id);
  }

  async #launch(
    parts: Omit<ProgramParts, 'name' | 'cluster' | 'faults'>,
  ): Promise<Program | undefined> {
    const name = `${this.#prefix}${++this.#started}`;
    const program = new SimulatedProgram({ ...parts, name, cluster: this.#cluster, faults: this });
    if (await program.start()) return program;
    program.exit();
    return undefined;
  }

  async #interrupting<T>(
    client: SimulatedClient,
    interruption: Interruption,
    work: () => Promise<T>,
  ): Promise<T> {
    const { configuration, network } = this.#cluster;
    const mayCut = onlyKinds(configuration.faultGroups)?.has('clientCut') !== false;
    if (!this.areActive || !mayCut) return await work();
    if (interruption.type === 'forwarded') network.breaksAfterForward.add(client);
    else client.interruption = interruption;
    try {
      return await work();
    } finally {
      network.breaksAfterForward.delete(client);
      client.interruption = undefined;
    }
  }

  transfer(): boolean {
    const leader = this.#cluster.leader();
    const others = leader?.raft.status().membership?.voters.filter((id) => id !== leader.id) ?? [];
    if (!this.areActive || others.length === 0) return false;
    this.#operator.members.transfer(this.#dice.pick(others));
    return true;
  }

  #pauseOthers(id: string, forMs: number): boolean {
    const cluster = this.#cluster;
    // The faults of the bootstrap also occur during drills.
    if (cluster.configuration.extras?.includes('founding') === true) return false;
    const { role, ready, unhealthy } = cluster.at(id).node?.raft.status() ?? {};
    if (role !== 'follower' || ready !== true || unhealthy !== undefined) return false;
    return cluster.running().every((node) => node.id === id || this.pauseNode(node, forMs));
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
