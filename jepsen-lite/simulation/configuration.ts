/** The configuration that a seed draws for a run. */
import { FIRST_LEVEL, levelFor, NEWEST_LEVEL } from '../../src/base/index.ts';
import type { NodeSettings } from '../../src/node/index.ts';
import type { RegistryOptions } from '../../src/client/index.ts';
import type { RegistryLimits } from '../../src/registry/index.ts';
import type { ServiceLimits } from '../../src/server/index.ts';
import { drawExtras, REPEATS, rotatedExtras, type Extra } from '../faults/extras.ts';
import { MAX_RATE_DRIFT } from '../faults/draw-faults.ts';
import { onlyKinds, SIMULATED_GROUPS, type SimulatedGroup } from '../faults/simulated-groups.ts';
import { simulatedWorkloads as workloads } from '../workloads/index.ts';
import { RandomSource, randomFor } from './random.ts';
import { turnOf } from './rotation.ts';
import { withSmallBuffers } from './small-buffers.ts';
import {
  drawWorkloads,
  MIXED_WORKLOAD,
  NEED_NEWEST,
  REGISTRY,
  reservedTurnOf,
  WITH_PROGRAMS,
  type Upgrade,
  type WorkloadShare,
} from './workload-mix.ts';

/**
 * The parameters of one run. They are plain JSON, so that records and replay files can store them.
 */
export interface Configuration {
  /** The name of the workload, or `mixed` if `mix` lists the workloads. */
  readonly workload: string;
  /** The workloads that share the cluster. A client that none of them lists makes no calls. */
  readonly mix?: readonly WorkloadShare[] | undefined;
  /** The number of initial members. */
  readonly nodes: number;
  readonly clients: number;
  /** How long faults occur, in milliseconds of simulated time. */
  readonly faultsMs: number;
  readonly settings: Partial<NodeSettings>;
  readonly limits: Partial<RegistryLimits>;
  readonly serviceLimits?: Partial<ServiceLimits> | undefined;
  readonly client: RegistryOptions;
  readonly network: { readonly minLatencyMs: number; readonly maxLatencyMs: number };
  /** The disk of each initial member. */
  readonly disks: readonly DiskConfiguration[];
  /**
   * For each client, whether it connects to one node only, like a node's own registry. The other
   * clients follow the leader.
   */
  readonly pinnedClients: readonly boolean[];
  /** The factor by which a workload's pauses are multiplied. */
  readonly pace: number;
  /** The rate of each node's clock; 1 is correct. */
  readonly clockRates: readonly number[];
  /**
   * The highest cluster level that each initial member supports at first, if some run an older
   * release; absent if all support every level.
   */
  readonly newestLevels?: readonly number[] | undefined;
  /** The run's optional fault types, in addition to those that every run may have. */
  readonly extras?: readonly Extra[] | undefined;
  /** The groups that faults are drawn from; all but `pause-holder` if absent. */
  readonly faultGroups?: readonly SimulatedGroup[] | undefined;
  /** Whether clocks stay within the drift that sessions assume. If absent, the workload decides. */
  readonly trustsClocks?: boolean | undefined;
  /** Whether the faults are those of `drawStorm` and `startAmbushes`. */
  readonly isStorm?: boolean | undefined;
  /** Whether the replay of the run's commands has its costly checks, too. */
  readonly isThorough?: boolean | undefined;
}

/** What the draw of a run depends on if its workload is a user's. */
export interface OwnWorkload {
  /** Whether the nodes have the registry. State machines beside it are active from the start. */
  readonly hasRegistry: boolean;
  /** Whether the workload has a setup, which needs a cluster without faults. */
  readonly hasSetup: boolean;
  readonly trustsClocks: boolean;
}

export interface DiskConfiguration {
  readonly minLatencyMs: number;
  readonly maxLatencyMs: number;
  readonly isSynchronous: boolean;
}

