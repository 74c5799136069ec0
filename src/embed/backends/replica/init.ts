/** Implements `holdfast init`: chooses one of the waiting replicas, and lets it bootstrap. */
import { setTimeout as sleep } from 'node:timers/promises';
import { HoldfastError } from '../../../base/index.ts';
import type { ConnectOptions, Discover } from '../../../client/index.ts';
import { localPortsOf } from '../../../client/link/discovery.ts';
import { openOperatorLink, type OfferResponse, type OperatorLink } from './operator-link.ts';

const POLL_MS = 50;
/** Replicas that were started just before the command listen by then. */
const FIND_MS = 10_000;
/** A storage of backups may demand half a minute of silence first. */
const BEGIN_MS = 60_000;
/** The replica may have to load a large backup. */
const LOAD_MS = 300_000;
/** An ordinary bootstrap has begun by then. */
const QUIET_MS = 5_000;
const UNCHANGED = 'Nothing was changed';

export interface InitOptions extends Pick<ConnectOptions, 'endpoints' | 'tls'> {
  readonly clusterName: string;
  /** Where the endpoints were discovered. */
  readonly discover?: Discover | undefined;
  /** Gets each new reason for which the chosen replica has not begun yet. */
  readonly waits?: (reason: string) => void;
}

export interface NewCluster {
  readonly clusterId: string;
  /** The id of the replica that has bootstrapped it. */
  readonly leader: string;
}

type Found = OfferResponse & { readonly endpoint: string };

/**
 * Resolves once the new cluster has a leader.
 * @throws HoldfastError `configuration-mismatch` if a cluster exists, or may exist
 */
export async function initReplicas(options: InitOptions): Promise<NewCluster> {
  using link = openOperatorLink(options.clusterName, options.tls);
  return await begin(link, await choose(link, options), options);
}

/** Resolves to the replica that should bootstrap. Concurrent commands choose the same one. */
async function choose({ ask }: OperatorLink, options: InitOptions): Promise<Found> {
  const isLocal = localPortsOf(options.discover ?? []) !== undefined;
  for (const untilMs = performance.now() + FIND_MS; ; await sleep(POLL_MS)) {
    const asked = options.endpoints.map(async (endpoint) => ({
      ...(await ask(endpoint)),
      endpoint,
    }));
    const results = await Promise.all(asked);
    const replicas = results.filter((one) => 'id' in one);
    const member = replicas.find(({ hasCluster }) => hasCluster);
    if (member !== undefined) throw existsError(member);
    const failures = results.filter((one) => 'reason' in one);
    // Services may share local ports. Elsewhere, another name may be this service's former one.
    const silent = failures.filter((one) => !one.isVacant || (one.isRejected && !isLocal));
    const staying = replicas
      .filter(({ startId }) => startId !== undefined)
      .toSorted((a, b) => (a.address < b.address ? -1 : 1));
    const chosen = staying.find(({ mayCreate }) => mayCreate) ?? staying[0];
    if (chosen !== undefined && silent.length === 0) return chosen;
    if (performance.now() < untilMs) continue;
    const named = chosen === undefined ? failures : silent;
    const list = named.map(({ endpoint, reason }) => `${endpoint} (${reason})`).join(', ');
    const text =
      chosen === undefined
        ? `no replica of '${options.clusterName}' responds: ${list}. Start the replicas, and ` +
          'give this command their secret, and the name of their service as --cluster'
        : `a cluster may exist at ${list}. Let that replica respond, or leave it out with ` +
          '--endpoints if it is gone for good';
    throw new HoldfastError('configuration-mismatch', `${text}. ${UNCHANGED}`);
  }
}

async function begin(link: OperatorLink, chosen: Found, options: InitOptions): Promise<NewCluster> {
  const { id, endpoint } = chosen;
  const sinceMs = performance.now();
  let reported = '';
  for (; ; await sleep(POLL_MS)) {
    const result = await link.init(endpoint);
    const passedMs = performance.now() - sinceMs;
    const isResponse = 'id' in result;
    const { clusterId = '', node, leader, hasCluster } = isResponse ? result : {};
    if (node?.isLeader === true) return { clusterId, leader: id };
    if (isResponse && leader !== undefined) throw existsError(result);
    const reason = isResponse ? (result.waitsFor ?? '') : result.reason;
    if (passedMs > (hasCluster === true ? LOAD_MS : BEGIN_MS)) {
      const text = `${id} at ${endpoint} does not lead a cluster yet: ${reason}`;
      throw new HoldfastError('timeout', `${text}. See its log`, { outcome: 'unknown' });
    }
    if (passedMs < QUIET_MS || reason === reported) continue;
    reported = reason;
    options.waits?.(reason);
  }
}

function existsError({ id, address, clusterId }: OfferResponse): HoldfastError {
  const cluster = clusterId === '' ? 'a cluster' : `the cluster ${clusterId}`;
  const text = `${id} at ${address} belongs to ${cluster} already, which new replicas join`;
  return new HoldfastError('configuration-mismatch', `${text}. ${UNCHANGED}`);
}
