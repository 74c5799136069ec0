/**
 * Joins the traces of two processes. The first was killed, and the second has worked on a copy of
 * its files, so the same files have other ids there.
 */
import { ROOT, type DirectoryEntry, type TraceEvent } from './trace.ts';

/**
 * Added to the ids of files that the second process creates, to keep them apart from the first's.
 */
const NEW_IDS = 1e9;

function listings(events: readonly TraceEvent[]): Map<number, readonly DirectoryEntry[]> {
  return new Map(events.flatMap((one) => (one.type === 'list' ? [[one.id, one.entries]] : [])));
}

/**
 * Returns the events of the second process, with file ids renumbered to match the first trace.
 * @param second the second trace. Its events before the first mark list the copied files.
 */
export function joinTraces(
  first: readonly TraceEvent[],
  second: readonly TraceEvent[],
): TraceEvent[] {
  const start = second.findIndex(({ type }) => type === 'mark');
  const [originals, copies] = [listings(first), listings(second.slice(0, start))];
  const ids = new Map([[ROOT, ROOT]]);
  // The loop also visits the subdirectories that it adds.
  for (const [copy, original] of ids) {
    for (const { id, name } of copies.get(copy) ?? []) {
      const known = originals.get(original)?.find((one) => one.name === name);
      if (known !== undefined) ids.set(id, known.id);
    }
  }
  const renumbered = <T extends { readonly id: number }>(one: T): T => {
    return { ...one, id: ids.get(one.id) ?? one.id + NEW_IDS };
  };
  return second.slice(start + 1).map((event) => {
    if (event.type === 'mark' || event.type === 'fault') return event;
    if (event.type !== 'list') return renumbered(event);
    return { ...renumbered(event), entries: event.entries.map(renumbered) };
  });
}
