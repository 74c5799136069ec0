/** The option `backups`. */
import type { BackupStorage } from '../backups/index.ts';
import { HoldfastError } from '../base/index.ts';
import { parseDuration, type Duration } from '../client/index.ts';

/** The options of automatic backups: see docs/operators/how-to/backup.md. */
export interface AutoBackupOptions {
  /**
   * Where the cluster saves backups by itself: a directory that all nodes reach,
   * `s3://bucket/prefix`, or a storage of your own. Replicas and services also save a final one
   * when all of them stop, and begin a new cluster from the newest.
   */
  readonly backups?: string | BackupStorage | undefined;
  /**
   * The time between two backups while the state changes. By default it is 8 s up to a state of
   * 4 MiB, and a minute beyond. A large state is saved more rarely.
   */
  readonly backupInterval?: Duration | undefined;
  /**
   * Lets this cluster take over the backups of a lost secret, or of another environment on its
   * platform. The value is their identifier, which the start's error prints.
   */
  readonly adopts?: string | undefined;
}

const METHODS = ['list', 'read', 'write', 'create', 'delete'] as const;

/**
 * Returns the interval in ms, if it is set.
 * @throws HoldfastError `invalid-argument`
 */
export function checkBackupOptions(options: AutoBackupOptions): number | undefined {
  const { backups, backupInterval, adopts } = options;
  if (adopts !== undefined && !(typeof adopts === 'string' && /^[\da-f]{16}$/.test(adopts))) {
    const rule = "adopts must be the 16 hex digits from the start's error, and not a secret";
    throw new HoldfastError('invalid-argument', rule);
  }
  const isValid =
    typeof backups === 'string'
      ? /^s3:\/\/[^/@]+(\/|$)/.test(backups) || !/^([a-z\d+]{2,}:|\s*$)/i.test(backups)
      : backups === undefined || METHODS.every((name) => typeof backups?.[name] === 'function');
  if (isValid && backupInterval === undefined) return undefined;
  if (isValid) return parseDuration(backupInterval!, 'backupInterval');
  const rule = `a directory, s3://bucket/prefix, or an object with ${METHODS.join(', ')}`;
  throw new HoldfastError('invalid-argument', `backups must be ${rule}`);
}
