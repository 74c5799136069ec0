/** What the lists show: where their entries come from, and the text of their rows. */
import { isSame, type Route, type Tab } from './address.ts';
import type {
  ChangesView,
  ChangeView,
  ClusterView,
  FolderView,
  KeysView,
  KeyView,
  LocksView,
  LockView,
  SessionsView,
  SessionView,
  Text,
} from './data.ts';
import type { ListPage, Pages } from './pages.ts';
import { isLate, shortHolderText } from './reasons.ts';
import { ask } from './server.ts';
import {
  agoText,
  bytesText,
  clientText,
  countText,
  durationText,
  lineText,
  pointInTimeText,
  nameText,
  plural,
  previewText,
} from './text.ts';

const PAGE = 200;
const MAX_QUERY_LENGTH = 4_000;

/** A row of a list. */
export interface Entry {
  readonly id: Text;
  readonly tone: string;
  readonly cells: (now: number) => readonly string[];
  /** The folder that the row opens, instead of details. */
  readonly folder?: Text;
}

export interface List {
  readonly label: string;
  readonly columns: readonly string[];
  readonly placeholder: string;
  /**
   * True if new entries appear at the top. Such a list is not refreshed while it is scrolled down,
   * so that it does not shift under the reader.
   */
  readonly isFeed: boolean;
  readonly load: (route: Route, after: string | undefined) => Promise<ListPage<Entry>>;
  readonly emptyText: (route: Route) => string;
}

export const LISTS: Readonly<Record<Tab, List>> = {
  locks: {
    label: 'Locks',
    columns: ['Lock', 'Held by', 'Waiting'],
    placeholder: 'Find a lock, client or host',
    isFeed: false,
    load: loadLocks,
    emptyText: ({ search, isWaited }) =>
      search === '' && !isWaited ? 'No lock is held.' : 'No such lock is held.',
  },
  sessions: {
    label: 'Sessions',
    columns: ['Session', 'Client', 'Label', 'Open for', 'TTL', 'Keys'],
    placeholder: 'Find a client, host or label',
    isFeed: false,
    load: loadSessions,
    emptyText: ({ search }) => (search === '' ? 'No session is open.' : 'No such session is open.'),
  },
  machines: {
    label: 'Machines',
    columns: ['Machine', 'Timers', 'Effects', 'Dead letters'],
    placeholder: '',
    isFeed: false,
    load: loadMachines,
    emptyText: () => 'This cluster has no state machines.',
  },
  jobs: {
    label: 'Jobs',
    columns: ['Name', 'Rule', 'Next run', 'Last success', 'Waiting', 'Running', 'Dead'],
    placeholder: '',
    isFeed: false,
    load: loadQueues,
    emptyText: () => 'There is no queue or schedule that you may read.',
  },
  keys: {
    label: 'Keys',
    columns: ['Key', 'Value', 'Size', 'Changed', 'By'],
    placeholder: 'Search keys',
    isFeed: false,
    load: loadKeys,
    emptyText: ({ search, prefix }) =>
      search === '' && prefix === '' ? 'There are no keys.' : 'There are no such keys here.',
  },
  changes: {
    label: 'Changes',
    columns: ['Time', 'Change', 'Key', 'Value', 'By'],
    placeholder: '',
    isFeed: true,
    load: loadChanges,
    emptyText: () => 'Nothing has changed within the retained history.',
  },
};

async function loadLocks(route: Route, after?: string): Promise<ListPage<Entry>> {
  const { at, search, isWaited } = route;
  const waited = isWaited ? 1 : undefined;
  const fields = { at, search: search || undefined, waited, after, limit: PAGE };
  const { locks, next } = await ask<LocksView>('locks', fields);
  return { items: locks.map(lockEntry), next };
}

function lockEntry(lock: LockView): Entry {
  const { name, waitingCount } = lock;
  const waiting = waitingCount === 0 ? '' : countText(waitingCount);
  const isBlocked = waitingCount > 0 && lock.holders.some(isLate);
  return {
    id: name,
    tone: isBlocked ? 'late' : waitingCount > 0 ? 'queue' : '',
    cells: (now) => [nameText(name), shortHolderText(lock, now), waiting],
  };
}

