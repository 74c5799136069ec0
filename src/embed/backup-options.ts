/** The option `backups`. */
import { hostname } from 'node:os';
import { loadSdk } from '../../adapters/s3/client.ts';
import { S3Storage } from '../../adapters/s3/s3-storage.ts';
import { AutoBackups, DirectoryStorage, withGzip, type BackupStorage } from '../backups/index.ts';
import { HoldfastError } from '../base/index.ts';
import { parseDuration, type Duration } from '../client/index.ts';
import type { Environment } from '../node/index.ts';
import { emptyRegistry } from '../server/index.ts';
import type { ResolvedOptions } from '../server/lifecycle/server-options.ts';
import { checkPath } from '../system/typed-path.ts';

/** The options of automatic backups: see docs/operators/how-to/backup.md. */
export interface AutoBackupOptions {
  /**
   * Where the cluster saves backups by itself: a directory that all nodes reach,
   * `s3://bucket/prefix`, or a storage of your own. Replicas and services also save a final one
   * when all of them stop, and begin a new cluster from the newest.
   */
  readonly backups?: string | BackupStorage | undefined;
  /**
   * The time between two backups while the state changes; a minute by default. A large state is
   * saved more rarely.
   */
  readonly backupInterval?: Duration | undefined;
}

const METHODS = ['list', 'read', 'write', 'create', 'delete'] as const;

/**
 * Returns the interval in ms.
 * @throws HoldfastError `invalid-argument`
 */
export function checkBackupOptions({ backups, backupInterval = '1m' }: AutoBackupOptions): number {
  const isValid =
    typeof backups === 'string'
      ? /^s3:\/\/[^/@]+(\/|$)/.test(backups) || !/^([a-z\d+]{2,}:|\s*$)/i.test(backups)
      : backups === undefined || METHODS.every((name) => typeof backups?.[name] === 'function');
  if (isValid) return parseDuration(backupInterval, 'backupInterval');
  const rule = `a directory, s3://bucket/prefix, or an object with ${METHODS.join(', ')}`;
  throw new HoldfastError('invalid-argument', `backups must be ${rule}`);
}

/** Opens the storage at an address, without a request. */
export async function storageAt(address: string): Promise<BackupStorage> {
  if (address.startsWith('s3://')) return new S3Storage(await loadSdk(), address);
  checkPath('backups', address);
  return new DirectoryStorage(address);
}

/** Resolves to undefined without the option. The caller closes the result. */
export async function openBackups(
  options: AutoBackupOptions,
  node: Pick<ResolvedOptions, 'clusterName' | 'serviceLimits' | 'limits' | 'machines'>,
  environment: Environment,
): Promise<AutoBackups | undefined> {
  const [{ backups }, everyMs] = [options, checkBackupOptions(options)];
  if (backups === undefined) return undefined;
  const storage = withGzip(typeof backups === 'string' ? await storageAt(backups) : backups);
  const maxGrowthBytes = node.serviceLimits.maxBackupGrowthBytes;
  const settings = {
    clusterName: node.clusterName,
    host: hostname(),
    everyMs,
    maxGrowthBytes,
    isCustom: typeof backups !== 'string',
  };
  return new AutoBackups(storage, settings, environment, () => emptyRegistry(node));
}
