/**
 * A planted bug (mutant). A checker that has never found anything proves nothing, so known bugs
 * test the checkers. The edits apply to the build's text, which is what runs and what users have.
 */

import type { Plan } from '../exploration/budget.ts';
import type { Extra } from '../faults/extras.ts';

/** The value of `Mutant.workload` that selects the runs of `jepsen-lite replicas`. */
export const REPLICAS = 'replicas';
/** The same for `jepsen-lite replicas --backups`. */
export const BACKUPS = 'replicas --backups';
/** The same for `jepsen-lite one-machine`. */
export const ONE_MACHINE = 'one-machine';

/** The same for the runs of the consensus core alone, and of a log store alone. */
export const CORES = 'cores';
export const STORES = 'stores';

/** Whether the workload is one of these five, whose runs cannot be shrunk. */
export function hasOwnRunner(workload: string | undefined): boolean {
  return [REPLICAS, BACKUPS, ONE_MACHINE, CORES, STORES].includes(workload ?? '');
}

/** One change of one file of the build. */
export interface Edit {
  /** Path within the build, with `/`: `src/raft/quorum.js`. */
  readonly file: string;
  /** A text that occurs exactly once in that file. */
  readonly text: string;
  readonly replacement: string;
}

export interface Mutant extends Edit {
  /** A short unique id, which `--only` takes. */
  readonly id: string;
  /** The bug in one sentence. */
  readonly breaks: string;
  /** A check that is known to find the bug. In another run, a different one may be first. */
  readonly foundBy?: string;
  /** Further edits that the same bug needs. */
  readonly also?: readonly Edit[];
  /** The workload to run with this bug; if absent, each seed draws one. */
  readonly workload?: string;
  /** The number of initial members; if absent, each seed draws it. */
  readonly nodes?: number;
  /** The optional fault types to run with this bug; if absent, each seed draws them. */
  readonly extras?: readonly Extra[];
  /** The options with which `jepsen-lite explore` finds the bug; absent if it does not find it. */
  readonly explored?: Plan;
  /**
   * For a mutant that disables a fault: the coverage counter (*situation*) that must stay at zero.
   * All other mutants must cause a violation.
   */
  readonly noticedBy?: { readonly type: 'situation'; readonly name: string };
}

export function editsOf(mutant: Mutant): readonly Edit[] {
  const { file, text, replacement } = mutant;
  return [{ file, text, replacement }, ...(mutant.also ?? [])];
}
