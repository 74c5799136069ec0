/**
 * A user's stores in a simulated cluster. A crash leaves what a killed process leaves: the node's
 * next process opens a copy of the directory as it was at that moment. Data on a server cannot be
 * copied, so there the next process opens the same data, once the last store has closed.
 */
import { cpSync, mkdtempSync, readdirSync, realpathSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { destroyData } from '../../src/log-store/conformance/data-location.ts';
import type { DataLocation } from '../../src/log-store/conformance/data-location.ts';
import type { LogStore } from '../../src/log-store/index.ts';
import type { RealStores } from '../simulation/stores.ts';

export type CreateStore = (directory: string) => LogStore;

/** A directory that still changes is copied at most this many times. */
const MAX_COPIES = 20;

interface Node {
  directory: string;
  /** The store of the node's current process. */
  store: Abandonable | undefined;
}

export class CopiedStores implements RealStores, AsyncDisposable {
  readonly #create: CreateStore;
  readonly #location: DataLocation;
  readonly #root: string;
  readonly #nodes = new Map<string, Node>();
  readonly #directories: string[] = [];
  /** For each directory, settles once all stores that were abandoned in it have closed. */
  readonly #closing = new Map<string, Promise<unknown>>();

  constructor(create: CreateStore, location: DataLocation) {
    this.#create = create;
    this.#location = location;
    this.#root = realpathSync(mkdtempSync(join(tmpdir(), 'holdfast-faults-')));
  }

  create(node: string): LogStore {
    const entry = this.#entryOf(node);
    this.#abandon(entry);
    const store = this.#create(entry.directory);
    const created = abandonable(store, this.#closing.get(entry.directory));
    entry.store = created;
    return created.store;
  }

  crashed(node: string): void {
    const entry = this.#entryOf(node);
    const next = this.#location === 'directory' ? this.#copyOf(entry.directory) : entry.directory;
    this.#abandon(entry);
    entry.directory = next;
  }

  wiped(node: string): void {
    const entry = this.#entryOf(node);
    this.#abandon(entry);
    entry.directory = this.#newDirectory();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const entry of this.#nodes.values()) this.#abandon(entry);
    await Promise.all(this.#closing.values());
    if (this.#location === 'elsewhere') {
      for (const directory of this.#directories) await destroyData(this.#create, directory);
    }
    rmSync(this.#root, { recursive: true, force: true });
  }

  #entryOf(node: string): Node {
    const known = this.#nodes.get(node);
    if (known !== undefined) return known;
    const entry: Node = { directory: this.#newDirectory(), store: undefined };
    this.#nodes.set(node, entry);
    return entry;
  }

  #newDirectory(): string {
    const directory = mkdtempSync(join(this.#root, `${this.#directories.length}-`));
    this.#directories.push(directory);
    return directory;
  }

  #copyOf(directory: string): string {
    const copy = this.#newDirectory();
    copyAsItIs(directory, copy);
    return copy;
  }

  /** Closes a node's store in the background. The next store in its directory waits for that. */
  #abandon(entry: Node): void {
    const { store, directory } = entry;
    entry.store = undefined;
    if (store === undefined) return;
    const earlier = this.#closing.get(directory);
    this.#closing.set(directory, Promise.allSettled([earlier, store.abandon()]));
  }
}

interface Abandonable {
  readonly store: LogStore;
  /** Aborts the store's pending snapshot saves, and closes it. */
  abandon(): Promise<void>;
}

/**
 * Wraps a store so that `abandon` aborts its snapshot saves, which would otherwise wait for further
 * chunks forever. It opens only after `released`, when the earlier stores of its data have closed.
 */
function abandonable(store: LogStore, released: Promise<unknown> | undefined): Abandonable {
  const stops: ((why: Error) => void)[] = [];
  const stopped = new Promise<never>((_, reject) => stops.push(reject));
  stopped.catch(() => undefined);
  const saveSnapshot: LogStore['saveSnapshot'] = (meta, chunks) =>
    store.saveSnapshot(meta, untilStopped(chunks, stopped));
  let opening: Promise<unknown> | undefined;
  const open: LogStore['open'] = (options) => {
    const opened = released?.then(() => store.open(options)) ?? store.open(options);
    opening = opened.catch(() => undefined);
    return opened;
  };
  const proxy = new Proxy(store, {
    get(target, name): unknown {
      if (name === 'open') return open;
      if (name === 'saveSnapshot') return saveSnapshot;
      const value: unknown = Reflect.get(target, name, target);
      return typeof value === 'function' ? (value.bind(target) as unknown) : value;
    },
  });
  const abandon = async (): Promise<void> => {
    for (const stop of stops) stop(new Error('the process was killed'));
    await opening;
    await store.close();
  };
  return { store: proxy, abandon };
}

async function* untilStopped(
  chunks: AsyncIterable<Uint8Array>,
  stopped: Promise<never>,
): AsyncGenerator<Uint8Array> {
  const iterator = chunks[Symbol.asyncIterator]();
  for (;;) {
    const next = await Promise.race([iterator.next(), stopped]);
    if (next.done === true) return;
    yield next.value;
  }
}

/**
 * Copies a directory, and retries if files changed meanwhile: a crash leaves all files as of the
 * same instant.
 */
function copyAsItIs(from: string, to: string): void {
  for (let copies = 0; copies < MAX_COPIES; copies++) {
    const before = directoryFingerprint(from);
    rmSync(to, { recursive: true, force: true });
    try {
      cpSync(from, to, { recursive: true, preserveTimestamps: true });
    } catch (error) {
      // A file was removed while it was copied.
      if (error instanceof Error && 'code' in error && error.code === 'ENOENT') continue;
      throw error;
    }
    if (directoryFingerprint(from) === before) return;
  }
  throw new Error(`${from} changes all the time, so it cannot be copied as of one moment`);
}

function directoryFingerprint(directory: string): string {
  return readdirSync(directory, { recursive: true, encoding: 'utf8' })
    .toSorted()
    .map((name) => {
      const stat = statSync(join(directory, name), { bigint: true, throwIfNoEntry: false });
      return `${name} ${stat?.size ?? ''} ${stat?.mtimeNs ?? ''}`;
    })
    .join('\n');
}
