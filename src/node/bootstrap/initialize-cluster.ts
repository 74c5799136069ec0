/** Stores a cluster's initial state on a node that bootstraps it or adopts its bootstrap record. */
import { contentOf, type RecoveredLog } from '../../log-store/index.ts';
import { FIRST_MACHINE_VERSION, NO_TERM } from '../../raft/index.ts';
import type { LogIndex, SnapshotMeta, Term } from '../../raft/index.ts';
import type { Environment, NodeOptions } from '../runtime/contract.ts';
import { nextIteration } from '../runtime/runtime.ts';
import type { Seed } from './seed.ts';

/** While it builds the initial state, the node yields to the event loop after this long. */
const MS_PER_ITERATION = 5;

/**
 * The first term of a cluster is its first log index divided by this. That index grows with the
 * date, so first terms grow far faster than elections raise the term of an earlier cluster.
 */
const INDEXES_PER_TERM = 1_000;

/**
 * Stores the first term of a cluster that begins beyond index 0. Terms also serve as fencing
 * tokens, so it must be above the terms of earlier clusters.
 */
export async function withFirstTerm(
  store: NodeOptions['store'],
  recovered: RecoveredLog,
): Promise<RecoveredLog> {
  const { snapshot, metadata } = recovered;
  if (snapshot?.term !== NO_TERM || metadata.term !== NO_TERM) return recovered;
  const term = Math.floor(snapshot.index / INDEXES_PER_TERM) as Term;
  if (term === NO_TERM) return recovered;
  const first = { term, votedFor: undefined };
  await store.storeMetadata(first);
  return { ...recovered, metadata: first };
}

/**
 * Saves the bootstrap record as the first snapshot, with the seed's state, or an empty one.
 * Returns what the store holds afterwards.
 */
export async function initializeCluster(
  { store, stateMachine, environment }: Pick<NodeOptions, 'store' | 'stateMachine' | 'environment'>,
  recovered: RecoveredLog,
  seed: Seed | undefined,
  record: SnapshotMeta,
): Promise<RecoveredLog> {
  const { index } = record;
  if (seed === undefined && index === 0) {
    await store.saveSnapshot(record, noChunks());
    return { ...recovered, snapshot: record };
  }
  const context = { index, version: FIRST_MACHINE_VERSION };
  const first = seed ? contentOf((await store.openSnapshot())!) : stateMachine.snapshot(context);
  const chunks = pacedChunks(first, environment);
  const isRaised = index > (seed?.index ?? 0);
  const state = isRaised ? await stateMachine.beginAt?.(index, chunks) : undefined;
  await store.saveSnapshot(record, state === undefined ? chunks : pacedChunks(state, environment));
  // The log continues after the snapshot's index, whatever the seed's index was.
  if (isRaised) await store.write({ compactThrough: index });
  const firstIndex = (index + 1) as LogIndex;
  return { ...recovered, snapshot: record, firstIndex, lastIndex: index };
}

async function* noChunks(): AsyncGenerator<Uint8Array> {
  // A snapshot at index 0 has only metadata.
}

/** Yields to the event loop while the chunks are produced, and drops empty ones. */
export async function* pacedChunks(
  chunks: AsyncIterable<Uint8Array>,
  environment: Environment,
): AsyncGenerator<Uint8Array> {
  let since = environment.now();
  for await (const chunk of chunks) {
    if (chunk.length > 0) yield chunk;
    if (environment.now() - since < MS_PER_ITERATION) continue;
    await nextIteration(environment);
    since = environment.now();
  }
}