/** Values that the caller chooses instead of the seed. */
export interface RunOverrides extends Pick<Configuration, 'isStorm' | 'isThorough'> {
  readonly workload?: string | undefined;
  readonly nodes?: number | undefined;
  readonly clients?: number | undefined;
  /** How long faults occur; 30 s by default. */
  readonly faultsMs?: number | undefined;
  readonly own?: OwnWorkload | undefined;
  /** The groups to draw faults from. */
  readonly faults?: readonly SimulatedGroup[] | undefined;
  /** Replaces the extras that the seed would draw. */
  readonly extras?: readonly Extra[] | undefined;
}

/**
 * Returns the number of the client that makes a workload's final calls. The lower numbers belong to
 * the workload's clients, to one client that probes the healed quorum, and to one client pinned to
 * each initial member. Further workloads of the run get the numbers that follow.
 */
export function lastClient({ clients, nodes }: Configuration): number {
  return clients + 1 + nodes;
}

/** The workloads of a run, whether it has one or several. */
export function sharesOf(configuration: Configuration): readonly WorkloadShare[] {
  const { workload, mix, clients, pace } = configuration;
  return mix ?? [{ workload, clients: Array.from({ length: clients }, (_, i) => i), pace }];
}

const DEFAULT_FAULTS_MS = 30_000;
/**
 * The election timeout of the fastest cluster. Other clusters multiply all times by a factor from
 * `SLOWNESS`.
 */
const BASE_TIMEOUT_MS = 150;
const SLOWNESS = [1, 2, 4, 8];
/** The slowness factors for workloads that rely on fixed durations, which are not scaled. */
const TIMED_SLOWNESS = [1, 2];
/** Most runs with several workloads have one of those, and the fastest cluster costs the most. */
const SHARED_TIMED_SLOWNESS = [1, 2, 2, 2];

/** The share of clusters in which some or all initial members run the first release. */
const WITH_OLDER = 0.48;
const ALL_OLDER = 0.6;
/** These take turns in runs whose workloads the seed chooses. */
const UPGRADES: readonly (Upgrade | undefined)[] = ['any', 'finished', undefined];

/** The older nodes of this workload run the first release that has state machines. */
const JOBS = 'machine-jobs';
/** The workloads that need state machines or permissions, which the first release lacks. */
const NEED_LATER = [
  'machine-counters',
  'machine-bank',
  'machine-timers',
  'machine-paths',
  JOBS,
  'rights',
];

/** The fewest clients of a workload. */
const FEWEST_CLIENTS = 2;
/** How many of a run's workloads are at work at the same time. */
const AT_ONCE = 2;
/** Without a limit, the few runs with a fast and healthy cluster would take most of the time. */
const CALLS_PER_SECOND = [12, 100] as const;
/** A workload that shares the run has less time, so its pauses are shorter. */
const SLOWEST_PACE = { alone: 8, shared: 2 };

const APART_FROM_FIRST: readonly Extra[] = ['founding', 'settings', 'certificates'];

const SMALL_CHUNK_BYTES = 4_096;
const LARGE_CHUNK_BYTES = 262_144;
const SHORT_LOG_ENTRIES = 60;
const LONG_LOG_ENTRIES = 100_000;

/** The workloads of a run, and the faults and releases that go with them. */
interface Cast {
  readonly names: readonly string[];
  readonly extras: readonly Extra[];
  /** Whether some initial members run an older release. */
  readonly hasOlder: boolean;
}

/**
 * Whether the faults allow nodes that support only the first level.
 */
function allowsOlder(extras: readonly Extra[], hasAllFaults: boolean): boolean {
  return hasAllFaults && !APART_FROM_FIRST.some((extra) => extras.includes(extra));
}

/** The cast of a run whose workloads the seed chooses. */
function drawnCast(seed: number, overrides: RunOverrides, hasAllFaults: boolean): Cast {
  const turn = reservedTurnOf(seed);
  const omitted = turn?.upgrade ? APART_FROM_FIRST : turn?.hasDrills ? ['founding'] : [];
  const rotated = hasAllFaults ? rotatedExtras(seed) : [];
  const extras = overrides.extras ?? rotated.filter((extra) => !omitted.includes(extra));
  const wanted = turn ? turn.upgrade : UPGRADES[turnOf(seed, 'upgrades', UPGRADES.length)];
  const upgrade = allowsOlder(extras, hasAllFaults) ? wanted : undefined;
  const most = Math.max(1, Math.floor((overrides.clients ?? Infinity) / FEWEST_CLIENTS));
  const names = drawWorkloads(seed, upgrade).slice(0, most);
  const hasOlder = upgrade !== undefined && !names.every((name) => NEED_NEWEST.includes(name));
  return { names, extras, hasOlder };
}

