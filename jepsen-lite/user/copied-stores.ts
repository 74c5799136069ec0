/**
 * A user's stores in a simulated cluster. A crash leaves what a killed process leaves: the node's
 * next process opens a copy of the directory as it was at that moment.
 */
import { cpSync, mkdtempSync, readdirSync, realpathSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { LogStore } from '../../src/log-store/index.ts';
import type { RealStores } from '../simulation/stores.ts';
import { mustHave } from './options.ts';

const STORE_METHODS = ['open', 'write', 'saveSnapshot', 'close'];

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
  readonly #root: string;
  readonly #nodes = new Map<string, Node>();
  readonly #closing: Promise<unknown>[] = [];
  #directories = 0;

  constructor(create: CreateStore) {
    this.#create = create;
    this.#root = realpathSync(mkdtempSync(join(tmpdir(), 'holdfast-faults-')));
  }

  create(node: string): LogStore {
    const entry = this.#entryOf(node);
    this.#abandon(entry);
    const store = this.#create(entry.directory);
    mustHave('create', store, STORE_METHODS);
    const created = abandonable(store);
    entry.store = created;
    return created.store;
  }

  crashed(node: string): void {
    const entry = this.#entryOf(node);
    const copy = this.#newDirectory();
    copyAsItIs(entry.directory, copy);
    entry.directory = copy;
    this.#abandon(entry);
  }

  wiped(node: string): void {
    const entry = this.#entryOf(node);
    this.#abandon(entry);
    entry.directory = this.#newDirectory();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const entry of this.#nodes.values()) this.#abandon(entry);
    await Promise.allSettled(this.#closing);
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
    return mkdtempSync(join(this.#root, `${this.#directories++}-`));
  }

  /**
   * Closes a node's store in the background. It may still write, but to a directory that is no
   * longer used.
   */
  #abandon(entry: Node): void {
    const { store } = entry;
    entry.store = undefined;
    if (store !== undefined) this.#closing.push(store.abandon());
  }
}

interface Abandonable {
  readonly store: LogStore;
  /** Aborts the store's pending snapshot saves, and closes it. */
  abandon(): Promise<void>;
}

/**
 * Wraps a store so that `abandon` aborts its snapshot saves, which would otherwise wait for further
 * chunks forever.
 */
function abandonable(store: LogStore): Abandonable {
  const stops: ((why: Error) => void)[] = [];
  const stopped = new Promise<never>((_, reject) => stops.push(reject));
  stopped.catch(() => undefined);
  const saveSnapshot: LogStore['saveSnapshot'] = (meta, chunks) =>
    store.saveSnapshot(meta, untilStopped(chunks, stopped));
  const proxy = new Proxy(store, {
    get(target, name): unknown {
      if (name === 'saveSnapshot') return saveSnapshot;
      const value: unknown = Reflect.get(target, name, target);
      return typeof value === 'function' ? (value.bind(target) as unknown) : value;
    },
  });
  const abandon = async (): Promise<void> => {
    for (const stop of stops) stop(new Error('the process was killed'));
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
