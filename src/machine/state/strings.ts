/**
 * Keeps strings in the state from taking more heap than their length suggests. In V8 a slice keeps
 * its whole source string alive, and a concatenation keeps a node for each piece.
 */

/** V8 copies shorter slices and concatenations by itself. */
const SHARED_LENGTH = 13;
/** A slice of a shorter source retains too little memory to justify a copy. */
const LONG_SOURCE = 256;

let longestSource = 0;

/** Called when a command of this length begins. */
export function resetSources(length: number): void {
  longestSource = length;
}

/** Records that the command has read a value of this length, from which it may slice strings. */
export function noteSource(length: number): void {
  if (length > longestSource) longestSource = length;
}

/** Returns an equal string. It is a copy only if it may be a small part of a long source. */
export function compactString(text: string): string {
  const { length } = text;
  if (length < SHARED_LENGTH) return text;
  if (longestSource >= LONG_SOURCE && 2 * length < longestSource) {
    return [text.slice(0, 1), text.slice(1)].join('');
  }
  // Reading a character flattens a concatenation in place. A string far longer than its sources is
  // left alone: it may be a repetition that would fill the heap before it is rejected.
  if (length <= LONG_SOURCE + 8 * longestSource) flattened.character = text.charCodeAt(0);
  return text;
}

/** Stores the character, so that the compiler does not optimize the read away. */
const flattened = { character: 0 };
