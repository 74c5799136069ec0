/**
 * Infers from the reads of a string which value each append extended. A read shows the appended
 * chunks in order, so a chunk that was written once was appended to the chunks before it.
 */
import type { Operation } from '../history/operation.ts';
import type { Access } from './model.ts';

const READS: ReadonlySet<string> = new Set(['get', 'read']);
const WRITES: ReadonlySet<string> = new Set(['put', 'write', 'append']);

/** How a model represents states as text. */
export interface TextStates {
  /** The state before any operation: none, or empty text. */
  readonly empty: string;
  readonly stateOf: (value: unknown) => string;
}

/**
 * Returns the state that each operation on one key read and wrote; undefined for an append whose
 * chunk was written more than once. The whole result is undefined if the chunks do not determine
 * the states.
 */
export function textAccesses(
  operations: readonly Operation[],
  { empty, stateOf }: TextStates,
): readonly (Access | undefined)[] | undefined {
  const writers = writersOf(operations);
  if (writers === undefined) return undefined;
  const found = new Map<Operation, string>();
  for (const { f, output } of operations) {
    if (!READS.has(f) || typeof output !== 'string') continue;
    if (!recordParts(output, writers, found)) return undefined;
  }
  return operations.map((one): Access | undefined => {
    if (READS.has(one.f)) return { reads: stateOf(one.output) };
    const part = stateOf(one.value);
    if (one.f !== 'append') return { writes: part };
    if (writers.byPart.get(String(one.value)) !== one) return undefined;
    const before = found.get(one);
    // No read shows the chunk, so the text was replaced before it was read.
    if (before === undefined) return { writes: `a text with ${part} at its end` };
    const writes = stateOf(before + String(one.value));
    return { reads: before === '' ? empty : stateOf(before), writes };
  });
}

interface Writers {
  /** The operation that wrote each chunk; undefined for a chunk that was written more than once. */
  readonly byPart: ReadonlyMap<string, Operation | undefined>;
  /** The distinct lengths of the chunks. */
  readonly lengths: readonly number[];
}

/**
 * Indexes the writes by chunk. Returns undefined unless every text splits into chunks in only one
 * way.
 */
function writersOf(operations: readonly Operation[]): Writers | undefined {
  const byPart = new Map<string, Operation | undefined>();
  for (const one of operations) {
    if (READS.has(one.f)) continue;
    const { f, value } = one;
    if (!WRITES.has(f) || typeof value !== 'string' || value === '') return undefined;
    byPart.set(value, byPart.has(value) ? undefined : one);
  }
  const parts = [...byPart.keys()].toSorted();
  // In sorted order, a chunk directly precedes the chunks that it is a prefix of.
  if (parts.some((part, i) => parts[i + 1]?.startsWith(part) === true)) return undefined;
  return { byPart, lengths: [...new Set(parts.map(({ length }) => length))] };
}

/**
 * Records in `found` the prefix that each chunk of `text` was appended to. Returns false if another
 * read showed a different prefix.
 */
function recordParts(
  text: string,
  { byPart, lengths }: Writers,
  found: Map<Operation, string>,
): boolean {
  for (let at = 0; at < text.length;) {
    const rest = text.slice(at);
    const length = lengths.find((one) => byPart.has(rest.slice(0, one)));
    // No operation wrote such a text. The checker reports that separately.
    if (length === undefined) return true;
    const writer = byPart.get(rest.slice(0, length));
    if (writer?.f === 'append') {
      const before = text.slice(0, at);
      if ((found.get(writer) ?? before) !== before) return false;
      found.set(writer, before);
    }
    at += length;
  }
  return true;
}