async function loadSessions(route: Route, after?: string): Promise<ListPage<Entry>> {
  const fields = { at: route.at, search: route.search || undefined, after, limit: PAGE };
  const { sessions, next } = await ask<SessionsView>('sessions', fields);
  return { items: sessions.map(sessionEntry), next };
}

function sessionEntry(session: SessionView): Entry {
  const { id, client, label, openedAt, ttlMs, keys } = session;
  return {
    id: String(id),
    tone: '',
    cells: (now) => [
      String(id),
      client === undefined ? 'unknown' : clientText(client),
      lineText(label),
      durationText(now - openedAt),
      durationText(ttlMs),
      countText(keys),
    ],
  };
}

async function loadKeys(route: Route, after?: string): Promise<ListPage<Entry>> {
  const { at, prefix, search } = route;
  const prefixes = prefix === '' ? undefined : prefix;
  const fold = search === '' ? '/' : undefined;
  const fields = { at, prefix: prefixes, search: search || undefined, fold, after, limit: PAGE };
  const { keys, folders = [], next, count } = await ask<KeysView>('keys', fields);
  const entries = [
    ...folders.map((folder) => folderEntry(folder, prefix)),
    ...keys.map((key) => keyEntry(key, search === '' ? prefix : '')),
  ];
  const items = entries.toSorted((one, other) => (sortName(one) < sortName(other) ? -1 : 1));
  return { items, next, count: fold === undefined ? count : undefined };
}

/** Reads the keys of these search results again, without a search. Deleted keys are removed. */
export async function refreshFound(
  pages: Pages<Entry>,
  found: readonly Entry[],
  { at }: Route,
): Promise<void> {
  for (const names of batchesOf(found.map(({ id }) => id))) {
    const { keys } = await ask<KeysView>('keys', { key: names, at });
    pages.update((entry) => {
      if (!names.includes(entry.id)) return [entry];
      return keys.filter(({ key }) => isSame(key, entry.id)).map((key) => keyEntry(key, ''));
    });
  }
}

/** Splits keys into groups that fit into a URL. */
function batchesOf(names: readonly Text[]): Text[][] {
  const batches: Text[][] = [];
  let length = Infinity;
  for (const name of names) {
    const added = encodeURIComponent(JSON.stringify(name)).length;
    if (length + added > MAX_QUERY_LENGTH) {
      batches.push([]);
      length = 0;
    }
    batches.at(-1)!.push(name);
    length += added;
  }
  return batches;
}

/** Returns the sort key that merges folders and keys into one list. Binary names sort last. */
function sortName({ id }: Entry): string {
  return typeof id === 'string' ? id : `\u{10ffff}${id.hex}`;
}

function folderEntry({ prefix, count }: FolderView, parent: Text): Entry {
  const keys = count === undefined ? '' : plural(count, 'key');
  return {
    id: prefix,
    tone: 'folder',
    folder: prefix,
    cells: () => [shortName(prefix, parent), keys, '', '', ''],
  };
}

function keyEntry(key: KeyView, parent: Text): Entry {
  const { preview, isText, bytes, changedAt, client, node } = key;
  const value = isText ? previewText(preview) : `0x${preview}`;
  return {
    id: key.key,
    tone: '',
    cells: (now) => [
      shortName(key.key, parent),
      value,
      bytesText(bytes),
      agoText(changedAt, now),
      client === undefined ? `node ${lineText(node)}` : lineText(client.name),
    ],
  };
}

/** Returns a name for display, without the prefix of its folder `parent`. */
function shortName(name: Text, parent: Text): string {
  const isInside = typeof name === 'string' && typeof parent === 'string' && name !== parent;
  return nameText(isInside && name.startsWith(parent) ? name.slice(parent.length) : name);
}

const CHANGES: Readonly<Record<ChangeView['type'], string>> = {
  put: 'written',
  delete: 'deleted',
  locked: 'locked',
  unlocked: 'unlocked',
  waits: 'waiter added',
  left: 'waiter left',
  delayed: 'kept by its lock delay',
};
const CAUSES: Readonly<Record<ChangeView['cause'], string>> = {
  request: '',
  expired: 'expired',
  sessionEnded: 'session ended',
  broken: 'broken by an operator',
};

export function changeText({ type, cause, reason = '', omitted = 0 }: ChangeView): string {
  const why = [CAUSES[cause], lineText(reason)].filter((text) => text !== '').join(', ');
  const more = omitted === 0 ? '' : `, and ${plural(omitted, 'more change')}`;
  return `${CHANGES[type]}${why === '' ? '' : `: ${why}`}${more}`;
}

