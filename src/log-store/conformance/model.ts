/** A simple model of a store, with which every store is compared, and random operations for it. */
import assert from 'node:assert/strict';
import { isDeepStrictEqual } from 'node:util';
import type { Entry, LogIndex, Metadata, NodeId, SnapshotMeta } from '../../raft/index.ts';
import type { LogStore, WriteBatch } from '../contract.ts';
import { assertLog, entry, readAll, snapshotMeta, term } from './rig.ts';
import type { Random } from './random.ts';

export type Operation =
  | { readonly type: 'write'; readonly batch: WriteBatch }
  | { readonly type: 'snapshot'; readonly meta: SnapshotMeta; readonly data: Uint8Array };

const NEW_METADATA: Metadata = { term: term(0), votedFor: undefined };

/** The content of a store at one moment. It never changes: every operation creates a new one. */
export interface Model {
  readonly metadata: Metadata;
  readonly entries: readonly Entry[];
  readonly snapshot: { readonly meta: SnapshotMeta; readonly data: Uint8Array } | undefined;
}

export const EMPTY_MODEL: Model = { metadata: NEW_METADATA, entries: [], snapshot: undefined };

export function lastIndexOf(model: Model): number {
  return model.entries.at(-1)?.index ?? model.snapshot?.meta.index ?? 0;
}

export function applied(model: Model, operation: Operation): Model {
  if (operation.type === 'snapshot') {
    return { ...model, snapshot: { meta: operation.meta, data: operation.data } };
  }
  const { metadata, truncateFrom, entries: added, compactThrough } = operation.batch;
  const kept = model.entries.filter(
    (one) => truncateFrom === undefined || one.index < truncateFrom,
  );
  const all = [...kept, ...(added ?? [])];
  return {
    ...model,
    metadata: metadata ?? model.metadata,
    entries: all.filter((one) => compactThrough === undefined || one.index > compactThrough),
  };
}

/** The content after `open`, which discards a log that contradicts the snapshot. */
export function afterRecovery(model: Model): Model {
  const meta = model.snapshot?.meta;
  const first = model.entries[0]?.index;
  if (meta === undefined || first === undefined || first === meta.index + 1) return model;
  return model.entries[meta.index - first]?.term === meta.term ? model : { ...model, entries: [] };
}

/**
 * Performs the operation on the store. Saving a snapshot pauses after half of its bytes, until
 * `midway` has resolved.
 */
export async function perform(
  store: LogStore,
  operation: Operation,
  midway?: () => Promise<void>,
): Promise<void> {
  if (operation.type === 'write') return store.write(operation.batch);
  const { meta, data } = operation;
  async function* halves(): AsyncGenerator<Uint8Array> {
    yield data.subarray(0, data.length >> 1);
    await midway?.();
    yield data.subarray(data.length >> 1);
  }
  return store.saveSnapshot(meta, halves());
}

/** Reads everything that the store holds. */
export async function contentOf(store: LogStore): Promise<Model> {
  const { entries } = await store.dump();
  const reader = await store.openSnapshot();
  try {
    const snapshot = reader && { meta: reader.meta, data: await readAll(reader) };
    return { metadata: store.getMetadata(), entries, snapshot };
  } finally {
    await reader?.close();
  }
}

function summaryOf({ metadata, entries, snapshot }: Model): readonly string[] {
  const { votedFor } = metadata;
  return [
    `term ${metadata.term} with ${votedFor === undefined ? 'no vote' : `a vote for ${votedFor}`}`,
    snapshot === undefined ? 'no snapshot' : `a snapshot at entry ${snapshot.meta.index}`,
    entries.length === 0
      ? 'no entries'
      : `entries ${entries[0]!.index} to ${entries.at(-1)!.index}`,
  ];
}

function isSameEntry(one: Entry, other: Entry | undefined): boolean {
  const fields = ['index', 'term', 'time', 'type'] as const;
  const hasSameFields = fields.every((name) => one[name] === other?.[name]);
  return hasSameFields && Buffer.compare(one.data, other!.data) === 0;
}

