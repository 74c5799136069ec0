/** What a seed draws for a run of identical replicas: the service, and the steps that it takes. */
import type { NodeSettings } from '../../src/node/index.ts';
import { RandomSource, randomFor } from '../simulation/random.ts';

/** Data that makes a new member's initial sync slow. */
export const BALLAST = { keys: 20, bytes: 4_000 } as const;

export type Change =
  /**
   * The first replicas start. `oldProcesses`: in a rollout over processes that have no replica.
   * `oneAtATime`: each starts once the one before is ready.
   */
  | { readonly type: 'create'; readonly obstacle?: 'oldProcesses' | 'oneAtATime' }
  | Deploy
  | BadRelease
  | Peak
  /** One or two of three replicas stop, and return on their stores after the third has died. */
  | { readonly type: 'reboot' }
  /** Empty replicas start behind a partition, where discovery lists only their side. */
  | { readonly type: 'hiddenPartition' }
  | { readonly type: 'scale'; readonly size: number }
  /** Each replica is stopped, and started on its store: one after another, or all at once. */
  | { readonly type: 'restart'; readonly how: 'rolling' | 'together' | 'powerLoss' }
  /** The leader gets SIGKILL, and is replaced by one with an empty store. */
  | { readonly type: 'killLeader' }
  /**
   * This many replicas survive, or else all but a majority of the voters. The others are replaced
   * by replicas with empty stores.
   */
  | { readonly type: 'disaster'; readonly survivors?: number }
  | Outage
  /** A deploy of replicas that have too little memory for the state. */
  | { readonly type: 'smallDeploy' }
  /** Nothing changes for longer than a deploy is assumed to last. */
  | { readonly type: 'idle' };

/** All replicas end, and some stores return where they do not belong. */
export type Outage =
  /** Discovery lists only running replicas, and a spare returns on its store before the rest. */
  | { readonly type: 'blackout' }
  /** Three replicas start on copies of a single replica's store. */
  | { readonly type: 'copy' }
  /** New replicas restore a backup. Later the old ones return on their stores. */
  | { readonly type: 'restore' };

export interface Deploy {
  readonly type: 'deploy';
  /** How many replicas may run beyond the size, as a share of it. With 0, one stops first. */
  readonly surge: number;
  /** Whether the new replicas run the previous release, which lacks the newest cluster level. */
  readonly isOlder: boolean;
  /** The deploy is rolled back after this time. */
  readonly rollbackMs?: number;
}

/** A deploy of a release whose processes crash, and its rollback. */
export interface BadRelease {
  readonly type: 'badRelease';
  readonly surge: number;
  /** Each process crashes this long after it is ready. */
  readonly crashMs: number;
  /** How long a replica must be ready before the deploy goes on. */
  readonly minReadyMs: number;
  /** The deploy is rolled back this long after the first crash. */
  readonly rollbackMs: number;
}

/** The fault `busy` alone, and one event that the service must outlast. */
export interface Peak {
  readonly type: 'busy';
  readonly iterationMs: number;
  /** Which replicas are busy, by their roles when their load begins. */
  readonly on: 'all' | 'leader' | 'followers' | 'some';
  /** How long the load lasts before the event. Only `killAfter` ends the load first. */
  readonly forMs: number;
  readonly event: 'killDuring' | 'killAfter' | 'deploy' | 'scale';
}

export interface Step {
  readonly change: Change;
  /** How long faults occur from the start of the step, in ms; 0 for none. */
  readonly faultsMs: number;
}

/** Everything that the seed draws for a run, as plain JSON. */
export interface Scenario {
  readonly size: number;
  readonly voters: number;
  readonly zones: number;
  /** Whether the first replicas run the previous release. */
  readonly isOlder: boolean;
  /** Whether a new replica gets the lowest free address, rather than one that was never used. */
  readonly reusesAddresses: boolean;
  /** The maximum delay between the orchestrator's decision and the start of a process, in ms. */
  readonly startMs: number;
  /** The maximum age of discovery's results, in ms. */
  readonly staleMs: number;
  /** The share of replicas that a result of discovery omits. */
  readonly omitted: number;
  /** The least time that it takes to send the data to a new member; 0 for no limit. */
  readonly fillMs: number;
  /** Whether copies to several members share the sender's bandwidth. */
  readonly sharesUplink: boolean;
  /** Whether a store ends with its process, as with the option `mayLoseData`. */
  readonly isInMemory: boolean;
  /** The size of a second service that takes its addresses from the same pool; 0 for none. */
  readonly neighborSize: number;
  /** Whether the operator runs `recover` after the loss of a majority, or replaces all replicas. */
  readonly recovers: boolean;
  /** The operator acts this long after the loss of a majority. */
  readonly patienceMs: number;
  /** Whether two people run `init` at once, where discovery lets the replicas notice that. */
  readonly hasSecondInit?: boolean;
  readonly maxLatencyMs: number;
  readonly workload: 'register' | 'set';
  readonly settings: Partial<NodeSettings>;
  readonly steps: readonly Step[];
}