/** Names the changed key or lock, and the map, table or machine that it belongs to, if any. */
export function subjectOf({ key, home }: ChangeView): string {
  return home === undefined ? nameText(key) : `${nameText(key)} in ${lineText(home)}`;
}

/** Names the part that `owner` has in a change. */
export function roleOfOwner({ type }: ChangeView): 'Owner' | 'Waiter' | 'Holder' {
  if (type === 'put' || type === 'delete') return 'Owner';
  return type === 'waits' || type === 'left' ? 'Waiter' : 'Holder';
}

/** Names the holder or waiter of a lock, such as `holder nightly.js`; '' for a change of a key. */
export function lockUserText(change: ChangeView): string {
  const { owner } = change;
  const role = roleOfOwner(change);
  if (owner === undefined || role === 'Owner') return '';
  const name = owner.client === undefined ? `session ${owner.session}` : owner.client.name;
  return `${role.toLowerCase()} ${lineText(name)}`;
}

/** Names the sender of a change; '' if there was none, as when a key or session expires. */
export function changedBy({ client, session, node, cause }: ChangeView): string {
  if (client !== undefined) return clientText(client);
  if (session !== undefined) return `session ${session}`;
  if (cause === 'expired' || cause === 'sessionEnded') return '';
  return node === undefined ? 'unknown' : `a client of node ${lineText(node)}`;
}

async function loadChanges({ at }: Route, after?: string): Promise<ListPage<Entry>> {
  const from = after === undefined ? { at } : { before: Number(after) };
  const { changes, next } = await ask<ChangesView>('changes', { ...from, limit: PAGE });
  const minute = at === undefined ? undefined : Math.floor(at / 60_000);
  const items = changes.map((change, i) => {
    const isNear = Math.floor(change.at / 60_000) === minute;
    return changeEntry(change, changeId(changes, i), isNear);
  });
  return { items, next: next === undefined ? undefined : String(next) };
}

/** Returns a change's id: its revision and its position in that revision, such as `1204.0`. */
export function changeId(changes: readonly ChangeView[], position: number): string {
  const { revision } = changes[position]!;
  return `${revision}.${position - changes.findIndex((change) => change.revision === revision)}`;
}

function changeEntry(change: ChangeView, id: string, isNear: boolean): Entry {
  const { at, preview = '' } = change;
  return {
    id,
    tone: isNear ? 'near' : '',
    cells: (now) => [
      pointInTimeText(at, now),
      changeText(change),
      subjectOf(change),
      previewText(preview) || lockUserText(change),
      changedBy(change),
    ],
  };
}

async function loadMachines(): Promise<ListPage<Entry>> {
  const { machines = [] } = await ask<ClusterView>('cluster');
  const items = machines
    .filter(({ version }) => version > 0)
    .map(({ name, timers, effects = 0, deadLetters = 0, divergedAt }): Entry => {
      const title = divergedAt === undefined ? name : `${name}: diverged`;
      const cells = [title, ...[timers, effects, deadLetters].map(countText)];
      const isWell = deadLetters === 0 && divergedAt === undefined;
      return { id: name, tone: isWell ? '' : 'failing', cells: () => cells };
    });
  return { items, next: undefined, count: items.length };
}

async function loadQueues(): Promise<ListPage<Entry>> {
  const { queues = [], now } = await ask<ClusterView>('cluster');
  const items = queues.map((queue): Entry => {
    const { name, schedule, lastSuccess, waiting, running, dead, workers } = queue;
    const idle = schedule === undefined ? 'no worker' : 'dormant';
    const trouble = queue.isWithheld ? 'withheld' : queue.overdue > 0 ? 'overdue' : '';
    const note = trouble || (workers === 0 ? idle : '');
    const next = schedule?.next === undefined ? '' : `in ${durationText(schedule.next - now)}`;
    const last = lastSuccess === undefined ? '' : agoText(lastSuccess, now);
    const counts = [waiting, running, dead].map(countText);
    const cells = [name, lineText(schedule?.cron ?? ''), note || next, last, ...counts];
    return { id: name, tone: dead > 0 || trouble ? 'failing' : '', cells: () => cells };
  });
  return { items, next: undefined, count: items.length };
}
