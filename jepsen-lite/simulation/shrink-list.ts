/** Finds a small part of a list that still shows a failure: delta debugging. */

/**
 * Removes unnecessary elements, in ever smaller chunks, until no single element can be removed
 * (`ddmin` of Zeller and Hildebrandt, 2002). The remaining elements keep their order.
 * @param shows whether a part of the list still shows the failure; the whole list must
 * @param maxParts the most chunks to split the list into; with a limit, unnecessary elements may
 * remain
 */
export async function shrinkList<T>(
  list: readonly T[],
  shows: (part: readonly T[]) => Promise<boolean>,
  maxParts: number = Infinity,
): Promise<readonly T[]> {
  if (list.length === 0 || (await shows([]))) return [];
  let left = list;
  let parts = 2;
  while (left.length > 1) {
    const smaller = await withoutOnePart(left, parts, shows);
    if (smaller !== undefined) {
      left = smaller;
      parts = Math.max(parts - 1, 2);
    } else if (parts < Math.min(left.length, maxParts)) {
      parts = Math.min(2 * parts, left.length, maxParts);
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
async function withoutOnePart<T>(
  list: readonly T[],
  parts: number,
  shows: (part: readonly T[]) => Promise<boolean>,
): Promise<readonly T[] | undefined> {
  for (let part = parts - 1; part >= 0; part--) {
    const from = Math.floor((part * list.length) / parts);
    const to = Math.floor(((part + 1) * list.length) / parts);
    const rest = [...list.slice(0, from), ...list.slice(to)];
    if (await shows(rest)) return rest;
  }
  return undefined;
}
