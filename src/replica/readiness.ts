/** Whether a replica is ready, or else what it waits for. */
import { unreachable } from '../base/index.ts';

/** Why a replica does not join the cluster that its neighbors have. */
export type ClusterProblem = 'unlisted' | 'several' | 'rejects' | 'leaderless';

export type Wait =
  | { readonly type: 'searching' | 'surveying' | 'bootstrapping' | 'recording' | 'may-not-create' }
  /** The leader sends its reason as a sentence. */
  | { readonly type: 'placing' | 'discovery-fails'; readonly reason: string }
  | { readonly type: 'leaderless'; readonly clusterId: string }
  | { readonly type: 'restored' | 'copy' | 'unlisted' | 'yields'; readonly address: string }
  | { readonly type: 'same-address'; readonly id: string; readonly address: string }
  | { readonly type: 'too-few'; readonly running: number; readonly expected: number }
  | { readonly type: 'silent'; readonly neighbors: readonly Silent[] }
  | ClusterExists;

interface Silent {
  readonly address: string;
  readonly reason?: string;
}

interface ClusterExists {
  readonly type: 'cluster-exists';
  readonly problem: ClusterProblem;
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
const IF_LOST =
  'If its majority is lost for good, run `holdfast recover`: see "A majority of replicas is ' +
  `lost" in ${RUNBOOK}`;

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
    case 'placing':
      return wait.reason;
    case 'discovery-fails':
      return `discovery fails: ${wait.reason}`;
    case 'leaderless':
      return (
        `no leader of its cluster ${wait.clusterId} responds: a majority of the voters must run. ` +
        IF_LOST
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
    case 'unlisted':
      return `discovery does not list ${wait.address}. ${MUST_LIST}`;
    case 'yields':
      return `${wait.address} is expected to bootstrap the cluster`;
    case 'same-address':
      return `${wait.id} has this replica's address ${wait.address}, too: give each its own`;
    case 'too-few':
      return `${wait.running} of the ${wait.expected} expected replicas are running`;
    case 'silent': {
      const at = wait.neighbors.map((one) => one.address + (one.reason ? ` (${one.reason})` : ''));
      return `a cluster may exist at ${named(at)}, which must respond before a new one is made`;
    }
    case 'cluster-exists':
      return describeCluster(wait);
    default:
      return unreachable(wait);
  }
}

function describeCluster({ problem, members, address }: ClusterExists): string {
  const at = named(members);
  const exists = `a cluster exists at ${at}, but`;
  const foreign = 'If a cluster belongs to another service, give each service its own clusterName';
  return {
    unlisted: `${exists} discovery lists none of its replicas: check \`discover\`. ${foreign}`,
    several: `replicas at ${at} belong to several clusters: check \`discover\`. ${foreign}`,
    rejects: `${exists} its leader's discovery does not list ${address}. ${MUST_LIST}. ${foreign}`,
    leaderless: `${exists} no leader of it responds. ${IF_LOST}`,
  }[problem];
}

function named(texts: readonly string[]): string {
  const more = texts.length - MAX_NAMED;
  return texts.toSorted().slice(0, MAX_NAMED).join(', ') + (more > 0 ? ` and ${more} more` : '');
}