/** The cast of a run whose workload the caller has named. */
function namedCast(
  seed: number,
  { workload, own, extras: chosen }: RunOverrides & { readonly workload: string },
  { hasAllFaults, wantsOlder }: { readonly hasAllFaults: boolean; readonly wantsOlder: boolean },
): Cast {
  const extras = chosen ?? (hasAllFaults ? extrasOf(seed, workload, own) : []);
  // Older releases lack machines and permissions, so half of the runs that use them have no older
  // node.
  const releases = new RandomSource(randomFor(seed, 'releases with machines'));
  const isNew =
    own?.hasRegistry === true ||
    NEED_NEWEST.includes(workload) ||
    (NEED_LATER.includes(workload) && releases.chance(0.5));
  const hasOlder = wantsOlder && allowsOlder(extras, hasAllFaults) && !isNew;
  return { names: [workload], extras, hasOlder };
}

export function drawConfiguration(seed: number, overrides: RunOverrides = {}): Configuration {
  const { own, workload, isStorm, isThorough } = overrides;
  const dice = new RandomSource(randomFor(seed, 'configuration'));
  const hasDrills = workload === undefined && reservedTurnOf(seed)?.hasDrills === true;
  const nodes = overrides.nodes ?? Math.max(dice.pick([1, 3, 3, 3, 3, 5, 5]), hasDrills ? 3 : 1);
  const ofLevels = new RandomSource(randomFor(seed, 'levels'));
  const wantsOlder = ofLevels.chance(WITH_OLDER);
  // Skip a number of each, so that the seeds in users' tests keep their configurations.
  ofLevels.random();
  dice.random();
  const isOwn = own?.hasRegistry === true;
  const faultGroups = overrides.faults ?? (isOwn ? SIMULATED_GROUPS : undefined);
  const hasAllFaults = onlyKinds(faultGroups) === undefined;
  const { names, extras, hasOlder } =
    workload === undefined
      ? drawnCast(seed, overrides, hasAllFaults)
      : namedCast(seed, { ...overrides, workload }, { hasAllFaults, wantsOlder });
  const counts = drawClientCounts(dice, names.length, overrides.clients);
  const clients = counts.reduce((sum, count) => sum + count);
  const trustsClocks = names.some(needsGoodClocks);
  const drawnSlowness =
    names.length > 1
      ? sharedSlowness(seed, trustsClocks)
      : dice.pick(trustsClocks ? TIMED_SLOWNESS : SLOWNESS);
  const slowness = isStorm === true ? 1 : drawnSlowness;
  const settings = drawSettings(dice, slowness);
  const maxLatencyMs = slowness * dice.magnitude(0.3, 12);
  const drift = !trustsClocks && dice.chance(0.5) ? dice.between(0.05, 0.5) : MAX_RATE_DRIFT;
  const clocksApart = own?.trustsClocks === true ? MAX_RATE_DRIFT : drift;
  const drawn = {
    workload: names.length > 1 ? MIXED_WORKLOAD : names[0]!,
    nodes,
    clients,
    pinnedClients: Array.from({ length: clients }, () => dice.chance(0.4)),
    faultsMs: overrides.faultsMs ?? DEFAULT_FAULTS_MS,
    settings,
    limits: drawLimits(dice),
    client: {
      requestTimeout: Math.round(slowness * dice.between(300, 1_500)),
      sessionTtl: `${Math.round(slowness * dice.between(600, 3_000))}ms`,
    },
    network: { minLatencyMs: maxLatencyMs * dice.between(0.1, 0.9), maxLatencyMs },
    disks: Array.from({ length: nodes }, () => drawDisk(dice, slowness)),
    pace: names.length > 1 ? 1 : drawPace(dice, names[0]!, slowness, SLOWEST_PACE.alone),
    clockRates: Array.from({ length: nodes }, () => 1 + clocksApart * dice.between(-1, 1)),
  };
  drawn.settings = withExtras(settings, extras);
  if (isStorm === true) drawn.settings = { ...drawn.settings, ...drawStormSettings(dice, names) };
  if (isOwn || names.some((name) => NEED_LATER.includes(name) || NEED_NEWEST.includes(name))) {
    // Raise the cluster level soon. Otherwise a cluster that bootstraps under faults reaches the
    // workload's level only after the run.
    drawn.settings = { ...drawn.settings, levelDelayMs: 2 * (settings.electionTimeoutMs ?? 0) };
  }
  const isSmall = names.includes(REGISTRY) && !names.some((name) => WITH_PROGRAMS.includes(name));
  const sized = { ...drawn, ...(isSmall && withSmallBuffers(seed, drawn)) };
  return {
    ...sized,
    ...(names.length > 1 && { mix: drawMix(dice, names, counts, slowness, drawn.faultsMs) }),
    ...(hasOlder && drawLevels(ofLevels, sized, names.includes(JOBS))),
    ...(extras.length > 0 && { extras }),
    ...(faultGroups !== undefined && { faultGroups }),
    ...(own !== undefined && { pace: 1, trustsClocks: own.trustsClocks }),
    ...(isStorm === true && { isStorm }),
    ...(isThorough === true && { isThorough }),
  };
}

