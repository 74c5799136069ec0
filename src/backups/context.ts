/** What the parts of this module share. */
import { HoldfastError } from '../base/index.ts';
import type { Environment } from '../node/index.ts';
import { onAbort } from '../system/index.ts';
import type { Problems } from './problems.ts';
import type { PlatformEnvironment } from './record.ts';
import type { BackupStorage } from './storage.ts';
import { TimedStorage } from './timed-storage.ts';

/**
 * Why a process without data may be a copy. A `drill` has `restore`, and begins from no backup in
 * the storage. Once it has seen the owner alive, a process in `development` fails. An `unsure` one
 * may be the owner's intended successor, and only waits.
 */
export type CopySign = 'drill' | 'development' | 'unsure';

export interface BackupSettings extends Partial<PlatformEnvironment> {
  readonly clusterName: string;
  /** Names this process to those that find it as the owner. */
  readonly host: string;
  /** Whether the storage is the user's own, which no suite has tested. */
  readonly isCustom?: boolean;
  /** The identifiers of this process's secrets. */
  readonly secrets?: readonly string[];
  /** See the option. */
  readonly adopts?: string | undefined;
  /**
   * 2 in production, 0 with a service's defaults for development, and 1 otherwise. No process takes
   * the storage of a higher rank.
   */
  readonly rank?: number;
  /**
   * Lifts that rule unless the owner is seen alive. It does not raise the rank in the record, which
   * a rollback would meet.
   */
  readonly mayTakeAnyRank?: boolean;
  /** A preview takes no storage whose record names no environment, as those of 0.7.0 do. */
  readonly isPreview?: boolean;
  readonly isTest?: boolean;
  readonly copySign?: CopySign | undefined;
  /** Resolves to the storages whose addresses are almost the same as the own. */
  readonly lookalikes?: (() => Promise<readonly BackupStorage[]>) | undefined;
  /** The option `backupInterval`. */
  readonly everyMs?: number | undefined;
  /** See `maxBackupGrowthBytes`. */
  readonly maxGrowthBytes: number;
}

export interface BackupContext extends BackupSettings, Pick<Problems, 'attempt' | 'report'> {
  readonly platform: string;
  readonly environmentId: string;
  readonly environment: Environment;
  readonly storage: TimedStorage;
  /** Aborts when the process is done with the storage. */
  readonly closed: AbortSignal;
}

export function contextOf(
  given: BackupStorage,
  settings: BackupSettings,
  environment: Environment,
  { attempt, report }: Problems,
  closed: AbortSignal,
): BackupContext {
  const storage = new TimedStorage(given, environment);
  const { platform = '', environmentId = '' } = settings;
  return { ...settings, platform, environmentId, environment, storage, attempt, report, closed };
}

/** @throws HoldfastError `configuration-mismatch` for the name of another service */
export function checkName({ clusterName }: BackupContext, name: string): void {
  if (name === '' || name === clusterName) return;
  const text = `it has the backups of '${name}', and this is '${clusterName}'`;
  throw new HoldfastError('configuration-mismatch', `${text}: give each its own address`);
}

/** Runs `work` with a signal that aborts when it has settled, or with any of the given ones. */
export async function within<T>(
  signals: readonly AbortSignal[],
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const own = new AbortController();
  for (const signal of signals) signal.throwIfAborted();
  const listeners = signals.map((signal) => onAbort(signal, () => own.abort(signal.reason)));
  try {
    return await work(own.signal);
  } finally {
    for (const remove of listeners) remove();
    own.abort();
  }
}

export function dateOf({ environment }: BackupContext): number {
  return Math.floor(environment.date?.() ?? 0);
}

/** Rejects when the signal aborts, which ends the caller's loop. */
export function sleep(context: BackupContext, forMs: number, signal: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    signal.throwIfAborted();
    const ignoreAbort = onAbort(signal, () => {
      cancel();
      reject(signal.reason);
    });
    const cancel = context.environment.setTimer(forMs, () => resolve(ignoreAbort()));
  });
}
