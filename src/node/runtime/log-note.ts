/** Encodes a leader's note in a no-op entry; see `LogNoteKeeper`. */
import type { Entry } from '../../raft/index.ts';

/**
 * The first byte of a note. It distinguishes a note from the text that a state comparison puts into
 * a no-op entry.
 */
const NOTE = 0;

export function encodeNote(note: Uint8Array): Uint8Array {
  const data = new Uint8Array(note.length + 1);
  data[0] = NOTE;
  data.set(note, 1);
  return data;
}

/** Returns the data that a leader attached to a no-op entry, such as the date, if there is any. */
export function noteIn({ type, data }: Pick<Entry, 'type' | 'data'>): Uint8Array | undefined {
  return type === 'noop' && data.length > 0 && data[0] === NOTE ? data.subarray(1) : undefined;
}
