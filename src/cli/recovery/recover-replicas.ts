/** The command `recover` for running replicas that have lost their majority. */
import { setTimeout as sleep } from 'node:timers/promises';
import { descendsFrom, HoldfastError, wasRecoveredFrom } from '../../base/index.ts';
import type { ConnectOptions } from '../../client/index.ts';
import {
  isOpeningStore,
  obstacleAmong,
  openOperatorLink,
  survivorsOf,
  type Obstacle,
  type OfferResponse,
  type OfferResult,
  type OperatorLink,
} from '../../embed/backends/replica/operator-link.ts';
import { usageError } from '../exit.ts';
import { printJson, printLine, type Format } from '../output.ts';

const BY_BACKUP = 'see "Recover from a backup" in docs/operators/runbooks/lost-replicas.md';
const POLL_MS = 200;
/** How long a silent or starting replica is asked again. It may have the newest writes. */
const SILENT_MS = 10_000;
/** How long the command waits for the new cluster. The survivor first replays its whole store. */
const RECOVERY_MS = 300_000;
const NOT_NEEDED = 'so the cluster needs no recovery';

export interface ReplicaRecovery {
  readonly target: Pick<ConnectOptions, 'endpoints' | 'tls'>;
  readonly clusterName: string;
  /** The id of the cluster to give up; undefined to only print what that would lose. */
  readonly abandon: string | undefined;
  readonly format: Format;
}

interface Findings {
  readonly clusterId: string;
  /** The replicas of that cluster. The first has the most up-to-date log. */
  readonly survivors: readonly (OfferResponse & { readonly endpoint: string })[];
  readonly silent: readonly string[];
}

export async function recoverReplicas(recovery: ReplicaRecovery): Promise<void> {
  const { target, clusterName, abandon, format } = recovery;
  using link = openOperatorLink(clusterName, target.tls);
  const { ask } = link;
  const results = target.endpoints.map(async (one) => [one, await insist(ask, one)] as const);
  const responses = await Promise.all(results);
  if (abandon !== undefined && reportSuccessor(responses, abandon, format)) return;
  const findings = findingsOf(responses);
  const { clusterId, survivors, silent } = findings;
  const { id: furthest, endpoint } = survivors[0]!;
  if (abandon !== undefined && abandon !== clusterId) {
    const text = `--abandon is '${abandon}', but the replicas belong to ${clusterId}`;
    throw usageError(`${text}. Nothing was changed: run it without --abandon to see their state`);
  }
  if (format !== 'json') for (const line of consequences(findings)) printLine(line);
  const successor = abandon && (await recoverAt((id) => ask(endpoint, id), abandon, furthest));
  if (format === 'json') {
    const logs = survivors.map(({ id, address, node }) => {
      return { id, address, term: node?.lastTerm, index: node?.lastIndex };
    });
    printJson({ clusterId, furthest, survivors: logs, silent, successor });
  } else if (successor) {
    printLine(`${furthest} leads the new cluster ${successor}; the other replicas join it`);
    printLine('it accepts writes once it has all its voters again: start the missing replicas');
  } else {
    printLine('nothing was changed. If a majority of the voters can come back, start them instead');
    printLine(`to abandon the cluster, repeat the command with --abandon ${clusterId}`);
  }
}

/** Reports a cluster that has replaced the abandoned one, as when the command is repeated. */
function reportSuccessor(
  results: readonly (readonly [string, OfferResult])[],
  clusterId: string,
  format: Format,
): boolean {
  const leaders = results.flatMap(([, one]) => ('id' in one && one.node?.isLeader ? one : []));
  const leader = leaders.find((one) => wasRecoveredFrom(one.clusterId, clusterId));
  if (leader === undefined) return false;
  const { id: furthest, clusterId: successor } = leader;
  if (format === 'json') printJson({ clusterId, furthest, survivors: [], silent: [], successor });
  else printLine(`${furthest} leads the new cluster ${successor} already, ${NOT_NEEDED}`);
  return true;
}

async function insist(ask: OperatorLink['ask'], endpoint: string): Promise<OfferResult> {
  for (const untilMs = performance.now() + SILENT_MS; ; await sleep(POLL_MS)) {
    const result = await ask(endpoint);
    const isFinal =
      'reason' in result ? result.isRejected || result.isVacant === true : !isOpeningStore(result);
    if (isFinal || performance.now() >= untilMs) return result;
  }
}

