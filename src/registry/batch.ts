/** Applies the commands of a joined one. */
import { MIB } from '../base/index.ts';
import type { Steps } from './steps.ts';

/** A node handles messages between groups of this many commands, if they take long. */
const COMMANDS_PER_STEP = 16;
/**
 * Further results are left out, and their clients ask again. So the answer fits into one message
 * and into memory, although each of its results may be as long as a transaction can read.
 */
const MAX_RESULTS_BYTES = 8 * MIB;

/**
 * Applies commands one after another, and returns their results. Where `apply` has no room, only
 * refusals are returned, and other results are empty. `wasCostly` is asked after each command, and
 * ends the step.
 */
export function* applyEach(
  commands: readonly Uint8Array[],
  apply: (command: Uint8Array, hasCapacity: boolean) => Uint8Array | Steps<Uint8Array>,
  wasCostly: () => boolean,
): Steps<readonly Uint8Array[]> {
  const results: Uint8Array[] = [];
  let bytes = 0;
  for (const command of commands) {
    const applied = apply(command, bytes < MAX_RESULTS_BYTES);
    const result = applied instanceof Uint8Array ? applied : yield* applied;
    results.push(result);
    bytes += result.length;
    const isStepOver =
      applied !== result || wasCostly() || results.length % COMMANDS_PER_STEP === 0;
    if (isStepOver && results.length < commands.length) yield;
  }
  return results;
}
