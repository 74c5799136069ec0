/** Advice for a command that behaves differently on a node which restored a snapshot. */
import type { Difference } from './differences.ts';

/**
 * The relative difference up to which two numbers are assumed to differ only by floating-point
 * rounding.
 */
const ROUNDING = 1e-9;

interface Symptoms {
  readonly differences: readonly Difference[];
  readonly isReordered?: boolean;
}

/**
 * @param isOfProcess whether the difference appears only after a restore in a new process, which
 * lacks the old one's variables
 */
export function restoreRemedy(
  { differences, isReordered: hasOtherOrder }: Symptoms,
  isOfProcess: boolean,
): string {
  if (isOfProcess) {
    return (
      'apply uses a variable outside of the state, which a restarted process does not have: ' +
      'move it into the state'
    );
  }
  if (differences.length > 0 && differences.every(isRounded)) {
    return (
      'fractions were added up in another order after the restore, and so rounded differently: ' +
      'count in whole numbers, such as cents'
    );
  }
  if (hasOtherOrder === true) {
    return (
      'apply took another entry, since the entries of a Map or an array have another order after ' +
      'the restore (unless it follows a cursor beside the state): ' +
      'keep their order in the snapshot, or sort before use'
    );
  }
  return (
    'apply uses something that snapshots do not keep, such as a variable beside the state: ' +
    'move it into the state. If only the bytes of snapshots differ, as those of a database file ' +
    'do, yield the rows in a fixed order'
  );
}

function isRounded({ one, other }: Difference): boolean {
  const [a, b] = [Number(one), Number(other)];
  return a !== b && Math.abs(a - b) <= ROUNDING * Math.max(Math.abs(a), Math.abs(b));
}

/** Whether the differences suggest that a command iterated over entries in a different order. */
export function isReordered(
  ofResult: readonly Difference[],
  ofState: readonly Difference[],
  states: readonly Uint8Array[],
): boolean {
  const all = [...ofResult, ...ofState];
  if (all.some(({ isOrder }) => isOrder === true)) return true;
  const isMissing = (side: 'one' | 'other'): boolean => all.some((one) => one[side] === 'nothing');
  if (isMissing('one') && isMissing('other')) return true;
  // The same values in other positions: the replicas picked different entries, or listed them in a
  // different order.
  if (isPermutation(ofState) || isPermutation(ofResult)) return true;
  const text = Buffer.concat(states);
  const isEntry = (value: string): boolean => /^".+"$/.test(value) && text.includes(value);
  return ofResult.some(({ one, other }) => isEntry(one) && isEntry(other));
}

/** Whether both replicas have the same words and numbers in the parts that differ. */
function isPermutation(differences: readonly Difference[]): boolean {
  const wordsOf = (side: 'one' | 'other'): string =>
    differences
      .flatMap((difference) => difference[side].match(/[\p{L}\p{N}.-]+/gu) ?? [])
      .toSorted()
      .join();
  return differences.length > 0 && wordsOf('one') === wordsOf('other');
}
