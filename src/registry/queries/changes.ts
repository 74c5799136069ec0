/** The `changes` query: lists the changes that are still in history, newest first. */
import { checkBounds, MAX_PAGE_BYTES } from './key-limits.ts';
import { checkKeyRange } from './ranges.ts';
import { findSessions } from './past-sessions.ts';
import { LockHistory } from './lock-history.ts';
import { MAX_QUERY_SCANNED, ScanBudget } from './scan.ts';
import { changeAt, changeCount, type Changes } from '../store/history.ts';
import {
  FIRST_CLIENT_KEY,
  isReserved,
  reservedKind,
  type ReservedKind,
} from '../schema/reserved-keys.ts';
import { queueOfEvents } from '../schema/job-types.ts';
import type { RegistryState } from '../state.ts';
import { type KeyVersion, sessionOf } from '../store/key-version.ts';
import type { PastChange, PastQuery, PastRevision, PastSession } from '../schema/past-types.ts';
import type { QueryResponse } from '../schema/query-types.ts';
import type { KeyRange } from '../schema/types.ts';
import { NO_SESSION, type ByteString, type Revision, type SessionId } from '../schema/basics.ts';

/** The kinds of reserved records that a listing of all changes includes. */
const SHOWN: ReadonlySet<ReservedKind> = new Set([
  'mapEntry',
  'tableEntry',
  'events',
  'timer',
  'dropped',
  'skipped',
]);
/** The bytes that a change or a revision counts for in a page, in addition to its key and value. */
const CHANGE_BYTES = 64;

/**
 * Returns one page of changes. `isShown` selects the sessions whose labels and clients the response
 * may describe.
 */
export function listChanges(
  state: RegistryState,
  now: number,
  query: Extract<PastQuery, { type: 'changes' }>,
  isShown: (session: SessionId) => boolean,
): QueryResponse {
  const rejection = checkKeyRange(query) ?? checkBounds(state, query);
  if (rejection !== undefined) return rejection;
  const { store, compaction, ended } = state;
  const last = query.before === 0 ? store.revision : Math.min(query.before - 1, store.revision);
  const first = Math.max(query.after, compaction.compactRevision) + 1;
  const reader = new ChangeReader(state, query);
  const limit = query.limit === 0 ? Infinity : query.limit;
  let revision = last;
  while (revision >= first && reader.revisions.length < limit && reader.read(revision)) revision--;
  return {
    type: 'changes',
    revision: store.revision,
    knownAfter: ended.knownAfter,
    clock: state.clock.steps(now),
    revisions: reader.revisions,
    sessions: reader.sessions(isShown),
    next: (revision >= first ? revision + 1 : 0) as Revision,
  };
}

/** Reads one revision after the other, from a newer to an older one. */
class ChangeReader {
  readonly revisions: PastRevision[] = [];
  readonly #state: RegistryState;
  readonly #range: KeyRange;
  /**
   * Whether the range covers all client keys. Then the reserved records in `SHOWN` are listed too.
   */
  readonly #isWhole: boolean;
  readonly #budget = new ScanBudget(MAX_QUERY_SCANNED, false);
  readonly #lockBudget = new ScanBudget(MAX_QUERY_SCANNED, false);
  readonly #locks: LockHistory;
  readonly #named = new Set<SessionId>();
  #bytesLeft = MAX_PAGE_BYTES;
  /** Whether a revision was read for this page. */
  #hasBegun = false;

  constructor(state: RegistryState, range: KeyRange) {
    this.#state = state;
    this.#range = range;
    this.#isWhole = range.start <= FIRST_CLIENT_KEY && range.end === undefined;
    this.#locks = new LockHistory(state, this.#lockBudget);
  }

  /** Adds a revision if it has matching changes. Returns false if it does not fit in the page. */
  read(revision: number): boolean {
    if (this.#budget.spent || this.#lockBudget.spent || this.#bytesLeft <= 0) return false;
    const { history } = this.#state.store;
    const all = history.at(revision)!;
    const { changes, left } = this.#changesOf(all, revision);
    // Only a page's first revision may be truncated. A later revision that does not fit moves to
    // the next page.
    const isFirst = !this.#hasBegun;
    this.#hasBegun = true;
    if (left > 0 && !isFirst) return false;
    const [first] = changes;
    if (first === undefined) return true;
    const sizes = changes.map(sizeOfChange);
    const size = sizes.reduce((sum, one) => sum + one, CHANGE_BYTES);
    if (size > this.#bytesLeft && this.revisions.length > 0) return false;
    let count = 0;
    for (; count < changes.length && (count === 0 || this.#bytesLeft > 0); count++) {
      this.#bytesLeft -= sizes[count]!;
    }
    const shown = changes.slice(0, count);
    const { modRevision, time, node, actor } = changeAt(all, 0);
    const session = sessionOf(actor);
    this.#named.add(session);
    for (const change of shown) this.#named.add(change.session);
    const omitted = changes.length - count + left;
    this.revisions.push({ revision: modRevision, time, session, node, changes: shown, omitted });
    return true;
  }

  /** Returns the sessions that the listed revisions mention, as far as this replica knows them. */
  sessions(isShown: (session: SessionId) => boolean): PastSession[] {
    return findSessions(this.#state, new Set([...this.#named].filter(isShown)));
  }

  /**
   * Returns the matching changes of a revision. `left` counts the changed lock queue entries that
   * were skipped because the page or the budget ran out.
   */
  #changesOf(all: Changes, revision: number): { changes: PastChange[]; left: number } {
    const { locks } = this.#state.store;
    const changes: PastChange[] = [];
    const queueEntries: KeyVersion[] = [];
    this.#budget.spend(changeCount(all));
    for (let i = 0; i < changeCount(all); i++) {
      const version = changeAt(all, i);
      if (locks.isQueueEntry(version)) queueEntries.push(version);
      else if (this.#wants(version.key)) changes.push(changeOf(version));
    }
    if (queueEntries.length === 0) return { changes, left: 0 };
    const changesLeft = Math.ceil(this.#bytesLeft / CHANGE_BYTES) - changes.length;
    const ofLocks = this.#locks.changes(queueEntries, revision, changesLeft, (name) =>
      this.#isWithin(name),
    );
    return { changes: [...changes, ...ofLocks.changes], left: ofLocks.left };
  }

  #wants(key: ByteString): boolean {
    if (!isReserved(key)) return this.#isWithin(key);
    // The events of a queue only wake its workers, and most changes of jobs have none.
    const kind = queueOfEvents(key) === undefined ? reservedKind(key) : undefined;
    return this.#isWhole && kind !== undefined && SHOWN.has(kind);
  }

  #isWithin(key: ByteString): boolean {
    const { start, end } = this.#range;
    return key >= start && (end === undefined || key < end);
  }
}

function changeOf(version: KeyVersion): PastChange {
  const { key, cause, deleted, previous } = version;
  const fixed = { cause, key, token: 0, reason: '' };
  return deleted
    ? { ...fixed, type: 'delete', session: previous?.session ?? NO_SESSION, record: undefined }
    : { ...fixed, type: 'put', session: version.session, record: version };
}

function sizeOfChange({ key, reason, record }: PastChange): number {
  const value = (record as KeyVersion | undefined)?.valueLength ?? 0;
  return CHANGE_BYTES + key.length + reason.length + value;
}
