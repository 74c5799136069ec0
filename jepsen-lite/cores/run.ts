/**
 * A random run of the consensus core alone. Without nodes, codecs and clients it meets far more
 * elections and changes per second than a simulated cluster, and far longer orders than `explore`.
 */
import { messageOf } from '../../src/base/index.ts';
import { isJoint, isMember } from '../../src/raft/index.ts';
import { RandomSource, randomFor } from '../simulation/random.ts';
import type { RunSummary } from '../simulation/run-summary.ts';
import { CoreCluster } from './cluster.ts';
import { CLOCK_FAULTS, CORE_FAULTS, type CoreFault } from './faults.ts';
import type { CoreHost, CoreNode } from './node.ts';
import { CoreOperator } from './operator.ts';

const CLUSTERS = 8;
/** Each round ends with a check of progress, since the next election would hide a stall. */
const ROUNDS = 6;
const STEPS_OF_ROUND = 1_500;
const HEALING_TICKS = 1_000;
const MAX_STEPS_OF_TICK = 100_000;

interface CoreRunOptions {
  readonly seed: number;
  readonly clusters?: number | undefined;
}

/** Returns the summary of the first cluster with a violation, or else of the last. */
export async function runCores({ seed, clusters = CLUSTERS }: CoreRunOptions): Promise<RunSummary> {
  for (let number = 1; ; number++) {
    const summary = new CoreRun(new RandomSource(randomFor(seed, `cores ${number}`))).run();
    if (summary.violation !== undefined || number === clusters) return summary;
  }
}

class CoreRun {
  readonly #dice: RandomSource;
  readonly #voters: number;
  readonly #cluster: CoreCluster;
  readonly #operator: CoreOperator;
  readonly #hasLeases: boolean;
  #faults = 0;
  #calls = 0;

  constructor(dice: RandomSource) {
    this.#dice = dice;
    this.#voters = dice.pick([1, 2, 3, 3, 3, 3, 4, 5, 5]);
    this.#cluster = new CoreCluster(dice, this.#voters, drawOptions(dice));
    this.#operator = new CoreOperator(this.#cluster);
    this.#hasLeases = dice.chance(0.6);
  }

  run(): RunSummary {
    const { violations, safety } = this.#cluster;
    try {
      for (let round = 0; round < ROUNDS && !violations.isOver; round++) {
        this.#disturb();
        this.#heal();
      }
    } catch (error) {
      violations.report('node-died', messageOf(error));
    }
    return {
      violation: violations.first,
      situations: safety.sometimes.counts(),
      nodes: this.#voters,
      faults: this.#faults,
      operations: this.#calls,
      durationMs: 0,
    };
  }

  /** Each round has its own kinds of faults and its own rates, so that none hides the others. */
  #disturb(): void {
    const [cluster, dice] = [this.#cluster, this.#dice];
    const all = this.#hasLeases ? CORE_FAULTS : [...CORE_FAULTS, ...CLOCK_FAULTS];
    const faults = dice.shuffled(all).slice(0, 2 + dice.below(all.length));
    const shares = {
      fault: dice.magnitude(0.003, 0.03),
      ambush: dice.magnitude(0.03, 0.5),
      call: dice.magnitude(0.01, 0.15),
      earlyTick: dice.magnitude(0.002, 0.05),
    };
    cluster.disorder = dice.pick([0, 0, 0.05, 0.5]);
    for (let step = 0; step < STEPS_OF_ROUND && !cluster.violations.isOver; step++) {
      const { stirredNode } = cluster;
      cluster.stirredNode = undefined;
      if (dice.chance(stirredNode === undefined ? shares.fault : shares.ambush)) {
        this.#inject(dice.pick(faults), dice.chance(0.6) ? stirredNode : undefined);
      } else if (dice.chance(shares.call)) {
        this.#call(this.#someNode());
      } else if (dice.chance(shares.earlyTick) || !cluster.advance()) {
        this.#tick();
      }
    }
  }

  #someNode(): CoreNode {
    const { leader, nodes } = this.#cluster;
    return (this.#dice.chance(0.4) ? leader : undefined) ?? this.#dice.pick(nodes);
  }

