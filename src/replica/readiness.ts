/** Whether a replica is ready, or else what it waits for. */
import { describeFewVoters, unreachable } from '../base/index.ts';
import type { OfferFailure } from '../transport/index.ts';
import { commandFor, type Addressee } from './commands.ts';

/** Why a replica does not join the cluster that its neighbors have. */
export type ClusterProblem = 'unlisted' | 'several' | 'rejects';

export type Wait =
  | { readonly type: 'searching' | 'surveying' | 'bootstrapping' | 'recording' }
  /** The leader and the backups give their reasons as sentences. */
  | { readonly type: 'placing' | 'backups' | 'needs-revert'; readonly reason: string }
  /** `closed` has the listed addresses at which no process listens. */
  | { readonly type: 'needs-init'; readonly closed: readonly string[]; readonly isListed: boolean }
  | { readonly type: 'needs-voters'; readonly wanted: number }
  | { readonly type: 'leaderless'; readonly clusterId: string; readonly outage: Outage }
  | { readonly type: 'restored' | 'copy'; readonly address: string }
  | Exclude<Doubt, { type: 'unlisted' }>
  | ClusterExists;

/** Why a replica may run that this one has not asked. */
export type Doubt =
  | { readonly type: 'discovery-fails'; readonly reason: string }
  | { readonly type: 'silent'; readonly neighbors: readonly Silent[] }
  | { readonly type: 'unlisted' };

/** Why a replica has no leader, although its cluster exists. */
export type Outage =
  | {
      readonly type: 'led' | 'starting' | 'other-cluster' | 'electing';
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
  /** The addresses of the cluster's replicas that respond. */
  readonly survivors: readonly string[];
}

interface ClusterExists {
  readonly type: 'cluster-exists';
  readonly problem: ClusterProblem | Outage;
  readonly members: readonly string[];
}

export type Readiness = Wait | { readonly type: 'ready'; readonly atMs: number };

const MAX_NAMED = 3;
const RUNBOOK = 'docs/operators/runbooks/lost-replicas.md';
const MUST_LIST =
  'It must list replicas that are not ready, too: in Kubernetes, use a headless service with ' +
  'publishNotReadyAddresses';
const NO_ROLLING_CHANGE =
  'roll it back, and leave the old replicas running, since they hold the data. The way through ' +
  `is a backup and the option \`restore\`: see "Change the name, or turn on TLS" in ${RUNBOOK}`;

/** Whether only a person can end the wait, unless missing replicas return. */
export function needsPerson(wait: Readiness): boolean {
  if (wait.type === 'leaderless') return wait.outage.type === 'lost-majority';
  if (wait.type !== 'cluster-exists') return wait.type.startsWith('needs-');
  return typeof wait.problem === 'object' && wait.problem.type === 'lost-majority';
}

/** Returns the sentence for logs, probes and `status`. It is empty only for a ready replica. */
export function waitsFor(wait: Readiness, own: Addressee): string {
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
    case 'needs-init':
      return describeInit(wait, own);
    case 'needs-voters':
      return describeFewVoters(wait.wanted);
    case 'needs-revert':
    case 'backups':
    case 'placing':
      return wait.reason;
    case 'discovery-fails':
      return `discovery fails: ${wait.reason}`;
    case 'leaderless':
      return describeOutage(
        wait.outage,
        `no leader of its cluster ${wait.clusterId}`.trim() + ' responds',
        own,
      );
    case 'restored':
      return (
        `${wait.address} belongs to a restored cluster, which may have replaced this replica's ` +
        'cluster'
      );
    case 'copy':
      return (
        `${wait.address} runs on a copy of this replica's store: stop the replica at that ` +
        'address'
      );
    case 'silent':
      return describeSilence(wait.neighbors);
    case 'cluster-exists':
      return describeCluster(wait, own);
    default:
      return unreachable(wait);
  }
}

function describeInit(wait: Extract<Wait, { type: 'needs-init' }>, own: Addressee): string {
  const { closed, isListed } = wait;
  const ports = closed.length === 0 ? '' : `, and no replica listens at ${named(closed)}`;
  const unlisted = isListed ? '' : `, and discovery does not list ${own.address}`;
  const command = commandFor('init', isListed ? own : { ...own, discover: undefined });
  return (
    `no cluster was found${ports}${unlisted}. If this is the first deploy, run ${command}. If a ` +
    `cluster existed, start its replicas on their disks, or see ${RUNBOOK}`
  );
}

function describeCluster({ problem, members }: ClusterExists, own: Addressee): string {
  const { address } = own;
  const at = named(members);
  const exists = `a cluster exists at ${at}, but`;
  if (typeof problem === 'object')
    return `${exists} ${describeOutage(problem, 'no leader of it responds', own)}`;
  const foreign = 'If a cluster belongs to another service, give each service its own clusterName';
  return {
    unlisted: `${exists} discovery lists none of its replicas: check \`discover\`. ${foreign}`,
    several: `replicas at ${at} belong to several clusters: check \`discover\`. ${foreign}`,
    rejects: `${exists} its leader's discovery does not list ${address}. ${MUST_LIST}. ${foreign}`,
  }[problem];
}

function describeOutage(outage: Outage, none: string, own: Addressee): string {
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
    case 'lost-majority':
      return `${none}: ${describeLoss(outage, own)}`;
    default:
      return unreachable(outage);
  }
}

function describeLoss({ missing, survivors }: LostMajority, own: Addressee): string {
  const waits = missing.length === 0 ? '' : `, and it waits for ${named(missing)}`;
  return (
    `a majority of the voters must run${waits}. Start them on their disks. If those are lost ` +
    `for good, run ${commandFor('recover', own, survivors)}. See "A majority of replicas is ` +
    `lost" in ${RUNBOOK}`
  );
}

function describeSilence(silent: readonly Silent[]): string {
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
  return waits;
}

function listOf(silent: readonly Silent[]): string {
  return named(silent.map((one) => one.address + (one.reason ? ` (${one.reason})` : '')));
}

/** Lists the first few texts. */
export function named(texts: readonly string[]): string {
  const more = texts.length - MAX_NAMED;
  return texts.toSorted().slice(0, MAX_NAMED).join(', ') + (more > 0 ? ` and ${more} more` : '');
}
