/** The effect of a fault on real processes. */
import { HoldfastError } from '../../src/base/index.ts';
import type { Evidence } from '../faults/evidence.ts';
import type { Fault } from '../faults/fault.ts';

/** The nodes that a fault hit, and how to undo it. */
export interface OperatorEffect {
  readonly targets: readonly string[];
  /** When the fault took effect, if that was later than the start of its injection. */
  readonly fromMs?: number;
  readonly undo?: () => void;
  readonly note?: string;
  /** Shows whether the fault had an observable effect; absent if injecting it is proof enough. */
  readonly evidence?: Evidence;
  /** The fault as it happened, if it differs from the one that was drawn. */
  readonly fault?: Fault;
}

export const nothing = (why: string): OperatorEffect => ({
  targets: [],
  note: `not carried out: ${why}`,
});

/**
 * Runs a change, such as a membership change, and describes its effect. A rejected change counts as
 * not injected.
 */
export async function effectOf(
  targets: readonly string[],
  change: () => Promise<void>,
): Promise<{ readonly targets: readonly string[]; readonly note?: string | undefined }> {
  try {
    await change();
    return { targets, note: undefined };
  } catch (error) {
    if (!(error instanceof HoldfastError)) throw error;
    if (error.outcome === 'unknown') return { targets, note: 'its outcome is not known' };
    return nothing(`the cluster rejected it: ${error.code}`);
  }
}