/** Frequent snapshots in several chunks. The state of `commands` is smaller than a registry. */
function drawStormSettings(dice: RandomSource, names: readonly string[]): Partial<NodeSettings> {
  const isSmall = names.includes('commands');
  return {
    snapshotEveryEntries: Math.round((isSmall ? 5 : 30) * dice.magnitude(1, 6)),
    snapshotChunkBytes: isSmall ? dice.pick([64, 256]) : SMALL_CHUNK_BYTES,
  };
}

/** The factors take turns, so that a few seeds cost about the same wherever they begin. */
function sharedSlowness(seed: number, trustsClocks: boolean): number {
  const factors = trustsClocks ? SHARED_TIMED_SLOWNESS : SLOWNESS;
  return factors[turnOf(seed, 'slowness', factors.length)]!;
}

function needsGoodClocks(name: string): boolean {
  return workloads[name]?.().trustsClocks === true;
}

/** The number of clients of each workload. A `total` is divided evenly. */
function drawClientCounts(dice: RandomSource, size: number, total: number | undefined): number[] {
  return Array.from({ length: size }, (_, i) => {
    const drawn = FEWEST_CLIENTS + dice.below(4);
    return total === undefined ? drawn : Math.ceil((total - i) / size);
  });
}

function drawPace(dice: RandomSource, name: string, slowness: number, slowest: number): number {
  // Jobs have fixed delays, and would seldom overlap if the workload's pauses were long.
  return needsGoodClocks(name) || name === JOBS ? 1 : slowness * dice.magnitude(0.15, slowest);
}

/**
 * Gives each workload a part of the time, so that a run costs about the same however many it has.
 * The parts overlap, and the last one lasts until everything is healed.
 */
function drawMix(
  dice: RandomSource,
  names: readonly string[],
  counts: readonly number[],
  slowness: number,
  faultsMs: number,
): WorkloadShare[] {
  const stepMs = faultsMs / (names.length + AT_ONCE - 1);
  let next = 0;
  return names.map((workload, i) => {
    const clients = Array.from({ length: counts[i]! }, () => next++);
    const pace = drawPace(dice, workload, slowness, SLOWEST_PACE.shared);
    if (WITH_PROGRAMS.includes(workload)) return { workload, clients, pace };
    return {
      workload,
      clients,
      pace,
      callsPerSecond: Math.round(dice.magnitude(...CALLS_PER_SECOND)),
      atMs: Math.round(i * stepMs),
      ...(i < names.length - 1 && { untilMs: Math.round((i + AT_ONCE) * stepMs) }),
    };
  });
}

