/** The metrics of a node under the names that dashboards and alerts for etcd use. */
import { gauge, type Metric, type Sample } from '../../../metrics/index.ts';
import { isLearner, sizesOf } from '../cluster/maintenance.ts';
import { idOf, type EtcdNode } from '../node/index.ts';

/**
 * Each alias has etcd's metric name, Holdfast's name without the prefix `holdfast_`, and optionally
 * etcd's name for the label `peer`.
 */
const ALIASES: readonly (readonly [string, string, string?])[] = [
  ['etcd_server_has_leader', 'has_leader'],
  ['etcd_server_is_leader', 'is_leader'],
  ['etcd_server_leader_changes_seen_total', 'leader_changes_total'],
  ['etcd_server_proposals_committed_total', 'commit_index'],
  ['etcd_server_proposals_applied_total', 'applied_index'],
  ['etcd_server_proposals_pending', 'pending_commands'],
  // The next two metrics both show the log store's writes, since Holdfast has no separate backend
  // database.
  ['etcd_disk_wal_fsync_duration_seconds', 'disk_write_seconds'],
  ['etcd_disk_backend_commit_duration_seconds', 'disk_write_seconds'],
  ['etcd_network_active_peers', 'peer_connected', 'Remote'],
  ['etcd_network_peer_sent_failures_total', 'messages_dropped_total', 'To'],
  ['etcd_network_peer_sent_bytes_total', 'peer_sent_bytes_total', 'To'],
  ['etcd_network_peer_received_bytes_total', 'peer_received_bytes_total', 'From'],
  ['etcd_network_peer_round_trip_time_seconds', 'peer_round_trip_seconds', 'To'],
  ['etcd_debugging_mvcc_current_revision', 'revision'],
  ['etcd_debugging_mvcc_compact_revision', 'compact_revision'],
  ['etcd_debugging_mvcc_keys_total', 'keys'],
  ['etcd_debugging_mvcc_watcher_total', 'watches'],
  ['process_resident_memory_bytes', 'process_memory_bytes'],
  ['process_cpu_seconds_total', 'process_cpu_seconds_total'],
  ['process_start_time_seconds', 'process_start_time_seconds'],
];

export function aliasesOf(own: readonly Metric[]): readonly Metric[] {
  const byName = new Map(own.map((metric) => [metric.name, metric]));
  return ALIASES.flatMap(([name, ownName, peerLabel]) => {
    const metric = byName.get(`holdfast_${ownName}`);
    if (metric === undefined) return [];
    const { help, type, samples } = metric;
    const shown = peerLabel === undefined ? samples : samples.map((one) => renamed(one, peerLabel));
    return [{ name, help, type, samples: shown }];
  });
}

function renamed(sample: Sample, peerLabel: string): Sample {
  const { peer = '', ...others } = sample.labels ?? {};
  return { ...sample, labels: { [peerLabel]: peer, ...others } };
}

function info(name: string, label: string, value: string): Metric {
  return gauge(name, 'Always 1.', [{ labels: { [label]: value }, value: 1 }]);
}

/** Returns, as metrics, figures that etcd's `Status` method also reports. */
export function statusMetrics(node: EtcdNode): readonly Metric[] {
  const report = node.status();
  const { dbSize, dbSizeQuota } = sizesOf(node, report);
  const size = 'Memory that keys, values and history use.';
  return [
    info('etcd_server_version', 'server_version', node.version),
    info('etcd_cluster_version', 'cluster_version', node.version.replace(/\.\d+$/, '')),
    info('etcd_server_id', 'server_id', idOf(report.id).toString(16)),
    gauge('etcd_server_is_learner', '1 if this node is a learner.', Number(isLearner(report))),
    gauge('etcd_mvcc_db_total_size_in_bytes', size, dbSize),
    gauge('etcd_mvcc_db_total_size_in_use_in_bytes', size, dbSize),
    // Omit the sample while the quota is unknown, since alerts would divide by zero.
    gauge(
      'etcd_server_quota_backend_bytes',
      'The size at which the state is full.',
      dbSizeQuota === 0 ? [] : dbSizeQuota,
    ),
  ];
}
