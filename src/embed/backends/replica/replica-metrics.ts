import { REPLICA_ROLES, isReplicaReady } from '../../../base/index.ts';
import { gauge, type Metric } from '../../../metrics/index.ts';
import type { Replica } from '../../../replica/index.ts';

/**
 * Returns a replica's metrics. Only the leader reports counts by role, since only it knows all
 * replicas.
 */
export function replicaMetrics(replica: Replica, isLeader: boolean): Metric[] {
  const status = replica.status();
  const serving = status.replicas.filter(({ state }) => state === 'up' || state === 'leaving');
  const count = (role: string): number => serving.filter((one) => one.role === role).length;
  return [
    gauge(
      'holdfast_replica_role',
      '1 for the role that this replica has, 0 for each other role.',
      byRole((role) => Number(role === status.role)),
    ),
    gauge(
      'holdfast_replica_ready',
      '1 once this replica has finished starting and is ready.',
      Number(isReplicaReady(status)),
    ),
    needsOperator(replica.advice !== ''),
    gauge(
      'holdfast_replica_other_cluster',
      '1 while another cluster is found among the discovered addresses.',
      Number(status.otherCluster !== ''),
    ),
    gauge(
      'holdfast_replica_recovered_timestamp_seconds',
      'When the cluster was recovered after the loss of its majority; 0 if it never was.',
      (status.recovery?.date ?? 0) / 1_000,
    ),
    gauge(
      'holdfast_replica_wanted_voters',
      'The configured number of voters: the option `voters`.',
      status.wantedVoters,
    ),
    gauge(
      'holdfast_replicas',
      'Running replicas, by role. Only the leader reports it.',
      isLeader ? byRole(count) : [],
    ),
  ];
}

export function needsOperator(waits: boolean): Metric {
  const help = '1 while this replica waits for a person: for a command, or for more voters.';
  return gauge('holdfast_replica_needs_operator', help, Number(waits));
}

function byRole(value: (role: string) => number): Metric['samples'] {
  return REPLICA_ROLES.map((role) => ({ labels: { role }, value: value(role) }));
}
