/**
 * A planted bug (mutant). A checker that has never found anything proves nothing, so known bugs
 * test the checkers. The edits apply to the build's text, which is what runs and what users have.
 */

import type { Plan } from '../exploration/budget.ts';
import type { Extra } from '../faults/extras.ts';

/** As the workload of a bug, this chooses the runs of `jepsen-lite replicas`. */
export const REPLICAS = 'replicas';

/** One change of one file of the build. */
export interface Edit {
  /** Path within the build, with `/`: `src/raft/quorum.js`. */
  readonly file: string;
  /** A text that occurs exactly once in that file. */
  readonly text: string;
  readonly replacement: string;
}

export interface Mutant extends Edit {
  /** Short and unique; `--only` takes it. */
  readonly id: string;
  /** The bug in one sentence. */
  readonly breaks: string;
  /** Further edits that the same bug needs. */
  readonly also?: readonly Edit[];
  /** The workload of its runs; if absent, each seed draws one. */
  readonly workload?: string;
  /** The number of initial members; if absent, each seed draws it. */
  readonly nodes?: number;
  /** The extras of its runs; if absent, each seed draws them. */
  readonly extras?: readonly Extra[];
  /** What `jepsen-lite explore` needs to find it; absent if it does not. */
  readonly explored?: Plan;
  /**
   * A fault of the simulation that does nothing is noticed by a *sometimes* situation that no
   * longer occurs. All other bugs have to cause a violation.
   */
  readonly noticedBy?: { readonly type: 'situation'; readonly name: string };
}

export function editsOf(mutant: Mutant): readonly Edit[] {
  const { file, text, replacement } = mutant;
  return [{ file, text, replacement }, ...(mutant.also ?? [])];
}
