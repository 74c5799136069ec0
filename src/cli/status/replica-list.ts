/** What `member list` prints for a cluster of replicas. */
import { oneLine, printable } from '../../base/index.ts';
import type { ConnectOptions, MemberStatus } from '../../client/index.ts';
import { replicasIn, withoutLogin } from './cluster-status.ts';
import { printJson, printLine, printText, table, type Format } from '../output.ts';

/**
 * Prints the replicas and returns true. Returns false without printing a list if the cluster has
 * fixed peers, or if no node reports any replicas.
 */
export async function listReplicas(
  target: ConnectOptions,
  members: readonly MemberStatus[],
  format: Format,
): Promise<boolean> {
  const { statusOf } = await import('../../client/index.ts');
  const anonymous = withoutLogin(target);
  const named = await statusOf(anonymous);
  const own = named.flatMap(({ status }) => status?.replica ?? []);
  if (own.length === 0) return false;
  // Only the leader knows the spares.
  const endpoints = [...new Set(named.flatMap(({ status }) => status?.leaderAddress || []))];
  const leaders = endpoints.length === 0 ? [] : await statusOf({ ...anonymous, endpoints });
  const statuses = [...leaders, ...named];
  const replicas = replicasIn(statuses).map((replica) => {
    return { ...members.find(({ id }) => id === replica.id), ...replica };
  });
  const otherCluster = statuses.find(({ status }) => status?.replica?.otherCluster);
  const warning =
    otherCluster?.status?.replica?.otherCluster ?? (replicas[0] ? '' : own[0]?.waitsFor);
  if (warning) process.stderr.write(`warning: ${oneLine(warning)}\n`);
  if (replicas.length > 0 && !statuses.some(({ status }) => status?.role === 'leader')) {
    const text = 'no leader responds at its own address: these are the members as last reported';
    process.stderr.write(`warning: ${text}; if that lasts, check \`holdfast status --all\`\n`);
  }
  // No leader has reported the replicas yet, or the leader is a node with fixed peers.
  if (replicas.length === 0) return false;
  const rows = replicas.map(({ id, address, role, zone, state }) => [
    id,
    address,
    role,
    zone || '-',
    state,
  ]);
  if (format === 'json') printJson(replicas);
  else if (format === 'table') printText(table(['id', 'address', 'role', 'zone', 'state'], rows));
  else for (const row of rows) printLine(row.map(printable).join('\t'));
  return true;
}
