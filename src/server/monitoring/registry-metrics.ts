import { counter, gauge, type Metric } from '../../metrics/index.ts';
import type { RegistryCounts, RegistryLimits } from '../../registry/index.ts';

interface Measured {
  readonly revision: number;
  readonly compactRevision: number;
  readonly counts: RegistryCounts;
  readonly limits: RegistryLimits;
}

/** Statistics about this node's clients. `connected` excludes clients in the node's own process. */
interface Served {
  readonly connected: number;
  readonly rejected: number;
  readonly watches: number;
  /** When the last backup from this node was complete, in ms since 1970. */
  readonly lastBackupAt: number | undefined;
}

export function registryMetrics(
  { revision, compactRevision, counts, limits }: Measured,
  { connected, rejected, watches, lastBackupAt }: Served,
): readonly Metric[] {
  const { keys, sessions, locksHeld, lockWaiters } = counts;
  return [
    gauge('holdfast_revision', 'The latest revision of the registry on this node.', revision),
    gauge(
      'holdfast_compact_revision',
      'The oldest revision that can be read. Watches can begin after it.',
      compactRevision,
    ),
    gauge('holdfast_keys', 'Keys in the registry, reserved ones included.', keys),
    gauge('holdfast_sessions', 'Open sessions.', sessions),
    gauge(
      'holdfast_sessions_limit',
      'The maximum number of open sessions: the limit maxSessions.',
      limits.maxSessions,
    ),
    gauge(
      'holdfast_backup_time_seconds',
      'When the last backup from this node completed, in seconds since 1970.',
      lastBackupAt === undefined ? [] : [{ value: lastBackupAt / 1000 }],
    ),
    gauge('holdfast_locks_held', 'Locks with at least one holder.', locksHeld),
    gauge('holdfast_lock_waiters', 'Sessions that wait for a lock, in all queues.', lockWaiters),
    gauge('holdfast_watches', 'Open watches at this node.', watches),
    gauge('holdfast_client_connections', 'Clients connected over the network.', connected),
    counter(
      'holdfast_clients_refused_total',
      'Clients that were rejected because of maxClients or maxClientsPerAddress.',
      rejected,
    ),
  ];
}