export function drawScenario(seed: number): Scenario {
  const base = drawSurroundings(seed);
  const dice = new RandomSource(randomFor(seed, 'mishaps'));
  const [create, ...later] = base.steps as [Step, ...Step[]];
  const obstacle = dice.pick([
    undefined,
    undefined,
    undefined,
    'oldProcesses',
    'oneAtATime',
  ] as const);
  const first = obstacle ? { ...create, change: { type: 'create', obstacle } as const } : create;
  const mishap = dice.chance(0.5) && drawMishap(dice, base);
  const faultsMs = dice.chance(0.3) ? Math.round(dice.between(4_000, 16_000)) : 0;
  const steps = mishap
    ? [first, { change: mishap, faultsMs }, ...later.slice(1)]
    : [first, ...later];
  const has = (...types: readonly Change['type'][]): boolean =>
    steps.some(({ change }) => types.includes(change.type));
  // With standby and spares, an operator has to choose one of several survivors.
  const size = base.size + (has('disaster') && !has('reboot') ? dice.pick([0, 1, 2, 2]) : 0);
  const voters = has('copy') || size < 3 ? 1 : size < base.voters ? 3 : base.voters;
  return {
    ...base,
    size,
    voters,
    // A copy of a store, or a cluster beside its restore, is noticed only if discovery lists it.
    omitted: has('copy', 'restore') ? 0 : base.omitted,
    isInMemory: !has('blackout', 'copy', 'restore', 'reboot') && dice.chance(0.2),
    settings: { ...base.settings, voteDelayMs: dice.pick([15_000, 15_000, 60_000]) },
    steps: steps.map((step) => withMajority(step, voters)),
  };
}

/** Scaling to fewer replicas than a majority of the voters would stop the cluster. */
function withMajority(step: Step, voters: number): Step {
  const { change } = step;
  if (change.type !== 'scale') return step;
  return { ...step, change: { ...change, size: Math.max(change.size, (voters + 1) / 2) } };
}

function drawMishap(dice: RandomSource, { size }: Omit<Scenario, Mishaps>): Change {
  if (size === 3 && dice.chance(0.3)) return { type: 'reboot' };
  if (dice.chance(0.25)) return { type: 'hiddenPartition' };
  if (size > 2 && dice.chance(0.5)) return { type: 'disaster' };
  return {
    type: 'badRelease',
    surge: dice.pick([0.25, 0.25, 1]),
    crashMs: dice.pick([0, 1_000, 10_000, 10_000, 60_000]),
    minReadyMs: dice.pick([0, 0, 5_000, 15_000]),
    rollbackMs: Math.round(dice.magnitude(500, 40_000)),
  };
}

type Mishaps = 'isInMemory';

function drawSurroundings(seed: number): Omit<Scenario, Mishaps> {
  const service = drawService(seed);
  const dice = new RandomSource(randomFor(seed, 'surroundings'));
  const types = ['blackout', 'copy', 'restore', 'smallDeploy'] as const;
  const odd = dice.chance(0.35) ? [{ change: { type: dice.pick(types) }, faultsMs: 0 }] : [];
  const neighborSize = dice.chance(0.2) ? dice.pick([1, 2, 3]) : 0;
  return {
    ...service,
    reusesAddresses: service.reusesAddresses || neighborSize > 0,
    // A set grows until its writes alone fill such a link.
    sharesUplink: dice.chance(0.7) && service.workload === 'register',
    neighborSize,
    recovers: dice.chance(0.6),
    steps: [...service.steps, ...odd],
  };
}

type Surroundings = 'sharesUplink' | 'neighborSize' | 'recovers';

function drawService(seed: number): Omit<Scenario, Surroundings | Mishaps> {
  const dice = new RandomSource(randomFor(seed, 'replicas'));
  const hasFaults = dice.chance(0.65);
  const step = (change: Change, share: number): Step => {
    const isFaulty = hasFaults && change.type !== 'idle' && dice.chance(share);
    return { change, faultsMs: isFaulty ? Math.round(dice.between(4_000, 16_000)) : 0 };
  };
  const later = Array.from({ length: dice.pick([1, 1, 2, 3]) }, () => step(drawChange(dice), 0.7));
  const electionTimeoutMs = dice.pick([400, 1_000, 1_000, 1_000]);
  return {
    size: dice.pick([1, 2, 3, 3, 3, 3, 4, 4, 5, 6]),
    voters: dice.pick([3, 3, 3, 3, 5]),
    zones: dice.pick([1, 1, 2, 3]),
    isOlder: dice.chance(0.25),
    reusesAddresses: dice.chance(0.5),
    startMs: dice.pick([50, 1_000, 5_000]),
    staleMs: dice.pick([0, 500, 5_000]),
    omitted: dice.pick([0, 0, 0.5, 0.9]),
    fillMs: dice.pick([0, 0, 0, 0, 0, 2_000, 12_000, 18_000]),
    patienceMs: dice.pick([10_000, 10_000, 45_000]),
    maxLatencyMs: dice.magnitude(0.3, 15),
    workload: dice.pick(['register', 'set']),
    settings: {
      electionTimeoutMs,
      tickMs: electionTimeoutMs / 6,
      heartbeatMs: electionTimeoutMs / 3,
      snapshotEveryEntries: dice.pick([40, 100_000]),
      trailingEntries: 200,
      snapshotChunkBytes: 4_096,
      maxAppendBytes: 4_096,
      levelDelayMs: dice.pick([1_000, 8_000]),
    },
    steps: [step({ type: 'create' }, 0.4), ...later],
  };
}

function drawChange(dice: RandomSource): Change {
  const kind = dice.random();
  if (kind < 0.45) {
    const surge = dice.pick([0, 0.25, 0.25, 1, 1]);
    const rollback = dice.chance(0.2) && { rollbackMs: Math.round(dice.between(500, 8_000)) };
    return { type: 'deploy', surge, isOlder: dice.chance(0.2), ...rollback };
  }
  if (kind < 0.62) return { type: 'scale', size: dice.pick([1, 2, 3, 4, 5, 8]) };
  if (kind < 0.8) return { type: 'restart', how: dice.pick(['rolling', 'together', 'powerLoss']) };
  if (kind < 0.9) return { type: 'killLeader' };
  if (kind < 0.97) return { type: 'disaster', survivors: dice.pick([0, 0, 1]) };
  return { type: 'idle' };
}
