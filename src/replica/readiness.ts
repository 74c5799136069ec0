/** Whether a replica is ready, or else what it waits for. */
import { unreachable } from '../base/index.ts';
import type { OfferFailure } from '../transport/index.ts';

/** Why a replica does not join the cluster that its neighbors have. */
export type ClusterProblem = 'unlisted' | 'several' | 'rejects';

export type Wait =
  | { readonly type: 'searching' | 'surveying' | 'bootstrapping' | 'recording' | 'may-not-create' }
  | { readonly type: 'abstains' }
  /** The leader and the backups give their reasons as sentences. */
  | { readonly type: 'placing' | 'backups' | 'discovery-fails'; readonly reason: string }
  | { readonly type: 'leaderless'; readonly clusterId: string; readonly outage: Outage }
  | { readonly type: 'restored' | 'outlived' | 'copy'; readonly address: string }
  | { readonly type: 'unlisted' | 'yields'; readonly address: string }
  | { readonly type: 'same-address'; readonly id: string; readonly address: string }
  | { readonly type: 'too-few'; readonly running: number; readonly expected: number }
  | {
      readonly type: 'silent';
      readonly neighbors: readonly Silent[];
      readonly vacantAfterMs: number;
    }
  | ClusterExists;

/** Why a replica has no leader, although its cluster exists. */
export type Outage =
  | {
      readonly type: 'led' | 'starting' | 'other-cluster' | 'electing' | 'recovers';
      readonly address: string;
    }
  | LostMajority;

export interface Silent extends Partial<OfferFailure> {
  readonly address: string;
}

interface LostMajority {
  readonly type: 'lost-majority';
  /** The voters that do not respond; empty if no survivor names them. */
  readonly missing: readonly string[];
  /** Whether a survivor goes on by itself once they are gone for good. */
  readonly isAutomatic: boolean;
  /** What that survivor still waits for, if it is this replica. */
  readonly gap?: Wait | undefined;
}

interface ClusterExists {
  readonly type: 'cluster-exists';
  readonly problem: ClusterProblem | Outage;
  readonly members: readonly string[];
  /** This replica's own address. */
  readonly address: string;
}

export type Readiness = Wait | { readonly type: 'ready'; readonly atMs: number };

const MAX_NAMED = 3;
const RUNBOOK = 'docs/operators/runbooks/lost-replicas.md';
const MUST_LIST =
  'It must list replicas that are not ready, too: in Kubernetes, use a headless service with ' +
  'publishNotReadyAddresses';
const WITH_BACKUPS = 'A replica with `advertise` begins from its backups without being listed';
const IF_LOST =
  'If its majority is lost for good, run `holdfast recover`: see "A majority of replicas is ' +
  `lost" in ${RUNBOOK}`;
const NO_ROLLING_CHANGE =
  'roll it back, and leave the old replicas running, since they hold the data. The way through ' +
  `is a backup and the option \`restore\`: see "Change the name, or turn on TLS" in ${RUNBOOK}`;

/** Returns the sentence for logs, probes and `status`. It is empty only for a ready replica. */
export function waitsFor(wait: Readiness): string {
  switch (wait.type) {
    case 'ready':
      return '';
    case 'searching':
      return 'it is looking for its cluster';
    case 'surveying':
      return 'it is asking the other replicas whether its data is still current';
    case 'bootstrapping':
      return 'it is about to bootstrap a cluster';
    case 'recording':
      return 'it is recording its cluster in its store';
    case 'may-not-create':
      return (
        'no cluster was found, and the option `create` does not allow a new one: for a first ' +
        `deploy, set it to a date in the near future. If a cluster existed, see ${RUNBOOK}`
      );
    case 'backups':
    case 'placing':
      return wait.reason;
    case 'discovery-fails':
      return `discovery fails: ${wait.reason}`;
    case 'leaderless':
      return describeOutage(
        wait.outage,
        `no leader of its cluster ${wait.clusterId}`.trim() + ' responds',
      );
    case 'abstains':
      return 'it was unable to start a cluster, and waits to see whether another replica has';
    case 'restored':
      return (
        `${wait.address} belongs to a restored cluster, which may have replaced this replica's ` +
        'cluster'
      );
    case 'outlived':
      return (
        `${wait.address} belongs to another cluster, which may have begun while this replica was ` +
        'down. If so, back this store up if you need its data, and then delete it'
      );
    case 'copy':
      return (
        `${wait.address} runs on a copy of this replica's store: stop the replica at that ` +
        'address'
      );
    case 'unlisted':
      return `discovery does not list ${wait.address}. ${MUST_LIST}. ${WITH_BACKUPS}`;
    case 'yields':
      return `${wait.address} is expected to bootstrap the cluster`;
    case 'same-address':
      return `${wait.id} has this replica's address ${wait.address}, too: give each its own`;
    case 'too-few':
      return `${wait.running} of the ${wait.expected} expected replicas are running`;
    case 'silent':
      return describeSilence(wait.neighbors, wait.vacantAfterMs);
    case 'cluster-exists':
      return describeCluster(wait);
    default:
      return unreachable(wait);
  }
}