/** The extras of the seed that suit the workload. */
function extrasOf(seed: number, workload: string, own: OwnWorkload | undefined): readonly Extra[] {
  const needsCluster = own !== undefined && (own.hasRegistry || own.hasSetup);
  const omitted = [
    ...(needsCluster ? ['founding'] : []),
    ...(workload in workloads ? [] : REPEATS),
  ];
  return drawExtras(seed).filter((extra) => !omitted.includes(extra));
}

/** Adjusts the snapshot settings for the extras that need it. */
function withExtras(drawn: Partial<NodeSettings>, extras: readonly Extra[]): Partial<NodeSettings> {
  return {
    ...drawn,
    // Frequent snapshots and small chunks: otherwise few runs send a snapshot in several chunks.
    ...(extras.includes('lateMessages') && {
      snapshotEveryEntries: Math.min(drawn.snapshotEveryEntries!, SHORT_LOG_ENTRIES),
      snapshotChunkBytes: SMALL_CHUNK_BYTES,
    }),
    // Large chunks: in small ones, sending a large state would take longer than the leader keeps
    // the log for the follower.
    ...(extras.includes('memory') && { snapshotChunkBytes: LARGE_CHUNK_BYTES }),
    // Rare snapshots: otherwise a restarted node has almost no log to apply.
    ...(extras.includes('slowApplying') && { snapshotEveryEntries: LONG_LOG_ENTRIES }),
  };
}

/**
 * Draws which nodes of a mixed-version cluster run an older release, and a delay short enough for
 * the cluster level to rise within the run.
 */
function drawLevels(
  dice: RandomSource,
  { nodes, settings }: Pick<Configuration, 'nodes' | 'settings'>,
  needsMachines: boolean,
): Partial<Configuration> {
  const olderLevel = needsMachines ? levelFor('hostedMachines') : FIRST_LEVEL;
  const isOlder = Array.from({ length: nodes }, () => dice.chance(0.5));
  isOlder[dice.below(nodes)] = true;
  const areAllOlder = dice.chance(ALL_OLDER);
  const levelDelayMs = Math.round((settings.electionTimeoutMs ?? 0) * dice.magnitude(0.3, 15));
  return {
    newestLevels: isOlder.map((older) => (older || areAllOlder ? olderLevel : NEWEST_LEVEL)),
    settings: { ...settings, levelDelayMs },
  };
}

function drawSettings(dice: RandomSource, slowness: number): Partial<NodeSettings> {
  const electionTimeoutMs = slowness * BASE_TIMEOUT_MS;
  const isSmall = dice.chance(0.5);
  return {
    tickMs: electionTimeoutMs / dice.pick([10, 15]),
    electionTimeoutMs,
    heartbeatMs: electionTimeoutMs / 5,
    slowWriteMs: electionTimeoutMs,
    requestTimeoutMs: 4 * electionTimeoutMs,
    snapshotEveryEntries: 5 + dice.below(dice.pick([20, 100, 1_000])),
    // With 0, a follower that lacks a single entry is sent a snapshot.
    trailingEntries: Math.max(0, dice.below(40) - 20),
    snapshotChunkBytes: dice.pick([SMALL_CHUNK_BYTES, 16_384, LARGE_CHUNK_BYTES]),
    maxAppendBytes: isSmall ? 1 + dice.below(400) : 65_536,
    maxInflightMessages: 1 + dice.below(16),
    maxCachedBytes: isSmall ? dice.below(1_000) : 1_048_576,
    maxUncommittedBytes: isSmall ? 1_000 : 1_048_576,
    checkInvariants: true,
  };
}

function drawLimits(dice: RandomSource): Partial<RegistryLimits> {
  return {
    minSessionTtlMs: 10,
    historyRevisions: Math.round(dice.magnitude(30, 500)),
  };
}

function drawDisk(dice: RandomSource, slowness: number): DiskConfiguration {
  const maxLatencyMs = slowness * dice.magnitude(0.1, 10);
  const minLatencyMs = maxLatencyMs * dice.between(0.1, 1);
  return { minLatencyMs, maxLatencyMs, isSynchronous: dice.chance(0.25) };
}
