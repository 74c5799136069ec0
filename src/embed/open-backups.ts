/** Opens the storage that the option `backups` names. */
import { createHash } from 'node:crypto';
import { hostname } from 'node:os';
import { loadSdk } from '../../adapters/s3/client.ts';
import { S3Storage } from '../../adapters/s3/s3-storage.ts';
import type { AutoBackups, BackupSettings, BackupStorage, Reversion } from '../backups/index.ts';
import { NodeLogger, systemEnvironment, type Environment } from '../node/index.ts';
import { emptyRegistry } from '../server/index.ts';
import type { ResolvedOptions } from '../server/lifecycle/server-options.ts';
import { checkPath } from '../system/typed-path.ts';
import { secretIdentifiers } from '../wire/index.ts';
import { checkBackupOptions, type AutoBackupOptions } from './backup-options.ts';
import { thisHost } from './host.ts';
import { onDemand } from './on-demand.ts';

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
  options: AutoBackupOptions & { readonly secret?: unknown; readonly restore?: unknown },
  node: Pick<ResolvedOptions, 'clusterName' | 'serviceLimits' | 'limits' | 'machines'>,
  environment: Environment,
  oneMachine?: { readonly data?: unknown },
): Promise<AutoBackups | undefined> {
  const [{ backups }, everyMs] = [options, checkBackupOptions(options)];
  if (backups === undefined) return undefined;
  const { AutoBackups, withGzip } = await onDemand.backups();
  const standing = standingOfHost(oneMachine !== undefined && oneMachine.data === undefined);
  const given = typeof backups === 'string' ? await storageAt(backups) : backups;
  const storage = withGzip(ownPartOf(given, standing));
  const maxGrowthBytes = node.serviceLimits.maxBackupGrowthBytes;
  const settings = {
    clusterName: node.clusterName,
    host: hostname(),
    secrets: secretIdentifiers(options.secret),
    adopts: options.adopts,
    ...standing,
    copySign: copySignOf(options, oneMachine),
    everyMs,
    maxGrowthBytes,
    isCustom: typeof backups !== 'string',
  };
  return new AutoBackups(storage, settings, environment, () => emptyRegistry(node));
}

/** A preview has production's address, and may start before production has claimed it. */
function ownPartOf(storage: BackupStorage, standing: Partial<BackupSettings>): BackupStorage {
  const { isPreview = false, environmentId = '' } = standing;
  return isPreview && storage instanceof S3Storage
    ? storage.folder(`preview-${environmentId}`)
    : storage;
}

function copySignOf(
  { restore, secret }: { readonly restore?: unknown; readonly secret?: unknown },
  oneMachine: { readonly data?: unknown } | undefined,
): BackupSettings['copySign'] {
  // Replicas may keep `restore` in their variables through later deploys.
  if (oneMachine === undefined) return restore === undefined ? undefined : 'unsure';
  if (restore !== undefined) return 'drill';
  const { isDevelopment, isProduction } = thisHost();
  if (isDevelopment && !isProduction && secret !== undefined) return 'development';
  // The owner's next deploy would have found its data in that directory.
  return oneMachine.data === undefined ? undefined : 'unsure';
}

/** Returns what decides whose backups this process may take. */
function standingOfHost(hasDefaultData: boolean): Partial<BackupSettings> {
  const { isProduction, isSurelyProduction, platform: where } = thisHost();
  const { name: platform = '', environment, isPreview = false } = where ?? {};
  const environmentId = environment && createHash('sha256').update(environment).digest('hex');
  return {
    rank: isSurelyProduction ? 2 : Number(!hasDefaultData),
    // A laptop may have a copy of the secret, but keeps its data in the project.
    mayTakeAnyRank: isProduction && !hasDefaultData,
    isPreview,
    ...(environmentId && { platform, environmentId: environmentId.slice(0, 16) }),
  };
}
