/** The configuration that a seed draws for a run. */
import { FIRST_LEVEL, levelFor, NEWEST_LEVEL } from '../../src/base/index.ts';
import type { NodeSettings } from '../../src/node/index.ts';
import type { RegistryOptions } from '../../src/client/index.ts';
import type { RegistryLimits } from '../../src/registry/index.ts';
import { drawExtras, REPEATS, type Extra } from '../faults/extras.ts';
import { MAX_RATE_DRIFT } from '../faults/draw-faults.ts';
import { onlyKinds, SIMULATED_GROUPS, type SimulatedGroup } from '../faults/simulated-groups.ts';
import { simulatedWorkloads as workloads } from '../workloads/index.ts';
import { RandomSource, randomFor } from './random.ts';

/**
 * The parameters of one run. They are plain JSON, so that records and replay files can store them.
 */
export interface Configuration {
  readonly workload: string;
  /** The number of initial members. */
  readonly nodes: number;
  readonly clients: number;
  /** How long faults occur, in milliseconds of simulated time. */
  readonly faultsMs: number;
  readonly settings: Partial<NodeSettings>;
  readonly limits: Partial<RegistryLimits>;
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
export interface RunOverrides {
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
 * each initial member.
 */
export function lastClient({ clients, nodes }: Configuration): number {
  return clients + 1 + nodes;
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

/** The share of clusters in which some or all initial members run the first release. */
const MIXED = 0.48;
const ALL_OLDER = 0.6;

/**
 * The name of the `levels` workload. It is drawn separately, and more often for clusters with older
 * nodes, since it matters most while the cluster level rises.
 */
const LEVELS = 'levels';
const OF_LEVELS = { mixed: 0.25, other: 0.03 };
/**
 * A group of workloads, and the share of seeds that run one of them. `dice` names a separate random
 * generator, so that other seeds keep their workloads.
 */
const LATER = { names: ['commands', 'own-keys'], share: 0.12, dice: 'later workloads' };
/** The workloads for state machines beside the registry, drawn with their own generator. */
const MACHINES = {
  names: ['machine-counters', 'machine-bank', 'machine-timers'],
  share: 0.12,
  dice: 'workloads with machines',
};
/** The access control workload, drawn with its own generator. */
const RIGHTS = { names: ['rights'], share: 0.06, dice: 'workloads with rights' };
/**
 * The etcd workloads, drawn with their own generator. They need the newest cluster level, so they
 * never run with older nodes.
 */
const ETCD = { names: ['etcd', 'etcd-lock'], share: 0.08, dice: 'workloads with etcd' };
/**
 * The `outcomes` workload, drawn with its own generator. Its batches and owners need the newest
 * cluster level, so it never runs with older nodes.
 */
const OUTCOMES = { names: ['outcomes'], share: 0.08, dice: 'workloads of outcomes' };
/**
 * A workload from the general draw that older releases do not survive, so it never runs with older
 * nodes.
 */
const EXTREMES = 'extremes';

/**
 * Workloads that run only on request. Drawing them would change the workloads of existing seeds.
 * They never run with older nodes.
 */
const ON_REQUEST = ['etcd-watch', 'holds', 'jobs'];

/**
 * A workload from the general draw. Its older nodes run the first release that has state machines.
 */
const JOBS = 'machine-jobs';

const APART_FROM_FIRST: readonly Extra[] = ['founding', 'settings', 'certificates'];

const SMALL_CHUNK_BYTES = 4_096;
const LARGE_CHUNK_BYTES = 262_144;
const SHORT_LOG_ENTRIES = 60;
const LONG_LOG_ENTRIES = 100_000;

/**
 * Returns the workloads of the general draw: those that are expected to pass, and are not drawn
 * separately.
 */
function drawable(): string[] {
  const groups = [LATER, MACHINES, RIGHTS, ETCD, OUTCOMES];
  const apart = new Set([LEVELS, ...ON_REQUEST, ...groups.flatMap(({ names }) => names)]);
  const others = Object.keys(workloads).filter((name) => !apart.has(name));
  return others.filter((name) => workloads[name]!().mustFail === undefined);
}

function drawLater(
  seed: number,
  { names, share, dice: purpose }: typeof LATER,
): string | undefined {
  const dice = new RandomSource(randomFor(seed, purpose));
  return dice.chance(share) ? dice.pick(names) : undefined;
}

/** The seed's workload from the groups that are drawn separately, if it has one. */
function laterWorkloadOf(seed: number, isMixed: boolean): string | undefined {
  return (
    drawLater(seed, RIGHTS) ??
    drawLater(seed, MACHINES) ??
    drawLater(seed, LATER) ??
    (isMixed ? undefined : (drawLater(seed, ETCD) ?? drawLater(seed, OUTCOMES)))
  );
}

export function drawConfiguration(seed: number, overrides: RunOverrides = {}): Configuration {
  const { own } = overrides;
  const dice = new RandomSource(randomFor(seed, 'configuration'));
  const nodes = overrides.nodes ?? dice.pick([1, 3, 3, 3, 3, 5, 5]);
  const ofLevels = new RandomSource(randomFor(seed, 'levels'));
  const isMixed = ofLevels.chance(MIXED);
  const isOfLevels = ofLevels.chance(isMixed ? OF_LEVELS.mixed : OF_LEVELS.other);
  const anyWorkload = dice.pick(drawable());
  const drawnWorkload = isOfLevels ? LEVELS : (laterWorkloadOf(seed, isMixed) ?? anyWorkload);
  const drawnClients = 2 + dice.below(4);
  const workload = overrides.workload ?? drawnWorkload;
  const clients = overrides.clients ?? drawnClients;
  const trustsClocks = workloads[workload]?.().trustsClocks === true;
  const slowness = dice.pick(trustsClocks ? TIMED_SLOWNESS : SLOWNESS);
  const settings = drawSettings(dice, slowness);
  const maxLatencyMs = slowness * dice.magnitude(0.3, 12);
  const drift = !trustsClocks && dice.chance(0.5) ? dice.between(0.05, 0.5) : MAX_RATE_DRIFT;
  const clocksApart = own?.trustsClocks === true ? MAX_RATE_DRIFT : drift;
  const drawn = {
    workload,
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
    // Jobs have fixed delays, and would seldom overlap if the workload's pauses were long.
    pace: trustsClocks || workload === JOBS ? 1 : slowness * dice.magnitude(0.15, 8),
    clockRates: Array.from({ length: nodes }, () => 1 + clocksApart * dice.between(-1, 1)),
  };
  const isOwn = own?.hasRegistry === true;
  const faultGroups = overrides.faults ?? (isOwn ? SIMULATED_GROUPS : undefined);
  const hasAllFaults = onlyKinds(faultGroups) === undefined;
  const extras = overrides.extras ?? (hasAllFaults ? extrasOf(seed, workload, own) : []);
  // These extras exclude nodes of the first release, which bootstrap by other rules, and exchange
  // neither their timing settings nor the members that they know.
  const mayBeMixed = hasAllFaults && !APART_FROM_FIRST.some((extra) => extras.includes(extra));
  const hasMachines = isOwn || [...MACHINES.names, JOBS].includes(workload);
  const hasRights = RIGHTS.names.includes(workload);
  // Older releases lack machines and permissions, so half of the runs that use them have no older
  // node.
  const releases = new RandomSource(randomFor(seed, 'releases with machines'));
  const needsNewest = [...ETCD.names, ...OUTCOMES.names, EXTREMES, ...ON_REQUEST].includes(
    workload,
  );
  const isNew = isOwn || needsNewest || ((hasMachines || hasRights) && releases.chance(0.5));
  drawn.settings = withExtras(settings, extras);
  if (hasMachines || hasRights || needsNewest) {
    // Raise the cluster level soon. Otherwise a cluster that bootstraps under faults reaches the
    // workload's level only after the run.
    drawn.settings = { ...drawn.settings, levelDelayMs: 2 * (settings.electionTimeoutMs ?? 0) };
  }
  return {
    ...drawn,
    ...(isMixed && mayBeMixed && !isNew && drawLevels(ofLevels, drawn)),
    ...(extras.length > 0 && { extras }),
    ...(faultGroups !== undefined && { faultGroups }),
    ...(own !== undefined && { pace: 1, trustsClocks: own.trustsClocks }),
  };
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
  { nodes, settings, workload }: Pick<Configuration, 'nodes' | 'settings' | 'workload'>,
): Partial<Configuration> {
  const olderLevel = workload === JOBS ? levelFor('hostedMachines') : FIRST_LEVEL;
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
