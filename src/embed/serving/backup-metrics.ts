import type { BackupStatus } from '../../base/index.ts';
import { gauge, type Metric } from '../../metrics/index.ts';

/** Only a leader with automatic backups has samples. */
export function backupMetrics(status: BackupStatus | undefined): Metric[] {
  const of = (name: string, help: string, value: number | boolean): Metric =>
    gauge(`holdfast_auto_backup_${name}`, help, status ? [{ value: Number(value) }] : []);
  const { savedAt = 0, lagMs = 0, problem, otherCluster, yielded } = status ?? {};
  return [
    of('time_seconds', 'The date of the newest automatic backup, or 0.', savedAt / 1000),
    of('lag_seconds', 'For how long the leader has had changes that no backup has.', lagMs / 1000),
    of('failing', '1 while the leader fails to use the storage of backups.', !!problem),
    of('other_cluster', '1 while another cluster owns the storage of backups.', !!otherCluster),
    gauge(
      'holdfast_auto_backup_yielded',
      '1 for the newest file with the state of a cluster that had to yield.',
      yielded === undefined ? [] : [{ labels: { file: yielded }, value: 1 }],
    ),
  ];
}
