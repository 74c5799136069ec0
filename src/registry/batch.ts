/** Applies the commands of a batch. */
import { MIB } from '../base/index.ts';
import type { Steps } from './steps.ts';

/** During a slow batch, the node can handle messages after each group of this many commands. */
const COMMANDS_PER_STEP = 16;
/**
 * Once a batch's results reach this size, further results are omitted, and clients retry those
 * commands. A single result may be as large as a transaction can read, so without this limit the
 * response could exceed the message size or the memory.
 */
const MAX_RESULTS_BYTES = 8 * MIB;

/**
 * Applies commands in order, and returns their results. After `MAX_RESULTS_BYTES`, `apply` gets
 * `hasCapacity: false`, and must return an empty result unless the command failed. `wasCostly` is
 * called after each command, and ends the current step if it returns true.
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
