/** The messages between a process of clients and its parent. */

/** The process's one argument, as JSON. */
export interface ClientSettings {
  /** The file of the release that `import 'holdfast/client'` leads to. */
  readonly entry: string;
  readonly endpoints: readonly string[];
  readonly clusterName: string;
  /** When the history began, in nanoseconds of the system's monotonic clock. */
  readonly beganNs: string;
  /** The number of the process, from 0. It keeps the values of each process distinct. */
  readonly number: number;
  readonly processes: number;
  /** The directory for the history file of each workload. */
  readonly directory: string;
}

export type ToClients =
  | { readonly type: 'stop' }
  /** All clients of all processes have stopped. */
  | { readonly type: 'finish' }
  | { readonly type: 'accessed'; readonly id: number; readonly output: number | boolean | null };

export type FromClients =
  | { readonly type: 'running' | 'stopped' | 'finished' }
  | { readonly type: 'failed'; readonly message: string }
  | ({ readonly type: 'access'; readonly id: number } & Access);

/** A lock holder's read or write of the guarded counter, which the parent process keeps. */
export interface Access {
  readonly key: string;
  readonly token: number;
  /** Set for a write only. */
  readonly change?: { readonly from: number; readonly to: number };
}

export function historyFile(directory: string, workload: string, number: number): string {
  return `${directory}/${workload}-${number}.jsonl`;
}
