/** The messages between the parent process and the child process that runs an exploration. */
import type { PlantedSources } from '../mutants/planting.ts';
import type { Setting } from './budget.ts';
import type { Limits, Progress, SearchResult } from './search.ts';
import type { TraceLine } from './trace-text.ts';

export type ToExplorer =
  | ({ readonly type: 'explore' } & Exploration)
  /** End the search, and respond with the results so far. */
  | { readonly type: 'stop' };

export interface Exploration {
  /** The core with its private fields exposed: see `expose-private-fields.ts`. */
  readonly sources: PlantedSources;
  readonly setting: Setting;
  /** The limits of a search, or the numbers of the steps to replay. */
  readonly task: Limits | readonly number[];
}

export interface Explored extends SearchResult {
  readonly cpuMs: number;
  /** The steps that lead to the violation. */
  readonly story: readonly TraceLine[];
}

export type FromExplorer =
  | ({ readonly type: 'progress' } & Progress)
  | ({ readonly type: 'explored' } & Explored)
  | { readonly type: 'repeated'; readonly story: readonly TraceLine[] };
