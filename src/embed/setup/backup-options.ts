/** The option `backups`. */
import { createHash } from 'node:crypto';
import type { BackupSettings, BackupStorage } from '../../backups/index.ts';
import { HoldfastError } from '../../base/index.ts';
import { parseDuration, type Duration } from '../../client/index.ts';
import { secretIdentifiers } from '../../wire/index.ts';
import type { Host } from './host.ts';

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
   * platform. A restored cluster needs it to replace the state in them. The value is their
   * identifier, which the start's error prints.
   */
  readonly adopts?: string | undefined;
}

const METHODS = ['list', 'read', 'write', 'create', 'delete'] as const;

export interface BackupSetup {
  readonly storage: string | BackupStorage;
  readonly settings: Pick<BackupSettings, 'secrets' | 'everyMs'> & Partial<BackupSettings>;
}

/** What decides whose backups a process may take, beside the option `adopts`. */
interface Claimant {
  readonly host: Host;
  readonly secret: unknown;
  readonly restore: string | undefined;
}

/** False unless the processes of one machine share a store. Then it has their option `data`. */
type OneMachine = false | { readonly data: string | undefined };

/**
 * Returns undefined without the option `backups`.
 * @throws HoldfastError `invalid-argument`
 */
export function resolveBackups(
  options: AutoBackupOptions,
  claimant: Claimant,
  oneMachine: OneMachine,
): BackupSetup | undefined {
  const everyMs = checkBackupOptions(options);
  if (options.backups === undefined) return undefined;
  const settings = {
    secrets: secretIdentifiers(claimant.secret),
    adopts: options.adopts,
    ...standingOf(claimant.host, oneMachine && oneMachine.data === undefined),
    copySign: copySignOf(claimant, oneMachine),
    everyMs,
  };
  return { storage: options.backups, settings };
}

/** Checks all three options, and returns the interval in ms if it is set. */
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

function copySignOf(
  { host, restore, secret }: Claimant,
  oneMachine: OneMachine,
): BackupSettings['copySign'] {
  if (restore !== undefined) return 'drill';
  if (!oneMachine) return undefined;
  if (host.isDevelopment && !host.isProduction && secret !== undefined) return 'development';
  // The owner's next deploy would have found its data in that directory.
  return oneMachine.data === undefined ? undefined : 'unsure';
}

/** Returns what decides whose backups this process may take. */
function standingOf(host: Host, hasDefaultData: boolean): Partial<BackupSettings> {
  const { isTest, isProduction, isSurelyProduction, platform: where } = host;
  const { name: platform = '', environment, isPreview = false } = where ?? {};
  const environmentId = environment && createHash('sha256').update(environment).digest('hex');
  return {
    rank: isSurelyProduction ? 2 : Number(!hasDefaultData),
    // A laptop may have a copy of the secret, but keeps its data in the project.
    mayTakeAnyRank: isProduction && !hasDefaultData,
    isPreview,
    isTest,
    ...(environmentId && { platform, environmentId: environmentId.slice(0, 16) }),
  };
}
