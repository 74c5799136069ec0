/**
 * Seeds: the initial state of a new cluster that is created from another cluster's snapshot.
 *
 * A seed keeps the leases of etcd's clients with their keys: these clients know no cluster ids, and
 * keep renewing. No client could keep any other session alive, so those end as if they had expired,
 * with all that they owned.
 *
 * A seed also has a higher revision than its snapshot. The old cluster may have continued after the
 * snapshot, and issued revisions and fencing tokens that the snapshot does not contain. If the new
 * cluster issued them again, a resource could accept an old lock holder as the new one, and a watch
 * could resume in a history that it never saw.
 */
import { finish, prefixEnd, supports } from '../../base/index.ts';
import { liveWithin } from '../commands/live-keys.ts';
import { expireSessions } from '../commands/sessions.ts';
import { recordLevel } from '../level-upgrade.ts';
import { isReserved } from '../schema/reserved-keys.ts';
import { importedState, type Imported } from './imported-state.ts';
import { SnapshotReader } from './snapshot-reader.ts';
import { PAUSE, SnapshotView, writeSnapshot } from './snapshot-writer.ts';
import { REGISTRY } from '../machine-digests.ts';
import { RegistryState } from '../state.ts';
import { Session } from '../store/session-table.ts';
import { ITEMS_PER_STEP, type Steps } from '../steps.ts';
import type {
  ImportedState,
  ReadSnapshot,
  RegistrySeed,
  SnapshotSummary,
} from '../schema/snapshot-types.ts';
import { NO_SESSION, type ByteString, type Revision } from '../schema/basics.ts';

/** Reads a snapshot, to describe its contents or to make a seed of it. */
export class SnapshotImage implements ReadSnapshot {
  readonly #reader = new SnapshotReader();
  #state: RegistryState | undefined = undefined;

  /**
   * Makes a finished image of the data of another system. `index` is the argument for `seed`.
   *
   * @throws RangeError for data that the registry cannot hold
   */
  static imported(data: ImportedState): Omit<Imported, 'state'> & { image: ReadSnapshot } {
    const image = new SnapshotImage();
    const { state, ...rest } = importedState(data);
    image.#state = state;
    return { image, ...rest };
  }

  /**
   * Reads the next bytes, which may be split anywhere.
   * @throws MalformedBytesError with the location of the damage
   */
  push(chunk: Uint8Array): void {
    this.#reader.push(chunk);
  }

  /**
   * Ends the reading after the last chunk, and returns the snapshot's summary.
   * @throws MalformedBytesError with the location of the damage
   */
  finish(): SnapshotSummary {
    this.#state = this.#reader.finish();
    return summaryOf(this.#state);
  }

  /** The cluster level of a finished image. */
  get level(): number {
    return this.#state!.level;
  }

  /** Yields the clients' keys with a prefix from a finished image, with their remaining TTLs. */
  *keys(prefix: ByteString): Generator<{ key: ByteString; value: Uint8Array; ttlMs?: number }> {
    const { store } = this.#state!;
    const range = { start: prefix, end: prefix === '' ? undefined : prefixEnd(prefix) };
    for (const { key, latest } of finish(liveWithin(store, range))) {
      if (isReserved(key) || store.isDue(latest)) continue;
      const { value, expiresAt } = latest;
      yield { key, value, ...(expiresAt !== undefined && { ttlMs: expiresAt - store.time }) };
    }
  }

  /** Makes the seed; see `ReadSnapshot.seed`. This consumes the image, so call it only once. */
  seed(index: number, raiseBy: number): RegistrySeed {
    const state = this.#state;
    if (state === undefined) throw new Error('a seed is made once, of a finished image');
    this.#state = undefined;
    const raised = finish(seedOf(state, index, raiseBy));
    return {
      summary: summaryOf(raised),
      chunks: () => writeSnapshot(new SnapshotView(raised)),
    };
  }
}

/**
 * Yields the chunks of a seed (a new cluster's initial state) for `StateMachine.beginAt`, from a
 * state, which it consumes. It yields an empty chunk after each step of building the seed.
 */
export function* beginningAt(index: number, state: RegistryState): Generator<Uint8Array> {
  const steps = seedOf(state, index, Math.max(0, index - state.store.revision));
  let step = steps.next();
  for (; step.done !== true; step = steps.next()) yield PAUSE;
  yield* writeSnapshot(new SnapshotView(step.value));
}

/** Builds a new cluster's initial state from the snapshot's `state`, which it consumes. */
function* seedOf(state: RegistryState, index: number, raiseBy: number): Steps<RegistryState> {
  const { store } = state;
  const sessions = [...store.sessions.values()].flatMap(({ id, lease }) => (lease ? [] : id));
  // Expired keys and due timers are not processed here. The new cluster does that, since firing a
  // timer needs the machine's code.
  store.index = index;
  state.machines.digests.replaceUnchecked([]);
  state.machines.digests.reset(REGISTRY);
  const context = { state, session: NO_SESSION, node: '', index };
  const progress = expireSessions(context, { type: 'expireSessions', sessions });
  if (progress.type === 'unfinished') yield* progress.steps;
  const revision = store.revision + raiseBy;
  if (!Number.isSafeInteger(revision)) {
    const text = `revision ${store.revision} raised by ${raiseBy} is above 2^53 - 1`;
    throw new RangeError(`${text}: raise the revision of the restored cluster by less`);
  }
  const raised = raisedState(state, revision as Revision);
  const spent = store.sessions.tickets.captureSpent();
  raised.store.sessions.tickets.restoreSpent((position) => spent[position]!);
  let loaded = 0;
  for (const kept of store.sessions.values()) {
    const { id, ttlMs, label, metadata, openedAt, trapExits, lease, opener } = kept;
    const copy = new Session({
      id,
      ttlMs,
      label,
      metadata,
      openedAt,
      trapExits,
      lease,
      owner: opener,
    });
    copy.owner = kept.owner;
    raised.store.sessions.add(copy);
    if (++loaded % ITEMS_PER_STEP === 0) yield;
  }
  for (const { latest } of yield* liveWithin(store, { start: '', end: undefined })) {
    raised.store.load(latest);
    if (++loaded % ITEMS_PER_STEP === 0) yield;
  }
  if (supports(raised.level, 'storedLevel')) recordLevel(raised);
  return raised;
}

/**
 * Creates the empty state of a seed whose final revision will be `revision`. From level 2 on it
 * starts one revision lower, because every seed ends with a revision that writes the level's
 * record.
 */
function raisedState(
  { limits, configuredLimits, level, dates, store, machines, rights }: RegistryState,
  revision: Revision,
): RegistryState {
  const before = supports(level, 'storedLevel') ? ((revision - 1) as Revision) : revision;
  const raised = new RegistryState(limits, before, store.time, level, machines);
  raised.configuredLimits = configuredLimits;
  raised.dates = dates;
  raised.store.locks.movedAt = store.locks.movedAt;
  raised.rights = raised.rights.with(rights.records);
  return raised;
}

function summaryOf({ store, compaction }: RegistryState): SnapshotSummary {
  let keys = 0;
  store.scan('', (entry) => {
    const { key, live } = entry;
    if (live !== undefined && !store.isDue(live) && !isReserved(key)) keys++;
    return true;
  });
  return {
    revision: store.revision,
    compactRevision: compaction.compactRevision,
    time: store.time,
    keys,
    sessions: store.sessions.size,
  };
}
