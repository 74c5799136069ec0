/** The calls that a recorded process makes: every method of the contract that changes a store. */
import type { Entry, LogIndex, Metadata, NodeId } from '../../../raft/index.ts';
import type { LogStore, WriteBatch } from '../../contract.ts';
import { applied, lastIndexOf, perform, randomOperation, termAt } from '../model.ts';
import type { Model, Operation } from '../model.ts';
import { Random } from '../random.ts';
import { entry, index, snapshotMeta, term } from '../rig.ts';

export const STORE_ID = 'child';
const LARGE_BYTES = 300_000;

export interface Call {
  /** The method and its arguments, for messages. */
  readonly text: string;
  /** The call's effect on the model of the store. `reopen` changes only what recovery changes. */
  readonly operation: Operation | 'reopen';
  /**
   * Makes the call. Saving a snapshot pauses after half of its bytes, until `midway` has resolved.
   */
  run(store: LogStore, midway?: () => Promise<void>): Promise<unknown>;
}

function batchText({ entries = [], truncateFrom, compactThrough, metadata }: WriteBatch): string {
  const vote = metadata?.votedFor === undefined ? 'no vote' : 'a vote';
  const parts = [
    metadata !== undefined && `term ${metadata.term} with ${vote}`,
    truncateFrom !== undefined && `truncateFrom ${truncateFrom}`,
    entries.length > 0 && `entries ${entries[0]!.index} to ${entries.at(-1)!.index}`,
    compactThrough !== undefined && `compactThrough ${compactThrough}`,
  ];
  return parts.filter((part) => part !== false).join(', ');
}

function callOf(operation: Operation): Call {
  const text =
    operation.type === 'write'
      ? `write(${batchText(operation.batch)})`
      : `saveSnapshot(${operation.data.length} bytes at entry ${operation.meta.index})`;
  return { text, operation, run: (store, midway) => perform(store, operation, midway) };
}

function write(batch: WriteBatch): Call {
  return callOf({ type: 'write', batch });
}

function storeMetadata(metadata: Metadata): Call {
  const text = `storeMetadata(${batchText({ metadata })})`;
  return { ...write({ metadata }), text, run: (store) => store.storeMetadata(metadata) };
}

function storeEntries(entries: readonly Entry[]): Call {
  const text = `storeEntries(${batchText({ entries })})`;
  return { ...write({ entries }), text, run: (store) => store.storeEntries(entries) };
}

function deleteRange(from: LogIndex, through: LogIndex, batch: WriteBatch): Call {
  const text = `deleteRange(${from}, ${through})`;
  return { ...write(batch), text, run: (store) => store.deleteRange(from, through) };
}

const REOPEN: Call = {
  text: 'close() and open()',
  operation: 'reopen',
  run: (store) => store.close().then(() => store.open({ newStoreId: 'again' })),
};

const first = (model: Model): LogIndex => index(model.entries[0]?.index ?? last(model) + 1);
const last = (model: Model, offset = 0): LogIndex => index(lastIndexOf(model) + offset);
const covered = (model: Model): LogIndex => index(model.snapshot?.meta.index ?? 0);
const lastTerm = (model: Model): number => termAt(model, last(model)) ?? 1;

function nextTerm(model: Model, votedFor?: string): Metadata {
  const highest = Math.max(model.metadata.term, lastTerm(model));
  return { term: term(highest + 1), votedFor: votedFor as NodeId | undefined };
}

function added(model: Model, random: Random, count: number, bytes = 200): Entry[] {
  return Array.from({ length: count }, (_, i) =>
    entry(last(model, 1 + i), { term: lastTerm(model), data: random.noise(bytes) }),
  );
}

/** Replaces the last two entries by `count` entries of a later term. */
function replacement(model: Model, random: Random, count: number): WriteBatch {
  const entries = Array.from({ length: count }, (_, i) =>
    entry(last(model, i - 1), { term: lastTerm(model) + 1, data: random.noise(200) }),
  );
  return { truncateFrom: last(model, -1), entries };
}