/** @throws HoldfastError unless the replicas show one cluster that has no leader */
function findingsOf(results: readonly (readonly [string, OfferResult])[]): Findings {
  const silent = results.flatMap(([at, one]) => ('reason' in one ? `${at} (${one.reason})` : []));
  const survivors = survivorsOf(
    results.flatMap(([endpoint, one]) => ('id' in one ? { ...one, endpoint } : [])),
  );
  const clusterId = survivors[0]?.clusterId;
  if (clusterId === undefined) {
    const remedy =
      'Give the clusterName as --cluster, and the secret or certificate of the replicas';
    const none = ': there is nothing to recover here. Check --discover or --endpoints';
    const text = silent.length === 0 ? none : `. Could not ask ${silent.join(', ')}. ${remedy}`;
    const message = `no replica that responds belongs to a cluster${text}`;
    throw new HoldfastError('configuration-mismatch', message);
  }
  for (const [at, one] of results) {
    // It may be a member with fixed peers, and lead.
    if (!('reason' in one) || !one.isRejected || one.isVacant === true) continue;
    const remedy =
      'Stop it before a recovery. Only if it belongs to another cluster, leave it out with ' +
      `--endpoints. Nothing was changed (it rejected this command with: ${one.reason})`;
    const text = `${at} is running, and may be serving the cluster. ${remedy}`;
    throw new HoldfastError('configuration-mismatch', text);
  }
  const obstacle = obstacleAmong(survivors, clusterId);
  if (obstacle === undefined) return { clusterId, survivors, silent };
  const { id, address } = obstacle.replica;
  const text = `${id} at ${address} ${describe(obstacle, clusterId)}. Nothing was changed`;
  throw new HoldfastError('configuration-mismatch', text);
}

function describe({ type, replica }: Obstacle, clusterId: string): string {
  const choose = 'use --endpoints to choose';
  return {
    leads: `leads, ${NOT_NEEDED}`,
    follows: `follows the leader at ${replica.leader}, ${NOT_NEEDED}`,
    starting: 'is starting: repeat the command',
    'other-cluster': `belongs to ${replica.clusterId}, and others to ${clusterId}: ${choose}`,
    stopping: 'is stopping: repeat this once it has exited',
  }[type];
}

function consequences({ survivors, silent }: Findings): string[] {
  const { id, node } = survivors[0]!;
  const logs = survivors.map((one) => {
    const log =
      one.node && `its log ends in term ${one.node.lastTerm} at index ${one.node.lastIndex}`;
    return `${one.id} at ${one.address}: ${log ?? 'it has no data'}`;
  });
  return [
    ...logs,
    ...silent.map((one) => `no response from ${one}: keep it stopped until the recovery ends`),
    node === undefined
      ? 'a recovery loses all data and disables authentication, unless that replica has ' +
        `\`restore\`: no survivor holds the data. To restore a backup instead, ${BY_BACKUP}`
      : `a recovery begins with the data of ${id}, and loses acknowledged writes that it lacks`,
    'all sessions and locks end. A holder that is cut off may not notice that until its TTL ends',
  ];
}

/** Asks one replica to recover, and returns the new cluster's id once that replica leads. */
async function recoverAt(
  ask: (abandon?: string) => Promise<OfferResult>,
  clusterId: string,
  id: string,
): Promise<string> {
  let result = await ask(clusterId);
  for (const untilMs = performance.now() + RECOVERY_MS; performance.now() < untilMs;) {
    await sleep(POLL_MS);
    result = await ask();
    if ('reason' in result) {
      if (result.isVacant === true) break;
    } else if (descendsFrom(result.clusterId, clusterId)) {
      if (result.node?.isLeader === true) return result.clusterId;
    } else if (!isOpeningStore(result)) {
      const text = `${result.id} did not start the recovery, because it sees a leader or was busy`;
      throw new HoldfastError(
        'configuration-mismatch',
        `${text}: repeat the command only if \`holdfast status\` shows no leader`,
      );
    }
  }
  const why = 'reason' in result ? result.reason : 'it is not the leader yet';
  const remedy = 'read its log, and run `holdfast recover` without --abandon to see the state';
  const text = `the recovery at ${id} may or may not have happened (${why}): ${remedy}`;
  throw new HoldfastError('timeout', text, { outcome: 'unknown' });
}
