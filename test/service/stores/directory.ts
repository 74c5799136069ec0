/** A data directory, and the stores that the processes of a service get from it. */
import assert from 'node:assert/strict';
import { mkdtempSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import {
  bytesOf,
  chunksOf,
  entries,
  snapshotMeta,
} from '../../../src/log-store/conformance/rig.ts';
import type { DurableKind } from '../../../src/log-store/data-directory.ts';
import { whileOpen } from '../../../src/log-store/fill/fill-store.ts';
import { contentIn, readContent } from '../../../src/log-store/fill/store-content.ts';
import type { LogStore } from '../../../src/log-store/index.ts';
import type { NodeId, Term } from '../../../src/raft/index.ts';
import { DirectoryStore, type StoreOption } from '../../../src/stores/directory-store.ts';
import type { Start } from '../../../src/stores/start-rule.ts';

/** Beginning with the file store, these make each of the six swaps once. */
export const TOUR: readonly DurableKind[] = ['sqlite', 'level', 'file', 'level', 'sqlite', 'file'];

export class Directory {
  readonly root: string = realpathSync(mkdtempSync(join(tmpdir(), 'holdfast-stores-')));
  readonly data: string = join(this.root, 'data');
  readonly #lines: string[] = [];
  #content = '';

  constructor(t: TestContext) {
    t.after(() => rmSync(this.root, { recursive: true, force: true }));
  }

  /** Stands for a process that starts now. */
  process(option?: StoreOption, data: string = this.data, start: Start = {}): DirectoryStore {
    const log = (level: string, line: string) => this.#lines.push(`${level}: ${line}`);
    return new DirectoryStore(data, option, start, log);
  }

  /** Returns the lines since the last call. */
  log(): string {
    return this.#lines.splice(0).join('\n').replaceAll(this.root, 'ROOT');
  }

  /** Starts a process, and writes a vote, a snapshot and later entries into its store. */
  async write(option?: StoreOption, state = 'the state'): Promise<void> {
    const store = await this.process(option).prepare();
    await whileOpen(store, { newStoreId: state.slice(0, 20) }, async () => {
      const metadata = { term: 7 as Term, votedFor: 'b' as NodeId };
      await store.write({ metadata, entries: entries(1, 20) });
      await store.saveSnapshot(snapshotMeta(12), chunksOf(bytesOf(state)));
    });
    this.#content = await contentOf(store);
  }

  /** Asserts that a process gets all data of the last `write`. Resolves to its store's kind. */
  async kindFor(process: DirectoryStore): Promise<string> {
    await process.check();
    const store = await process.prepare(true);
    assert.equal(await contentOf(store), this.#content);
    return store.kind;
  }
}

function contentOf(store: LogStore): Promise<string> {
  return whileOpen(store, { newStoreId: 'empty' }, async (found) =>
    JSON.stringify([found.storeId, found.metadata, await readContent(contentIn(store, found))]),
  );
}