function describeCluster({ problem, members, address }: ClusterExists): string {
  const at = named(members);
  const exists = `a cluster exists at ${at}, but`;
  if (typeof problem === 'object')
    return `${exists} ${describeOutage(problem, 'no leader of it responds')}`;
  const foreign = 'If a cluster belongs to another service, give each service its own clusterName';
  return {
    unlisted: `${exists} discovery lists none of its replicas: check \`discover\`. ${foreign}`,
    several: `replicas at ${at} belong to several clusters: check \`discover\`. ${foreign}`,
    rejects: `${exists} its leader's discovery does not list ${address}. ${MUST_LIST}. ${foreign}`,
  }[problem];
}

function describeOutage(outage: Outage, none: string): string {
  switch (outage.type) {
    case 'led':
      return (
        `the leader, at ${outage.address}, has not given this replica a role. If ` +
        'that lasts, check that each can reach and discover the other'
      );
    case 'starting':
      return `${none} yet: the replica at ${outage.address} is loading the cluster's data`;
    case 'other-cluster':
      return `${none}, and ${outage.address} belongs to another cluster`;
    case 'electing':
      return `${none} yet: a majority of the voters is running, and can elect ${outage.address}`;
    case 'recovers':
      return `${none}: the majority is lost, and ${outage.address} is about to recover it`;
    case 'lost-majority':
      return `${none}: ${describeLoss(outage)}`;
    default:
      return unreachable(outage);
  }
}

function describeLoss({ missing, isAutomatic, gap }: LostMajority): string {
  const waits = missing.length === 0 ? '' : `, and it waits for ${named(missing)}`;
  const text = `a majority of the voters must run${waits}`;
  if (!isAutomatic) return `${text}. ${IF_LOST}`;
  const heals = `${text}. Once they are gone for good, a survivor recovers the cluster by itself`;
  if (gap === undefined) return heals;
  if (gap.type !== 'silent') return `${heals}, but ${waitsFor(gap)}`;
  const closed = closedPorts(gap.neighbors, gap.vacantAfterMs);
  return `${heals}. These must respond, or leave discovery: ${listOf(gap.neighbors)}${closed}`;
}

function describeSilence(silent: readonly Silent[], vacantAfterMs: number): string {
  const text = `a cluster may exist at ${listOf(silent)}`;
  const differs = (option: string): boolean => silent.some((one) => one.differsIn === option);
  if (differs('clusterName')) {
    const foreign = 'If that is another service, correct `discover`';
    const renames = `A rolling deploy cannot change clusterName: ${NO_ROLLING_CHANGE}`;
    return `${text}. ${foreign}. ${renames}`;
  }
  const waits = `${text}, which must respond before a new one is made`;
  if (differs('tls')) {
    const changes =
      'If this deploy adds or drops the secret, turns TLS on or off, or changes its CA or names';
    const replace = 'To replace a secret, deploy OLD,NEW, then NEW,OLD, then NEW';
    return `${waits}. ${replace}. ${changes}, ${NO_ROLLING_CHANGE}`;
  }
  const isEndless = vacantAfterMs === Infinity && silent.some(({ isVacant }) => isVacant);
  return (
    waits + (isEndless ? '. Discovery must list only replicas' : closedPorts(silent, vacantAfterMs))
  );
}

function closedPorts(silent: readonly Silent[], vacantAfterMs: number): string {
  if (vacantAfterMs === Infinity || !silent.some(({ isVacant }) => isVacant)) return '';
  return `. A port that is closed for ${vacantAfterMs / 1_000} s counts as no replica`;
}

function listOf(silent: readonly Silent[]): string {
  return named(silent.map((one) => one.address + (one.reason ? ` (${one.reason})` : '')));
}

/** Lists the first few texts. */
export function named(texts: readonly string[]): string {
  const more = texts.length - MAX_NAMED;
  return texts.toSorted().slice(0, MAX_NAMED).join(', ') + (more > 0 ? ` and ${more} more` : '');
}