function snapshot(model: Model, at: number, data: Uint8Array): Call {
  const meta = snapshotMeta(at, termAt(model, at) ?? lastTerm(model) + 1);
  return callOf({ type: 'snapshot', meta, data });
}

/**
 * Returns the index for a snapshot: the second last entry, so that compaction leaves one entry, or
 * the index of the current snapshot if that is higher.
 */
const nearEnd = (model: Model): number => Math.max(covered(model), last(model, -1));

export type Step =
  | 'term'
  | 'vote'
  | 'writeVote'
  | 'append'
  | 'writeEntry'
  | 'emptyEntry'
  | 'membership'
  | 'largeEntry'
  | 'manyEntries'
  | 'voteAndEntries'
  | 'truncate'
  | 'deleteSuffix'
  | 'truncateAll'
  | 'replace'
  | 'shorten'
  | 'compact'
  | 'deletePrefix'
  | 'everything'
  | 'snapshot'
  | 'emptySnapshot'
  | 'largeSnapshot'
  | 'receivedSnapshot'
  | 'reopen'
  /** Like `reopen`, but the page cache is flushed to the disk first. */
  | 'restart'
  | 'random';

/**
 * Builds the call of each step for the store's current content. A step that removes entries assumes
 * that the script has written enough of them.
 */
export const STEPS: Readonly<Record<Step, (model: Model, random: Random) => Call>> = {
  term: (model) => storeMetadata(nextTerm(model)),
  vote: (model) => {
    const { metadata } = model;
    const isOpen = metadata.term > 0 && metadata.votedFor === undefined;
    return storeMetadata(isOpen ? { ...metadata, votedFor: 'a' as NodeId } : nextTerm(model, 'a'));
  },
  writeVote: (model) => write({ metadata: nextTerm(model, 'b') }),
  append: (model, random) => storeEntries(added(model, random, 3)),
  writeEntry: (model, random) => write({ entries: added(model, random, 1) }),
  emptyEntry: (model, random) => write({ entries: added(model, random, 1, 0) }),
  membership: (model, random) =>
    write({ entries: [{ ...added(model, random, 1)[0]!, type: 'membership' }] }),
  largeEntry: (model, random) => write({ entries: added(model, random, 1, LARGE_BYTES) }),
  manyEntries: (model, random) => storeEntries(added(model, random, 40, 20)),
  voteAndEntries: (model, random) =>
    write({ metadata: nextTerm(model, 'c'), entries: added(model, random, 2) }),
  truncate: (model) => write({ truncateFrom: last(model) }),
  deleteSuffix: (model) =>
    deleteRange(last(model, -2), last(model), { truncateFrom: last(model, -2) }),
  truncateAll: (model) => write({ truncateFrom: first(model) }),
  replace: (model, random) => write(replacement(model, random, 2)),
  shorten: (model, random) => write(replacement(model, random, 1)),
  compact: (model) => write({ compactThrough: covered(model) }),
  deletePrefix: (model) =>
    deleteRange(first(model), first(model), { compactThrough: first(model) }),
  everything: (model, random) =>
    write({
      metadata: nextTerm(model, 'd'),
      ...replacement(model, random, 3),
      compactThrough: covered(model),
    }),
  snapshot: (model, random) => snapshot(model, nearEnd(model), random.noise(700)),
  emptySnapshot: (model) => snapshot(model, last(model), new Uint8Array(0)),
  largeSnapshot: (model, random) => snapshot(model, nearEnd(model), random.noise(2 * LARGE_BYTES)),
  receivedSnapshot: (model, random) => snapshot(model, last(model, 5), random.noise(700)),
  reopen: () => REOPEN,
  restart: () => REOPEN,
  random: (model, random) => callOf(randomOperation(random, model, 1500)),
};

/** Makes further calls after a crash, and returns the content that the store must have then. */
export async function continueAfterCrash(
  store: LogStore,
  content: Model,
  steps: readonly Step[],
): Promise<Model> {
  let model = content;
  for (const step of steps) {
    const call = STEPS[step](model, new Random(1));
    await call.run(store);
    model = applied(model, call.operation as Operation);
  }
  return model;
}