/** Describes the first difference between the content of a store and a model, if there is one. */
export function difference(found: Model, expected: Model): string | undefined {
  const [has, wanted] = [summaryOf(found), summaryOf(expected)];
  const at = has.findIndex((text, i) => text !== wanted[i]);
  if (at !== -1) return `the store holds ${has[at]} instead of ${wanted[at]}`;
  const wrong = expected.entries.find((one, i) => !isSameEntry(one, found.entries[i]));
  if (wrong !== undefined) return `entry ${wrong.index} differs from the acknowledged one`;
  if (found.snapshot === undefined || expected.snapshot === undefined) return undefined;
  const isSame =
    isDeepStrictEqual(found.snapshot.meta, expected.snapshot.meta) &&
    Buffer.compare(found.snapshot.data, expected.snapshot.data) === 0;
  return isSame ? undefined : 'the snapshot differs from the acknowledged one';
}

/** Fails unless `store` has the content of `model`. */
export async function assertModel(store: LogStore, model: Model): Promise<void> {
  assert.deepEqual(store.getMetadata(), model.metadata);
  assert.equal(store.lastIndex(), lastIndexOf(model));
  await assertLog(store, model.entries);
  const reader = await store.openSnapshot();
  try {
    assert.deepEqual(reader?.meta, model.snapshot?.meta);
    if (reader === undefined || model.snapshot === undefined) return;
    assert.ok(Buffer.from(model.snapshot.data).equals(await readAll(reader)), 'snapshot data');
  } finally {
    await reader?.close();
  }
}

export function termAt(model: Model, at: number): number | undefined {
  if (model.snapshot?.meta.index === at) return model.snapshot.meta.term;
  return model.entries.find((one) => one.index === at)?.term;
}

function randomSnapshot(random: Random, model: Model, maxBytes: number): Operation | undefined {
  const at = random.between(model.snapshot?.meta.index ?? 0, lastIndexOf(model));
  const termThere = termAt(model, at);
  if (termThere === undefined) return undefined;
  const meta = snapshotMeta(at, termThere);
  return { type: 'snapshot', meta, data: random.bytes(random.between(0, maxBytes)) };
}

/**
 * Returns a random operation that is valid for the model, with entries or a snapshot of up to
 * `maxBytes` each.
 */
export function randomOperation(random: Random, model: Model, maxBytes: number): Operation {
  if (random.chance(0.15)) {
    const snapshot = randomSnapshot(random, model, maxBytes);
    if (snapshot !== undefined) return snapshot;
  }
  const covered = model.snapshot?.meta.index ?? 0;
  let last = lastIndexOf(model);
  let truncateFrom: number | undefined;
  if (random.chance(0.25)) {
    truncateFrom = random.between(covered + 1, last + 1);
    last = Math.min(last, truncateFrom - 1);
  }
  // Continue from the term of the last entry that stays, which may be below truncated entries'
  // terms.
  let termNow = Math.max(1, model.entries.findLast((one) => one.index <= last)?.term ?? 1);
  const added: Entry[] = [];
  for (let count = random.between(0, 5); count > 0; count--) {
    if (random.chance(0.1)) termNow++;
    const type = random.chance(0.1) ? 'membership' : 'command';
    const data = random.bytes(random.between(0, maxBytes));
    added.push(entry(last + 1 + added.length, { term: termNow, type, data }));
  }
  const metadata = random.chance(0.3)
    ? { term: term(termNow), votedFor: random.chance(0.5) ? ('b' as NodeId) : undefined }
    : undefined;
  const compactThrough = random.chance(0.2) ? random.between(0, covered) : undefined;
  return {
    type: 'write',
    batch: {
      metadata,
      truncateFrom: truncateFrom as LogIndex | undefined,
      entries: added,
      compactThrough: compactThrough as LogIndex | undefined,
    },
  };
}
