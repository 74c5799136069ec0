/** Finds the state entries in which replicas differ, and describes the differences. */
import type { StateDifference, StateGroup } from '../../base/index.ts';
import type { NodeId } from '../../raft/index.ts';
import type { StateVerification } from '../runtime/contract.ts';
import type { BucketSum, ListedEntry } from './entry-hashes.ts';

/** The most differences that are reported. */
const MAX_NAMED = 100;
/** The most differences in one log line. */
const MAX_LOGGED = 5;
/**
 * The approximate size limit of the list of state entries that a member sends for a comparison: a
 * few milliseconds of work.
 */
const MAX_CHARS = 512 * 1024;

/** The responses of the queried members. */
type Responses<T> = ReadonlyMap<NodeId, T>;

/**
 * Selects the buckets whose sums differ between members: at most `MAX_NAMED`, with at most
 * `MAX_CHARS` of entries. The first such bucket is always included.
 */
export function bucketsToList(sums: Responses<ReadonlyMap<number, BucketSum>>): {
  readonly buckets: readonly number[];
  readonly hasMore: boolean;
} {
  const all = [...sums.values()];
  const differing = [...new Set(all.flatMap((of) => [...of.keys()]))].filter((bucket) => {
    return new Set(all.map((of) => of.get(bucket)?.sum)).size > 1;
  });
  const buckets: number[] = [];
  let chars = 0;
  for (const bucket of differing) {
    chars += Math.max(...all.map((of) => of.get(bucket)?.chars ?? 0));
    if (buckets.length > 0 && (chars > MAX_CHARS || buckets.length === MAX_NAMED)) break;
    buckets.push(bucket);
  }
  return { buckets, hasMore: buckets.length < differing.length };
}

/** Each member's version of an entry. A member that lacks the entry is absent. */
type Versions = Map<NodeId, ListedEntry>;

export function differencesIn(lists: Responses<readonly ListedEntry[]>): {
  readonly differences: readonly StateDifference[];
  readonly hasMore: boolean;
} {
  const members = [...lists.keys()].toSorted();
  const found: StateDifference[] = [];
  /**
   * The properties of the state in which some member lacks an entry. The order of their entries is
   * not compared, since the gap alone changes the next entry's predecessor.
   */
  const isIncomplete = new Set<string>();
  /** By property, the first entry whose predecessor differs between members. */
  const moved = new Map<string, Versions>();
  for (const versions of byEntry(lists)) {
    const { property } = entryOf(versions);
    const groups = groupsOf(members, versions, ({ hash }) => hash);
    if (versions.size < members.length) isIncomplete.add(property);
    if (groups.length > 1) found.push(difference('value', entryOf(versions), groups));
    else if (isMoved(versions) && isBefore(versions, moved.get(property))) {
      moved.set(property, versions);
    }
  }
  for (const [property, versions] of moved) {
    if (isIncomplete.has(property)) continue;
    const groups = groupsOf(members, versions, ({ before }) => before);
    found.push(difference('order', entryOf(versions), groups));
  }
  found.sort(inOrder);
  return { differences: found.slice(0, MAX_NAMED), hasMore: found.length > MAX_NAMED };
}

function byEntry(lists: Responses<readonly ListedEntry[]>): Iterable<Versions> {
  const entries = new Map<string, Versions>();
  for (const [member, list] of lists) {
    for (const entry of list) {
      const name = JSON.stringify([entry.property, entry.key]);
      entries.getOrInsert(name, new Map()).set(member, entry);
    }
  }
  return entries.values();
}

function entryOf(versions: Versions): ListedEntry {
  const [first] = versions.values();
  return first!;
}

function isMoved(versions: Versions): boolean {
  return new Set(Array.from(versions.values(), ({ before }) => before)).size > 1;
}

function isBefore(versions: Versions, others: Versions | undefined): boolean {
  return others === undefined || entryOf(versions).position < entryOf(others).position;
}

