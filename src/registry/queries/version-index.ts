/** Finds a past version of a key that has many, by binary search. */
import type { Revision } from '../schema/basics.ts';
import type { KeyEntry, KeyVersion } from '../store/key-version.ts';

/**
 * A key's versions, oldest first. Compacted ones stay in it, although their objects may be reused,
 * so their revisions are kept apart. No readable revision leads to one of them.
 */
interface VersionIndex {
  readonly revisions: number[];
  readonly versions: KeyVersion[];
}

/** The garbage collector drops an index, so it costs writes nothing, and needs no cleanup. */
const INDEXES = new WeakMap<KeyEntry, WeakRef<VersionIndex>>();

/** Returns the version, or the deletion, that was current at a readable revision. */
export function indexedVersionAt(entry: KeyEntry, revision: Revision): KeyVersion | undefined {
  const { revisions, versions } = indexOf(entry);
  let [low, high] = [0, revisions.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (revisions[middle]! <= revision) low = middle + 1;
    else high = middle;
  }
  return versions[low - 1];
}

function indexOf(entry: KeyEntry): VersionIndex {
  let index = INDEXES.get(entry)?.deref();
  if (index === undefined) {
    index = { revisions: [], versions: [] };
    INDEXES.set(entry, new WeakRef(index));
  }
  const indexedRevision = index.revisions.at(-1) ?? 0;
  const newer: KeyVersion[] = [];
  let version: KeyVersion | undefined = entry.latest;
  for (; version && version.modRevision > indexedRevision; version = version.previous) {
    newer.push(version);
  }
  for (const one of newer.toReversed()) {
    index.revisions.push(one.modRevision);
    index.versions.push(one);
  }
  return index;
}
