/** What `member list` prints for a cluster of replicas. */
import { oneLine } from '../../base/index.ts';
import type { ConnectOptions, MemberStatus } from '../../client/index.ts';
import { replicasIn, withoutLogin, statusesAt } from './cluster-status.ts';
import { type Format, printRows } from '../output.ts';

/**
 * Prints the replicas and returns true. Returns false without printing a list if the cluster has
 * fixed peers, or if no node reports any replicas.
 */
export async function listReplicas(
  target: ConnectOptions,
  members: readonly MemberStatus[],
  format: Format,
): Promise<boolean> {
  const anonymous = withoutLogin(target);
  const named = await statusesAt(anonymous);
  const own = named.flatMap(({ status }) => status?.replica ?? []);
  if (own.length === 0) return false;
  // Only the leader knows the spares.
  const endpoints = [...new Set(named.flatMap(({ status }) => status?.leaderAddress || []))];
  const statuses = [...(await statusesAt(anonymous, endpoints)), ...named];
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
  const rows = replicas.map((one) => [one.id, one.address, one.role, one.zone || '-', one.state]);
  printRows(format, replicas, ['id', 'address', 'role', 'zone', 'state'], rows);
  return true;
}
