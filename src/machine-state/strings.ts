/**
 * Keeps strings in the state from taking more heap than their length suggests. In V8 a slice keeps
 * its whole source string alive, and a concatenation keeps a node for each part.
 */

/** The shortest slice or concatenation that can retain other strings. V8 copies shorter ones. */
const SHARED_LENGTH = 13;
/**
 * The minimum length of a source string whose slices are copied. A shorter source that a slice
 * keeps alive wastes little memory.
 */
const LONG_SOURCE = 256;

let longestSource = 0;

/**
 * Starts a new command of `length` bytes: resets the length of the longest string from which
 * `apply` may have taken slices.
 */
export function resetSources(length: number): void {
  longestSource = length;
}

/** Records that the command has read a value of this length, from which it may slice strings. */
export function noteSource(length: number): void {
  if (length > longestSource) longestSource = length;
}

/**
 * Returns an equal string that retains little extra memory. It copies `text` only if that may be a
 * small slice of a long string.
 */
export function compactString(text: string): string {
  const { length } = text;
  if (length < SHARED_LENGTH) return text;
  if (longestSource >= LONG_SOURCE && 2 * length < longestSource) {
    return [text.slice(0, 1), text.slice(1)].join('');
  }
  // Reading a character makes V8 flatten a concatenation in place. Skip a string far longer than
  // anything the command has read: it may come from `repeat`, and flattening it could fill the heap
  // before the size limit rejects it.
  if (length <= LONG_SOURCE + 8 * longestSource) flattened.character = text.charCodeAt(0);
  return text;
}

/** Stores the character, so that the compiler does not optimize the read away. */
const flattened = { character: 0 };
