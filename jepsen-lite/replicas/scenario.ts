/** What a seed draws for a run of identical replicas: the service, and the steps that it takes. */
import type { NodeSettings } from '../../src/node/index.ts';
import { RandomSource, randomFor } from '../simulation/random.ts';

/** Data that makes a new member's initial sync slow. */
export const BALLAST = { keys: 20, bytes: 4_000 } as const;

export type Change =
  /**
   * The first replicas start. `oldProcesses`: in a rollout over processes that have no replica.
   * `blindReplica`: discovery fails for the lowest address after its first result.
   */
  | { readonly type: 'create'; readonly obstacle?: 'oldProcesses' | 'blindReplica' }
  | Deploy
  | BadRelease
  | Peak
  /** A replica on a persistent store stops, and returns after a second of three has died. */
  | { readonly type: 'reboot' }
  | { readonly type: 'scale'; readonly size: number }
  /** Each replica is stopped, and started on its store: one after another, or all at once. */
  | { readonly type: 'restart'; readonly how: 'rolling' | 'together' | 'powerLoss' }
  /** The leader, or either of two, gets SIGKILL, and is replaced by one with an empty store. */
  | { readonly type: 'killLeader' }
  /**
   * This many replicas survive, or else all but a majority of the voters. The others are replaced
   * by replicas with empty stores. With `staysListed`, their closed ports stay in discovery
   * instead, as in a crash loop.
   */
  | { readonly type: 'disaster'; readonly survivors?: number; readonly staysListed?: boolean }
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
  /** The option `ephemeral`. */
  readonly isEphemeral: boolean;
  /** Whether a store ends with its process. Only with `isEphemeral`. */
  readonly isInMemory: boolean;
  /** The option `manualRecovery`. */
  readonly manualRecovery: boolean;
  /** The size of a second service that takes its addresses from the same pool; 0 for none. */
  readonly neighborSize: number;
  /** Whether the operator runs `recover` after the loss of a majority, or replaces all replicas. */
  readonly recovers: boolean;
  /** The operator acts this long after the loss of a majority. */
  readonly patienceMs: number;
  readonly maxLatencyMs: number;
  readonly workload: 'register' | 'set';
  readonly settings: Partial<NodeSettings>;
  readonly steps: readonly Step[];
}

/** Whether the service must get over the loss of its majority without an operator. */
export function healsItself({ isEphemeral, manualRecovery }: Scenario): boolean {
  return isEphemeral && !manualRecovery;
}

export function drawScenario(seed: number): Scenario {
  const base = drawSurroundings(seed);
  const dice = new RandomSource(randomFor(seed, 'mishaps'));
  const [create, ...later] = base.steps as [Step, ...Step[]];
  // These stores return after they have lost their addresses, against what `ephemeral` declares.
  const hasOutage = later.some(({ change }) =>
    ['blackout', 'copy', 'restore'].includes(change.type),
  );
  const obstacle = dice.pick([
    undefined,
    undefined,
    undefined,
    'oldProcesses',
    'blindReplica',
  ] as const);
  // An address that discovery lists only now and then is forgotten, and its time begins anew.
  const isPossible =
    obstacle === 'oldProcesses' ? base.isEphemeral && base.omitted < 0.9 : base.size > 1;
  const first =
    obstacle && isPossible ? { ...create, change: { type: 'create', obstacle } as const } : create;
  const mishap = dice.chance(0.5) && drawMishap(dice, base);
  const faultsMs = dice.chance(0.3) ? Math.round(dice.between(4_000, 16_000)) : 0;
  if (mishap !== false && mishap.type === 'disaster') {
    // With standby and spares, several survivors have to choose one of them.
    const size = base.size + dice.pick([0, 1, 2, 2]);
    const steps = [first, { change: mishap, faultsMs }];
    const settings = { ...base.settings, voteDelayMs: 15_000 };
    return { ...base, size, isInMemory: dice.chance(0.4), manualRecovery: false, settings, steps };
  }
  return {
    ...base,
    isInMemory: base.isEphemeral && !hasOutage && dice.chance(0.4),
    manualRecovery: hasOutage || dice.chance(0.1),
    settings: { ...base.settings, voteDelayMs: dice.pick([15_000, 15_000, 60_000]) },
    steps: mishap ? [first, { change: mishap, faultsMs }, ...later.slice(1)] : [first, ...later],
  };
}

function drawMishap(dice: RandomSource, { size, isEphemeral }: Omit<Scenario, Mishaps>): Change {
  if (!isEphemeral && size === 3 && dice.chance(0.5)) return { type: 'reboot' };
  if (isEphemeral && size > 2 && dice.chance(0.6))
    return { type: 'disaster', staysListed: dice.chance(0.3) };
  return {
    type: 'badRelease',
    surge: dice.pick([0.25, 0.25, 1]),
    crashMs: dice.pick([0, 1_000, 10_000, 10_000, 60_000]),
    minReadyMs: dice.pick([0, 0, 5_000, 15_000]),
    rollbackMs: Math.round(dice.magnitude(500, 40_000)),
  };
}

type Mishaps = 'isInMemory' | 'manualRecovery';

function drawSurroundings(seed: number): Omit<Scenario, Mishaps> {
  const service = drawService(seed);
  const dice = new RandomSource(randomFor(seed, 'surroundings'));
  const types = ['blackout', 'copy', 'restore', 'smallDeploy'] as const;
  const odd = dice.chance(0.35) ? [{ change: { type: dice.pick(types) }, faultsMs: 0 }] : [];
  const neighborSize = dice.chance(0.2) ? dice.pick([1, 2, 3]) : 0;
  const isPair = dice.chance(0.15);
  return {
    ...service,
    size: isPair ? 2 : service.size,
    reusesAddresses: service.reusesAddresses || neighborSize > 0,
    // A set grows until its writes alone fill such a link.
    sharesUplink: dice.chance(0.7) && service.workload === 'register',
    isEphemeral: isPair || dice.chance(0.5),
    neighborSize,
    recovers: dice.chance(0.6),
    steps: [...service.steps, ...odd],
  };
}

type Surroundings = 'sharesUplink' | 'isEphemeral' | 'neighborSize' | 'recovers';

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
