/** Lists keys: all under a prefix, those that match a search, or one folder level at a time. */
import type { ListPage, Registry, RegistryRecord } from '../../../client/index.ts';
import type { FolderView, KeysView, KeyView, Text } from '../page/data.ts';
import type { KeyRange } from '../http-node.ts';
import { endOf, partsOf, readParts, type Part } from './readable-ranges.ts';
import { dateIn, readAt, type PointInTime } from './point-in-time.ts';
import { bytesOf, keyAt, keyIn, limitIn, markOf, plainText, textOf } from './parameters.ts';

const PREVIEW_CHARS = 200;
const PREVIEW_BYTES = 64;
/**
 * The number of keys that a search reads per query. It scans at most `MAX_SEARCHED` for one page.
 */
const PAGE_SIZE = 1_000;
const MAX_SEARCHED = 20_000;

export async function keysView(
  registry: Registry,
  pointInTime: PointInTime,
  query: URLSearchParams,
  reads: readonly KeyRange[],
): Promise<KeysView> {
  const named = [...query.getAll('key'), ...query.getAll('keyHex').map((hex) => ({ hex }))];
  if (named.length > 0) return namedKeys(registry, pointInTime, named);
  const after = keyAt(query.get('after'));
  const search = query.get('search') ?? '';
  const fold = query.get('fold') ?? '';
  const folder = keyIn(query, 'prefix');
  const { views, next } = await readParts(
    partsOf(reads, folder),
    { after, limit: limitIn(query) },
    (part, limit) => {
      const reader = new KeyReader({ registry, pointInTime, folder, part, limit });
      if (part.isKey) return reader.one(search, fold);
      if (search !== '') return reader.search(search, after);
      return fold === '' ? reader.page(after) : reader.folders(fold, after);
    },
    ({ keys, folders = [] }) => keys.length + folders.length,
  );
  const [first, ...others] = views;
  if (first !== undefined && others.length === 0) return { ...first, ...(next && { next }) };
  return {
    revision: first?.revision ?? 0,
    keys: views.flatMap(({ keys }) => keys),
    ...(fold === '' ? {} : { folders: mergeFolders(views.flatMap(({ folders = [] }) => folders)) }),
    ...(next && { next }),
  };
}

async function namedKeys(
  registry: Registry,
  pointInTime: PointInTime,
  names: readonly Text[],
): Promise<KeysView> {
  const keys: KeyView[] = [];
  // One after the other, since each value may be long.
  for (const name of names) {
    const record = await registry.get(bytesOf(name, 'key'), readAt(pointInTime));
    if (record !== undefined) keys.push(keyViewOf(record, pointInTime));
  }
  return { revision: pointInTime.revision ?? pointInTime.timeline.newest.revision, keys };
}

/**
 * Merges folders with the same prefix. A folder is listed once for each key range in it that the
 * user may read.
 */
function mergeFolders(folders: readonly FolderView[]): FolderView[] {
  const counts = new Map<string, FolderView>();
  for (const { prefix, count = 0 } of folders) {
    const name = JSON.stringify(prefix);
    counts.set(name, { prefix, count: count + (counts.get(name)?.count ?? 0) });
  }
  return [...counts.values()];
}

export function keyViewOf(record: RegistryRecord, pointInTime: PointInTime): KeyView {
  const { value, createRevision, modRevision, version, session, node } = record;
  const { clusterTime: time, untilClusterTime: expiresAt } = record;
  const text = plainText(value);
  return {
    key: textOf(record.keyBytes),
    bytes: value.length,
    preview: text?.slice(0, PREVIEW_CHARS) ?? hexOf(value.subarray(0, PREVIEW_BYTES)),
    isText: text !== undefined,
    createRevision,
    modRevision,
    version,
    changedAt: dateIn(pointInTime, time),
    ...(expiresAt === undefined ? {} : { expiresAt: dateIn(pointInTime, expiresAt) }),
    ...(session === undefined ? {} : { session }),
    node,
  };
}

function hexOf(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString('hex');
}

interface ReaderOptions {
  readonly registry: Registry;
  readonly pointInTime: PointInTime;
  /** The folder that is listed; undefined for all keys. */
  readonly folder: Uint8Array | undefined;
  /**
   * The prefix or single key within the folder that this reader lists, and that the user may read.
   */
  readonly part: Part;
  readonly limit: number;
}

class KeyReader {
  readonly #registry: Registry;
  readonly #pointInTime: PointInTime;
  readonly #folder: Uint8Array;
  readonly #prefix: Uint8Array;
  readonly #limit: number;