function groupsOf(
  members: readonly NodeId[],
  versions: Versions,
  hashOf: (entry: ListedEntry) => number,
): StateGroup[] {
  const hashAt = (id: NodeId): number | undefined => {
    const entry = versions.get(id);
    return entry && hashOf(entry);
  };
  return grouped(members, hashAt).map((group) => {
    const value = versions.get(group.members[0]!)?.value;
    return value === undefined ? group : { ...group, value };
  });
}

/** Groups the members that agree: the largest group first, those without a hash last. */
function grouped<Id extends string>(
  members: readonly Id[],
  hashAt: (id: Id) => unknown,
): { readonly members: readonly Id[]; readonly isMissing: boolean }[] {
  const groups = Map.groupBy(members, (id) => hashAt(id));
  const all = Array.from(groups, ([hash, ids]) => ({
    members: ids,
    isMissing: hash === undefined,
  }));
  return all.toSorted(
    (one, other) =>
      Number(one.isMissing) - Number(other.isMissing) || other.members.length - one.members.length,
  );
}

function difference(
  kind: StateDifference['kind'],
  { property, key }: ListedEntry,
  groups: readonly StateGroup[],
): StateDifference {
  const at = key === undefined ? '' : `, key ${JSON.stringify(key)}`;
  const what = kind === 'order' ? `, entry order differs${at && ` from${at.slice(1)} on`}` : at;
  const text = `${property}${what}: ${groupsText(groups)}`;
  return { property, ...(key !== undefined && { key }), kind, groups, text };
}

/** Formats the differences as one log line. It shows no values, since these may be private. */
export function differencesText({
  index,
  members,
  differences = [],
  hasMore = false,
  note,
}: StateVerification): string {
  const texts = differences.slice(0, MAX_LOGGED).map(({ text }) => text);
  if (texts.length === 0) {
    const hashes = new Map(members.map(({ id, hash }) => [id, hash]));
    const compared = [...hashes.keys()].filter((id) => hashes.get(id) !== undefined);
    texts.push(groupsText(grouped(compared, (id) => hashes.get(id))));
  }
  if (hasMore || differences.length > MAX_LOGGED) texts.push('and more');
  if (note !== undefined) texts.push(note);
  return `replicas differ at log index ${index}: ${texts.join('; ')}`;
}

/** Describes which members agree, for example `a and b agree, c differs`. */
function groupsText(groups: readonly Omit<StateGroup, 'value'>[]): string {
  const present = groups.filter(({ isMissing }) => !isMissing).map(({ members }) => members);
  const lacking = groups.filter(({ isMissing }) => isMissing).flatMap(({ members }) => members);
  const [largestGroup = [], ...others] = present;
  const texts: string[] = [];
  if (others.length === 0)
    texts.push(`${listed(largestGroup)} ${largestGroup.length === 1 ? 'has' : 'have'} it`);
  else if (largestGroup.length === 1) texts.push(`${listed(present.flat())} differ`);
  else {
    texts.push(`${listed(largestGroup)} agree`);
    for (const ids of others) {
      texts.push(ids.length === 1 ? `${ids[0]} differs` : `${listed(ids)} agree among themselves`);
    }
  }
  if (lacking.length > 0) {
    texts.push(`${listed(lacking)} ${lacking.length === 1 ? 'lacks' : 'lack'} it`);
  }
  return texts.join(', ');
}

function listed(ids: readonly string[]): string {
  return ids.length < 2 ? ids.join() : `${ids.slice(0, -1).join(', ')} and ${ids.at(-1)}`;
}

/** Orders differences by property, then by key, numeric keys first. */
function inOrder(one: StateDifference, other: StateDifference): number {
  if (one.property !== other.property) return one.property < other.property ? -1 : 1;
  const [a, b] = [one.key, other.key];
  if (typeof a === 'number' && typeof b === 'number') return a - b;
  if (typeof a === 'number' || typeof b === 'number') return typeof a === 'number' ? -1 : 1;
  const [left, right] = [JSON.stringify(a) ?? '', JSON.stringify(b) ?? ''];
  return left < right ? -1 : left === right ? 0 : 1;
}
