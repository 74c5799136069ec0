/** What the parts of this module share. */
import type { Environment } from '../node/index.ts';
import { onAbort } from '../system/index.ts';
import type { Ownership } from './ownership.ts';
import type { TimedStorage } from './timed-storage.ts';

export interface BackupSettings {
  readonly clusterName: string;
  /** Names this process to those that find it as the owner. */
  readonly host: string;
  /** Whether the storage is the user's own, which no suite has tested. */
  readonly isCustom?: boolean;
  readonly everyMs: number;
  /** See `maxBackupGrowthBytes`. */
  readonly maxGrowthBytes: number;
}

export type Task = 'access' | 'save' | 'thin';

export interface BackupContext extends BackupSettings {
  readonly environment: Environment;
  readonly storage: TimedStorage;
  readonly ownership: Ownership;
  /** Resolves to whether `work` has succeeded. The log and the status report a failure. */
  readonly attempt: (
    task: Task,
    signal: AbortSignal,
    work: () => Promise<unknown>,
  ) => Promise<boolean>;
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
