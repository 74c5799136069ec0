/** Opens the storage that the option `backups` names. */
import { hostname } from 'node:os';
import { loadSdk } from '../../adapters/s3/client.ts';
import { S3Storage } from '../../adapters/s3/s3-storage.ts';
import type { AutoBackups, BackupSettings, BackupStorage, Reversion } from '../backups/index.ts';
import { NodeLogger, systemEnvironment, type Environment } from '../node/index.ts';
import { emptyRegistry } from '../server/index.ts';
import { checkPath } from '../system/typed-path.ts';
import { onDemand } from './on-demand.ts';
import type { NodeSetup } from './setup/setup.ts';

/** Opens the storage at an address, without a request. */
export async function storageAt(address: string): Promise<BackupStorage> {
  if (address.startsWith('s3://')) return new S3Storage(await loadSdk(), address);
  checkPath('backups', address);
  const { DirectoryStorage } = await onDemand.backups();
  return new DirectoryStorage(address);
}

/** See `revert`. */
export async function revertBackups(
  storage: BackupStorage,
  file: Omit<Reversion, 'host'>,
  warn: (line: string) => void,
): Promise<string | undefined> {
  const { revert } = await onDemand.backups();
  const log = new NodeLogger({ log: (_level, line) => warn(line), logLevel: 'warn' });
  return await revert(storage, { ...file, host: hostname() }, systemEnvironment(log));
}

/** Resolves to undefined without the option. The caller closes the result. */
export async function openBackups(
  { backups, server }: Pick<NodeSetup, 'backups' | 'server'>,
  environment: Environment,
): Promise<AutoBackups | undefined> {
  if (backups === undefined) return undefined;
  const { AutoBackups, DirectoryStorage, isLookalike, withGzip } = await onDemand.backups();
  const { storage } = backups;
  const given = typeof storage === 'string' ? await storageAt(storage) : storage;
  const own = ownPartOf(given, backups.settings);
  const hasNeighbors = own instanceof S3Storage || own instanceof DirectoryStorage;
  const settings = {
    ...backups.settings,
    clusterName: server.clusterName,
    host: hostname(),
    lookalikes: hasNeighbors ? () => own.lookalikes(isLookalike) : undefined,
    maxGrowthBytes: server.serviceLimits.maxBackupGrowthBytes,
    isCustom: typeof storage !== 'string',
  };
  return new AutoBackups(withGzip(own), settings, environment, () => emptyRegistry(server));
}

/** A preview has production's address, and may start before production has claimed it. */
function ownPartOf(storage: BackupStorage, standing: Partial<BackupSettings>): BackupStorage {
  const { isPreview = false, environmentId = '' } = standing;
  return isPreview && storage instanceof S3Storage
    ? storage.folder(`preview-${environmentId}`)
    : storage;
}
