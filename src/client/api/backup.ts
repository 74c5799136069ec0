/** The options of backups. */

import type { Consistency } from '../../base/index.ts';
import type { CallOptions } from './common.ts';

/** Options of `saveBackup`. */
export interface SaveOptions {
  /** Replace an existing file. Without this option the call rejects if the file exists. */
  readonly force?: boolean;
  /** Called with the number of bytes written so far. */
  readonly onProgress?: (bytes: number) => void;
}

/** Options of `backup`. */
export interface BackupOptions extends CallOptions {
  /**
   * How current the backup must be. With `linearizable`, the default, it contains every write
   * acknowledged before the call. With `local` it contains the state of the serving node, which
   * requires no quorum.
   */
  readonly consistency?: Consistency;
  /** Accept a node on which a state machine has diverged. It may lack acknowledged writes. */
  readonly allowDiverged?: boolean;
}
