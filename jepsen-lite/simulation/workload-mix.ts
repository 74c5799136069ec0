/**
 * Chooses the workloads that share the cluster of a run. Each has its own turns, so a new workload
 * takes no runs from the others, unless they conflict.
 */
import { simulatedWorkloads } from '../workloads/index.ts';
import { RandomSource, randomFor } from './random.ts';
import { isDue, turnOf } from './rotation.ts';

/** The value of `Configuration.workload` for a run with several workloads. */
export const MIXED_WORKLOAD = 'mixed';

/** One of the workloads of a run. */
export interface WorkloadShare {
  readonly workload: string;
  /** The numbers of the clients that run it. */
  readonly clients: readonly number[];
  /** The factor by which its pauses are multiplied. */
  readonly pace: number;
  /** When its clients begin, counted from the beginning of the faults; at once if absent. */
  readonly atMs?: number | undefined;
  /** When its clients stop; if absent, when everything is healed. */
  readonly untilMs?: number | undefined;
  /** Its clients pause for longer while they are ahead of this rate, counted from `atMs`. */
  readonly callsPerSecond?: number | undefined;
}

/** Workloads that need the newest cluster level, so they do not begin on older nodes. */
export const NEED_NEWEST: readonly string[] = [
  'etcd',
  'etcd-lock',
  'etcd-watch',
  'outcomes',
  'extremes',
  'holds',
  'jobs',
  'registry',
  'contention',
];

/** It takes part wherever its calls exist. After an upgrade it waits for the newest level. */
export const REGISTRY = 'registry';

/** These start and stop nodes, also in their final calls, and time their programs. */
export const WITH_PROGRAMS: readonly string[] = ['holds', 'jobs'];

/** These run only in their reserved turns. `commands` replaces the registry. */
const ONLY_RESERVED = ['commands', ...WITH_PROGRAMS];

/**
 * `registry` checks all that the first does. The second would slow down every other workload. Turns
 * for the last three would change the runs of the seeds that are known to find planted bugs.
 */
const ONLY_BY_NAME = ['compare-and-swap', 'overload', 'lookups', 'lead', 'contention'];

/** A seed that is kept for some workloads, so that their situations occur at fixed intervals. */
export interface ReservedTurn {
  /** They take part whatever else the seed draws. */
  readonly workloads: readonly string[];
  readonly upgrade?: Upgrade;
  /** Whether its workloads begin with drills, which need several nodes and a calm bootstrap. */
  readonly hasDrills?: true;
}

/** Any `TURN_PERIOD` seeds in a row have each of these once. */
const RESERVED: readonly ReservedTurn[] = [
  { workloads: ['commands'] },
  { workloads: ['holds', REGISTRY], hasDrills: true },
  { workloads: ['jobs', REGISTRY], hasDrills: true },
  { workloads: ['write-paths', 'machine-paths', 'renewals'], hasDrills: true },
  // A workload with a state machine makes the upgrade finish.
  { workloads: ['levels', 'machine-counters'], upgrade: 'finished' },
];
const TURN_PERIOD = 18;

export function reservedTurnOf(seed: number): ReservedTurn | undefined {
  // All blocks have the order of the first. In orders of their own, turns could be 35 seeds apart.
  const inFirstBlock = seed - TURN_PERIOD * Math.floor((seed - 1) / TURN_PERIOD);
  return RESERVED[turnOf(inFirstBlock, 'workloads alone', TURN_PERIOD)];
}

/** A run has at most one workload of each line. */
const CONFLICTS: readonly (readonly string[])[] = [
  // They use the same keys.
  ['register', 'lease', 'etcd'],
  ['set', 'extremes'],
  // They change permissions and quotas.
  ['rights', 'extremes', 'machine-jobs'],
  // These close access, and clients of etcd have no login.
  ...['rights', 'extremes'].flatMap((closing) =>
    ['etcd', 'etcd-lock', 'etcd-watch'].map((anonymous) => [closing, anonymous]),
  ),
  // It lowers the limits of all state machines, and restarts a node with its own machine only.
  ...['machine-counters', 'machine-bank', 'machine-timers', 'machine-paths'].map((other) => [
    'machine-jobs',
    other,
  ]),
];

/** A workload has its turn in one run in this many. */
const PERIOD = 2;
const PERIODS: Readonly<Record<string, number>> = {
  registry: 1,
  // Their large states slow down every snapshot of the run.
  set: 6,
  extremes: 12,
  // Other workloads share most of their code.
  renewals: 4,
  'machine-paths': 12,
};
/** One run in this many has no workload that needs good clocks, so that clocks may drift apart. */
const BAD_CLOCKS_PERIOD = 4;
/** The workload that matters most while the cluster level rises. */
const LEVELS = 'levels';

/** What the upgrades of a run with older nodes are like. */
export type Upgrade = 'any' | 'finished';

/**
 * Returns the names of the seed's workloads; at least one. State machines and `registry` need an
 * upgrade that is finished, or they would have nothing to check.
 * @param upgrade absent if no node runs an older release
 */
export function drawWorkloads(seed: number, upgrade?: Upgrade): readonly string[] {
  const hasOlder = upgrade !== undefined;
  const reserved = reservedTurnOf(seed)?.workloads ?? [];
  if (reserved.some((name) => ONLY_RESERVED.includes(name))) return reserved;
  const hasBadClocks = reserved.length === 0 && isDue(seed, 'bad clocks', BAD_CLOCKS_PERIOD);
  const suitable = Object.keys(simulatedWorkloads).filter((name) => {
    const { mustFail, trustsClocks, machines } = simulatedWorkloads[name]!();
    if (mustFail !== undefined || ONLY_RESERVED.includes(name) || ONLY_BY_NAME.includes(name))
      return false;
    if (name === REGISTRY) return upgrade !== 'any';
    if (upgrade === 'any' && machines !== undefined) return false;
    return !(hasBadClocks && trustsClocks === true) && !(hasOlder && NEED_NEWEST.includes(name));
  });
  const shuffled = new RandomSource(randomFor(seed, 'workloads')).shuffled(suitable);
  const chosen = [...reserved];
  // In a conflict the workload with fewer turns wins.
  for (const name of shuffled.toSorted((a, b) => periodOf(b) - periodOf(a))) {
    const isWanted = isDue(seed, `workload ${name}`, periodOf(name));
    if (!isWanted && !(hasOlder && name === LEVELS)) continue;
    if (!chosen.some((other) => conflicts(name, other))) chosen.push(name);
  }
  if (chosen.length === 0) return [shuffled[0]!];
  const names = shuffled.filter((name) => chosen.includes(name));
  // The last turn is the likeliest to come after the upgrade.
  return upgrade === 'finished' ? [...names.filter((name) => name !== REGISTRY), REGISTRY] : names;
}

function periodOf(name: string): number {
  return PERIODS[name] ?? PERIOD;
}

function conflicts(one: string, other: string): boolean {
  return CONFLICTS.some((line) => line.includes(one) && line.includes(other));
}