  constructor({ registry, pointInTime, folder, part, limit }: ReaderOptions) {
    this.#registry = registry;
    this.#pointInTime = pointInTime;
    this.#folder = folder ?? new Uint8Array(0);
    this.#prefix = part.name;
    this.#limit = limit;
  }

  /**
   * Lists the one key, for a user whose read permission covers a single key instead of a prefix.
   */
  async one(search: string, separator: string): Promise<KeysView> {
    const record = await this.#registry.get(this.#prefix, readAt(this.#pointInTime));
    const revision = this.#pointInTime.revision ?? this.#pointInTime.timeline.newest.revision;
    if (record === undefined || !record.key.includes(search)) return { revision, keys: [] };
    const isFolded = search === '' && separator !== '';
    const folder = isFolded ? this.#folderOf(this.#prefix, separator) : undefined;
    if (folder === undefined) return { revision, keys: [keyViewOf(record, this.#pointInTime)] };
    return { revision, keys: [], folders: [{ prefix: textOf(folder), count: 1 }] };
  }

  async page(after: Uint8Array | undefined): Promise<KeysView> {
    const { records, revision, more } = await this.#list(after, this.#limit, false);
    const keys = records.map((record) => keyViewOf(record, this.#pointInTime));
    const count = await this.#count(this.#prefix);
    return { revision, count, keys, ...nextAfter(more ? records.at(-1)?.keyBytes : undefined) };
  }

  async search(text: string, after: Uint8Array | undefined): Promise<KeysView> {
    const keys: KeyView[] = [];
    let last = after;
    for (let searched = 0; ;) {
      const { records, revision, more } = await this.#list(last, PAGE_SIZE, true);
      for (const record of records) {
        last = record.keyBytes;
        searched++;
        if (record.key.includes(text)) keys.push(...(await this.#read(record)));
        if (keys.length >= this.#limit) return { revision, keys, ...nextAfter(last) };
      }
      if (!more) return { revision, keys };
      if (searched >= MAX_SEARCHED) return { revision, keys, ...nextAfter(last) };
    }
  }

  /** Lists one folder level. Keys with a further `separator` are folded into their subfolder. */
  async folders(separator: string, after: Uint8Array | undefined): Promise<KeysView> {
    const keys: KeyView[] = [];
    const folders: FolderView[] = [];
    let last = after;
    for (;;) {
      const { records, revision, more } = await this.#list(last, this.#limit, true);
      let folder: Uint8Array | undefined;
      for (const record of records) {
        if (keys.length + folders.length >= this.#limit) {
          return { revision, keys, folders, ...nextAfter(last) };
        }
        folder = this.#folderOf(record.keyBytes, separator);
        if (folder !== undefined) break;
        keys.push(...(await this.#read(record)));
        last = record.keyBytes;
      }
      if (folder !== undefined) {
        folders.push({ prefix: textOf(folder), count: await this.#count(folder) });
        last = endOf({ name: folder, isKey: false });
      } else if (!more) {
        return { revision, keys, folders };
      }
    }
  }

  /**
   * Returns the subfolder of a key, up to and including the next separator; undefined without one.
   */
  #folderOf(key: Uint8Array, separator: string): Uint8Array | undefined {
    const at = Buffer.from(key).indexOf(separator, this.#folder.length);
    return at < 0 ? undefined : key.slice(0, at + Buffer.byteLength(separator));
  }

  #list(after: Uint8Array | undefined, limit: number, keysOnly: boolean): Promise<ListPage> {
    return this.#registry.list({
      ...readAt(this.#pointInTime),
      ...(this.#prefix.length === 0 ? {} : { prefix: this.#prefix }),
      ...(after === undefined ? {} : { after }),
      limit,
      keysOnly,
    });
  }

  /** Fetches a listed key with its value. The result is empty if the key was deleted meanwhile. */
  async #read({ keyBytes }: RegistryRecord): Promise<KeyView[]> {
    const record = await this.#registry.get(keyBytes, readAt(this.#pointInTime));
    return record === undefined ? [] : [keyViewOf(record, this.#pointInTime)];
  }

  /** Counts the keys in `folder` that lie within this reader's `part`, which the user may read. */
  #count(folder: Uint8Array): Promise<number> {
    const prefix = folder.length > this.#prefix.length ? folder : this.#prefix;
    return this.#registry.count({
      ...readAt(this.#pointInTime),
      ...(prefix.length === 0 ? {} : { prefix }),
    });
  }
}

function nextAfter(key: Uint8Array | undefined): { readonly next?: string } {
  return key === undefined ? {} : { next: markOf(key) };
}
