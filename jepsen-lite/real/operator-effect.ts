/** The effect of a fault on real processes. */
import { HoldfastError } from '../../src/base/index.ts';
import type { Evidence } from '../faults/evidence.ts';
import type { Fault } from '../faults/fault.ts';

/** The nodes that a fault hit, and how to undo it. */
export interface OperatorEffect {
  readonly targets: readonly string[];
  /** When it took effect, if that was later than it was begun. */
  readonly fromMs?: number;
  readonly undo?: () => void;
  readonly note?: string;
  /** Absent if injecting the fault is proof enough that it took effect. */
  readonly evidence?: Evidence;
  /** The fault as it happened, if it differs from the one that was drawn. */
  readonly fault?: Fault;
}

export const nothing = (why: string): OperatorEffect => ({
  targets: [],
  note: `not carried out: ${why}`,
});

/** The effect of a change that the cluster may reject. */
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
    return nothing(`the cluster refused it: ${error.code}`);
  }
}