  #inject(fault: CoreFault, node = this.#someNode()): void {
    const cluster = this.#cluster;
    const ticks = Math.ceil(cluster.options.electionTicks * this.#dice.magnitude(0.2, 6));
    this.#faults += 1;
    fault({ cluster, operator: this.#operator, node, ticks });
  }

  #call(node: CoreNode): void {
    const kind = this.#dice.random();
    if (kind < 0.15) node.takeSnapshot();
    else if (kind < 0.65 && node.raft?.role === 'leader') this.#propose(node);
    else this.#read(node);
  }

  #propose(node: CoreNode): void {
    const commands = Array.from({ length: 1 + this.#dice.below(3) }, () =>
      Buffer.from(`${this.#calls++}`.padEnd(this.#dice.below(30))),
    );
    node.input((raft) => raft.propose(commands, Math.max(this.#cluster.ticks, raft.lastTime)));
  }

  #read(node: CoreNode): void {
    node.input((raft) => {
      this.#cluster.safety.readBegun(++this.#calls, raft);
      raft.read(this.#calls);
    });
  }

  /** Checks before the tick, which may end a lease. */
  #tick(): void {
    const { nodes, safety } = this.#cluster;
    for (const { id, raft } of nodes) {
      if (raft?.role !== 'leader') continue;
      safety.checkProgress(id, raft);
      if (this.#hasLeases) safety.checkLease(id, raft);
    }
    this.#cluster.tick();
  }

  /** Ends all faults. The members must then agree, also on one more command and read. */
  #heal(): void {
    const cluster = this.#cluster;
    cluster.runTimers(Infinity);
    this.#converge();
    if (cluster.violations.isOver) return;
    this.#propose(cluster.leader!);
    for (const node of cluster.nodes) this.#read(node);
    this.#converge();
  }

  #converge(): void {
    const cluster = this.#cluster;
    const { violations } = cluster;
    for (let ticks = 0; !violations.isOver; ticks++) {
      for (let steps = 0; cluster.advance(); steps++) {
        if (steps === MAX_STEPS_OF_TICK) return violations.report('liveness', 'no node rests');
      }
      const lack = this.#lack();
      if (lack === undefined) return;
      if (ticks === HEALING_TICKS) violations.report('liveness', `all is healed, but ${lack}`);
      this.#operator.readmit();
      this.#tick();
    }
  }

  /** What a healed cluster has yet to do; undefined if nothing. */
  #lack(): string | undefined {
    const { leader, nodes, safety } = this.#cluster;
    if (leader === undefined) return 'no node leads';
    const { membership, lastIndex, term, transferTo, progress } = leader.raft!.status();
    const isChanging = isJoint(membership) || membership.promotable.length > 0;
    if (isChanging || this.#operator.wiped !== undefined) return 'a change of members does not end';
    if (transferTo !== undefined) return 'a transfer does not end';
    const reading = new Set([...safety.openReads.values()].map(({ raft }) => raft));
    for (const { id, raft, applied } of nodes) {
      if (!isMember(membership, id)) continue;
      if (raft!.term !== term || applied !== lastIndex) return `${id} does not catch up`;
      if (reading.has(raft!)) return `a read at ${id} does not end`;
      const { match = lastIndex, inflightMessages = 0 } = progress[id] ?? {};
      if (match !== lastIndex || inflightMessages > 0) return `the leader still waits for ${id}`;
    }
    return undefined;
  }
}

/** Each limit is so small in some runs that everything comes in pieces. */
function drawOptions(dice: RandomSource): CoreHost['options'] {
  const limit = (least: number, most: number): number =>
    dice.chance(0.5) ? Math.round(dice.between(least, most)) : 10_000;
  const settings = { heartbeatTicks: 1 + dice.below(2), leaseMarginTicks: 1 };
  return {
    ...settings,
    electionTicks: 4 + dice.below(6),
    tickSettingsOf: (electionTicks) => ({ ...settings, electionTicks }),
    random: dice.random,
    maxAppendBytes: limit(1, 40),
    maxInflightMessages: 1 + dice.below(6),
    maxInflightBytes: limit(1, 60),
    maxUncommittedBytes: limit(30, 300),
    maxCommittedBytes: limit(1, 40),
    maxCachedBytes: limit(0, 50),
    isRestarted: true,
    checkInvariants: true,
  };
}
