/** Finds a small part of a list that still shows a failure: delta debugging. */

/**
 * Removes unnecessary elements, in ever smaller chunks, until no single element can be removed
 * (`ddmin` of Zeller and Hildebrandt, 2002). The remaining elements keep their order.
 * @param shows whether a part of the list still shows the failure; the whole list must
 * @param mostPieces the most chunks to split the list into; with a limit, unnecessary elements may
 * remain
 */
export async function shrinkList<T>(
  list: readonly T[],
  shows: (part: readonly T[]) => Promise<boolean>,
  mostPieces: number = Infinity,
): Promise<readonly T[]> {
  if (list.length === 0 || (await shows([]))) return [];
  let left = list;
  let pieces = 2;
  while (left.length > 1) {
    const smaller = await withoutAPiece(left, pieces, shows);
    if (smaller !== undefined) {
      left = smaller;
      pieces = Math.max(pieces - 1, 2);
    } else if (pieces < Math.min(left.length, mostPieces)) {
      pieces = Math.min(2 * pieces, left.length, mostPieces);
    } else {
      break;
    }
  }
  return left;
}

/**
 * Returns the list without one chunk, if it then still shows the failure. Tries the last chunk
 * first, since late elements most often come after the failure.
 */
async function withoutAPiece<T>(
  list: readonly T[],
  pieces: number,
  shows: (part: readonly T[]) => Promise<boolean>,
): Promise<readonly T[] | undefined> {
  for (let piece = pieces - 1; piece >= 0; piece--) {
    const from = Math.floor((piece * list.length) / pieces);
    const to = Math.floor(((piece + 1) * list.length) / pieces);
    const rest = [...list.slice(0, from), ...list.slice(to)];
    if (await shows(rest)) return rest;
  }
  return undefined;
}
