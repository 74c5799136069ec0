/** Checks the names of options, because a misspelt option would otherwise have no effect. */
import { HoldfastError } from './errors.ts';

/** The names that an options object may have. */
export type OptionNames = ReadonlySet<string>;

/**
 * Returns the set of the property names of `Options`. A call compiles only if it lists exactly
 * those.
 */
export function optionNames<Options extends object>(
  names: Readonly<Record<keyof Options & string, true>>,
): OptionNames {
  return new Set(Object.keys(names));
}

/**
 * Checks the names in an options object. Values are checked where they are used.
 * @param what the options' name, as the caller knows it
 * @throws HoldfastError `invalid-argument` for an unknown name, with the most similar known one,
 * and for anything but an object
 */
export function checkKnownOptions(what: string, options: unknown, known: OptionNames): void {
  if (typeof options !== 'object' || options === null) {
    // `apply` can throw this text, so it is replicated and never changes.
    const subject = what === 'options' ? 'the call' : what;
    throw new HoldfastError('invalid-argument', `${subject} takes an object of options`);
  }
  // Runs in every call, so nothing is allocated unless a name is wrong.
  for (const name in options) {
    if (known.has(name)) continue;
    const unknown = Object.keys(options).filter((one) => !known.has(one));
    const rule = unknownOptions(unknown.length > 0 ? unknown : [name], [...known]);
    throw new HoldfastError('invalid-argument', `${what}: ${rule}`);
  }
}

/**
 * Builds the error message for unknown options. It suggests the most similar known name for each,
 * or lists all known names.
 */
export function unknownOptions(unknown: readonly string[], known: readonly string[]): string {
  const meant = unknown.map((name) => nearestName(name, known));
  const names = unknown.map((name, i) => {
    return meant[i] === undefined ? `'${name}'` : `'${name}' (did you mean '${meant[i]}'?)`;
  });
  const rule = `there is no option ${names.join(', ')}`;
  const isListed = meant.includes(undefined) && known.length <= MAX_LISTED;
  return isListed ? `${rule}; the known ones: ${known.join(', ')}` : rule;
}

/** The minimum length for a prefix match, by which `timeout` suggests `timeoutMs`. */
const MIN_SHARED = 3;
/** An error message lists the known names only if there are at most this many. */
const MAX_LISTED = 24;

/** The known name that is most similar to this one, if any is similar enough. */
export function nearestName(name: string, known: readonly string[]): string | undefined {
  const lower = name.toLowerCase();
  const ranked = known.map((one) => ({ one, edits: editsBetween(lower, one.toLowerCase()) }));
  ranked.sort((a, b) => a.edits - b.edits);
  const best = ranked[0];
  if (best !== undefined && best.edits <= Math.max(1, Math.floor(name.length / 3))) return best.one;
  return known.find((one) => {
    const [short, long] = [lower, one.toLowerCase()].toSorted((a, b) => a.length - b.length);
    return short!.length >= MIN_SHARED && long!.startsWith(short!);
  });
}

/** The edit distance: insertions, deletions, substitutions and transpositions (Damerau, 1964). */
export function editsBetween(a: string, b: string): number {
  let [beforeLast, last] = [[] as number[], Array.from({ length: b.length + 1 }, (_, j) => j)];
  for (let i = 1; i <= a.length; i++) {
    const row = [i];
    for (let j = 1; j <= b.length; j++) {
      const change = last[j - 1]! + (a[i - 1] === b[j - 1] ? 0 : 1);
      let edits = Math.min(last[j]! + 1, row[j - 1]! + 1, change);
      const isExchange = i > 1 && j > 1 && a[i - 1] === b[j - 2] && a[i - 2] === b[j - 1];
      if (isExchange) edits = Math.min(edits, beforeLast[j - 2]! + 1);
      row.push(edits);
    }
    [beforeLast, last] = [last, row];
  }
  return last[b.length]!;
}

/** Checks the `signal` option. A common mistake is to pass the controller instead of its signal. */
export function checkSignal(signal: unknown): void {
  if (signal === undefined) return;
  const isSignal = typeof signal === 'object' && signal !== null && 'addEventListener' in signal;
  if (!isSignal) throw new HoldfastError('invalid-argument', 'signal takes an AbortSignal');
}
