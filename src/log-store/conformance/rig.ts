/** Helpers for all cases: directories, stores, entries, and their comparison. */
import assert from 'node:assert/strict';
import { mkdtempSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { HoldfastError, type ErrorCode } from '../../base/index.ts';
import type { Entry, EntryType, LogIndex, NodeId, SnapshotMeta, Term } from '../../raft/index.ts';
import type { LogStore, RecoveredLog, SnapshotReader } from '../contract.ts';
import { wrapDriver } from '../driver-access.ts';
import { CheckedDriver } from './driver/checked-driver.ts';
import { DriverModel } from './driver/driver-model.ts';
import { DriverFailure, Findings } from './driver/findings.ts';
import type { ConformanceOptions, CreateStore } from './options.ts';

/** A driver that deletes in the background has this many pauses to finish. */
const DELETION_PAUSES = 20;
const PAUSE_MS = 50;

/** The directories and stores of one case, which are removed at its end. */
export class Rig {
  readonly #create: CreateStore;
  readonly #durable: boolean;
  readonly #directories: string[] = [];
  readonly #volatile = new Map<string, LogStore>();
  /** The model of the driver in each directory that only this rig's stores have written to. */
  readonly #models = new Map<string, DriverModel>();
  /** Every store, with its driver if it has one. */
  readonly #drivers = new Map<LogStore, CheckedDriver | undefined>();

  readonly findings: Findings = new Findings();

  /** Descriptions of the checks that the case had to skip. They are reported if it passes. */
  readonly gaps: string[] = [];

  constructor(options: Pick<ConformanceOptions, 'create' | 'durable'>) {
    this.#create = options.create;
    this.#durable = options.durable !== false;
  }

  directory(): string {
    const path = realpathSync(mkdtempSync(join(tmpdir(), 'holdfast-conformance-')));
    this.#directories.push(path);
    this.#models.set(path, new DriverModel());
    return path;
  }

  /**
   * Declares that something else changes the files in `directory`, by default a new one. The
   * drivers of stores that are created there later are not compared with a model.
   */
  shared(directory: string = this.directory()): string {
    this.#models.delete(directory);
    return directory;
  }

  /** A store over `directory`; always the same object when the store is volatile. */
  create(directory: string): LogStore {
    const known = this.#volatile.get(directory);
    if (known !== undefined) return known;
    const store = this.#create(directory);
    if (!this.#durable) this.#volatile.set(directory, store);
    const model = this.#models.get(directory);
    const driver = wrapDriver(store, (medium) => new CheckedDriver(medium, model, this.findings));
    this.#drivers.set(store, driver);
    return store;
  }

  /** Whether the store is built on a `BlockMedium`. */
  hasDriver(store: LogStore): boolean {
    return this.#drivers.get(store) !== undefined;
  }

  /** Fails if the driver has broken the contract, or holds more than the current snapshot. */
  async assertOnlyCurrentSnapshot(store: LogStore): Promise<void> {
    // A driver may put off its deletions until the next commit.
    await store.storeMetadata(store.getMetadata());
    for (let pauses = 0; ; pauses++) {
      this.findings.assertNone();
      const leftover = await this.#drivers.get(store)?.leftover();
      if (leftover === undefined) return;
      if (pauses === DELETION_PAUSES) throw new DriverFailure(leftover);
      await sleep(PAUSE_MS);
    }
  }

  async open(directory: string = this.directory()): Promise<LogStore> {
    return (await this.recover(directory)).store;
  }

  async recover(directory: string): Promise<{ store: LogStore; recovered: RecoveredLog }> {
    const store = this.create(directory);
    const recovered = await store.open({ newStoreId: `store of ${directory}` });
    return { store, recovered };
  }

  /** Closes the stores, and removes the directories. `tidy` is called first with each of them. */
  async dispose(tidy?: (directory: string) => Promise<void>): Promise<void> {
    for (const store of this.#drivers.keys()) await store.close().catch(() => {});
    for (const path of this.#directories) {
      await tidy?.(path);
      rmSync(path, { recursive: true, force: true });
    }
  }
}

/** Registers cases with the test runner. Each case gets its own rig. */
export type Define = (name: string, run: (rig: Rig) => Promise<void>) => void;

export function bytesOf(text: string): Uint8Array {
  return new TextEncoder().encode(text);
}

export function index(value: number): LogIndex {
  return value as LogIndex;
}

export function term(value: number): Term {
  return value as Term;
}

interface EntryFields {
  readonly term?: number;
  readonly type?: EntryType;
  readonly data?: Uint8Array;
}

export function entry(at: number, fields: EntryFields = {}): Entry {
  return {
    index: index(at),
    term: term(fields.term ?? 1),
    time: 1000 + at,
    type: fields.type ?? 'command',
    data: fields.data ?? bytesOf(`entry ${at}`),
    recorded: undefined,
  };
}

export function entries(from: number, through: number, fields: EntryFields = {}): Entry[] {
  return Array.from({ length: through - from + 1 }, (_, i) => entry(from + i, fields));
}

export function snapshotMeta(at: number, termAt = 1, address = 'localhost:1'): SnapshotMeta {
  const id = 'a' as NodeId;
  return {
    index: index(at),
    term: term(termAt),
    time: 1000 + at,
    membership: {
      clusterId: 'cluster',
      voters: [id],
      outgoing: [],
      learners: [],
      promotable: [],
      members: { [id]: { address, storeId: 's' } },
    },
  };
}

export async function* chunksOf(...parts: Uint8Array[]): AsyncGenerator<Uint8Array> {
  for (const part of parts) yield part;
}

export async function readAll(reader: SnapshotReader, step = 100_000): Promise<Uint8Array> {
  const bytes = new Uint8Array(reader.size);
  for (let at = 0; at < reader.size; at += step) bytes.set(await reader.read(at, step), at);
  return bytes;
}

/** Converts an entry to a plain object for `deepEqual`, without the fields that the codec adds. */
export function plain(one: Entry): object {
  const { index: at, term: termAt, time, type, data } = one;
  return { index: at, term: termAt, time, type, data: Buffer.from(data).toString('latin1') };
}

export function assertEntries(actual: readonly Entry[], expected: readonly Entry[]): void {
  assert.deepEqual(actual.map(plain), expected.map(plain));
}

export async function assertLog(store: LogStore, expected: readonly Entry[]): Promise<void> {
  const dump = await store.dump();
  assertEntries(dump.entries, expected);
  const first = expected[0];
  if (first === undefined) {
    assert.equal(store.firstIndex(), store.lastIndex() + 1);
    assert.equal(await store.lastEntry(), undefined);
    return;
  }
  const last = expected.at(-1)!;
  assert.equal(store.firstIndex(), first.index);
  assert.equal(store.lastIndex(), last.index);
  assert.deepEqual(plain((await store.lastEntry())!), plain(last));
  assertEntries(await store.slice(first.index, last.index, Number.MAX_SAFE_INTEGER), expected);
}

/** Returns the code of the error with which the promise rejects, or `none`. */
export async function codeOf(promise: Promise<unknown>): Promise<string> {
  try {
    await promise;
    return 'none';
  } catch (error) {
    return error instanceof HoldfastError ? error.code : `not a HoldfastError: ${String(error)}`;
  }
}

export async function assertRejects(
  code: ErrorCode | readonly ErrorCode[],
  promise: Promise<unknown>,
  rule?: string,
): Promise<HoldfastError> {
  const codes = typeof code === 'string' ? [code] : code;
  const prefix = rule === undefined ? '' : `${rule}: `;
  const expected = `expected a HoldfastError with the code ${codes.join(' or ')}`;
  try {
    await promise;
  } catch (error) {
    if (!(error instanceof HoldfastError)) throw error;
    assert.ok(
      codes.includes(error.code),
      `${prefix}${expected}, but got ${error.code} (${error.message})`,
    );
    return error;
  }
  throw new assert.AssertionError({ message: `${prefix}${expected}, but the call succeeded` });
}
