/** State machines that count their commands in SQLite, and nodes to run them. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import Database from 'better-sqlite3';
import { Holdfast, MemoryLogStore } from '../../../src/index.ts';
import type { ApplyContext, SnapshotContext, SnapshotMeta } from '../../../src/index.ts';
import type { StateMachine, StateMachineNode } from '../../../src/index.ts';
import type { StateMachineNodeOptions } from '../../../src/index.ts';
import { SETTINGS } from './cluster.ts';

export const ADD: Uint8Array = Buffer.from('"add"');
export const PATIENT = { timeout: '20s' } as const;

/** Has only the four basic methods. It rejects every command but `ADD` by throwing. */
export class Counter implements StateMachine {
  readonly calls = { apply: 0, restore: 0 };
  readonly db: Database.Database;

  constructor(db: Database.Database = new Database(':memory:')) {
    this.db = db;
    db.exec('CREATE TABLE IF NOT EXISTS state AS SELECT 0 AS count, 0 AS applied');
  }

  get count(): number {
    return this.db.prepare('SELECT count FROM state').pluck().get() as number;
  }

  apply(command: Uint8Array, { index }: ApplyContext): Uint8Array {
    this.calls.apply++;
    if (Buffer.compare(command, ADD) !== 0) throw new Error('no such command');
    this.db.prepare('UPDATE state SET count = count + 1, applied = ?').run(index);
    return this.query();
  }

  query(): Uint8Array {
    return Buffer.from(String(this.count));
  }

  async *snapshot(_context?: SnapshotContext): AsyncGenerator<Uint8Array> {
    yield this.query();
  }

  async restore(chunks: AsyncIterable<Uint8Array>, context?: SnapshotContext): Promise<void> {
    this.calls.restore++;
    const parts: Uint8Array[] = [];
    for await (const chunk of chunks) parts.push(chunk);
    const count: unknown = JSON.parse(Buffer.concat(parts).toString());
    this.db.prepare('UPDATE state SET count = ?, applied = ?').run(count, context!.index);
  }
}

export class ResumingCounter extends Counter {
  appliedIndex(): number {
    return this.db.prepare('SELECT applied FROM state').pluck().get() as number;
  }
}

/** While `forgets` is true, it keeps only the bootstrap record, like a young store of 0.8.0. */
export class StoreWithoutSnapshot extends MemoryLogStore {
  forgets = true;

  override async saveSnapshot(
    meta: SnapshotMeta,
    chunks: AsyncIterable<Uint8Array>,
  ): Promise<void> {
    if (meta.index === 0 || !this.forgets) await super.saveSnapshot(meta, chunks);
  }
}

/** Starts a node, by default as a cluster of its own, which stops with the test. */
export async function startNode(
  t: TestContext,
  options: Partial<StateMachineNodeOptions> & Pick<StateMachineNodeOptions, 'stateMachine'>,
): Promise<StateMachineNode> {
  const { id = 'a', peers } = options;
  const node = await Holdfast.start({
    id,
    listen: peers?.[id] ?? '127.0.0.1:0',
    ...(options.data === undefined && { store: new MemoryLogStore() }),
    settings: SETTINGS,
    log: () => undefined,
    ...options,
  });
  t.after(() => node.stop());
  return node;
}

export async function add(node: StateMachineNode, times: number): Promise<void> {
  await Promise.all(Array.from({ length: times }, () => node.propose(ADD, PATIENT)));
}

export async function countOn(node: StateMachineNode): Promise<number> {
  return Number(Buffer.from(await node.query(ADD, PATIENT)));
}

export function folderFor(t: TestContext): string {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-machine-'));
  t.after(() => rmSync(folder, { recursive: true, force: true, maxRetries: 5 }));
  return folder;
}
