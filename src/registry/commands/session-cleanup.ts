/** Removes what a session owns when it ends. */
import { unreachable } from '../../base/index.ts';
import { ITEMS_PER_STEP, sortByKey, type Steps } from '../steps.ts';
import type { Ending, EndingSessions } from './ending-sessions.ts';
import type { KeyEntry } from '../store/key-version.ts';
import { readStoredTerms } from '../store/lock-queue-entry.ts';
import { openerLeft } from './maps.ts';
import { reservedKind } from '../schema/reserved-keys.ts';
import { peerEnded, removeTable } from './table-cleanup.ts';
import { NO_SESSION } from '../schema/basics.ts';

/**
 * Ends the queued sessions in order, as part of the pending revision, and removes the records of
 * each in key order. Sessions that end as a consequence are appended to the queue, so chains of any
 * length need no recursion.
 */
export function* endSessions(endings: EndingSessions): Steps<void> {
  for (let ending = endings.next(); ending !== undefined; ending = endings.next()) {
    yield* endSession(endings, ending);
  }
  yield* remember(endings);
}

/** Remembers the ended sessions for queries about earlier revisions. */
function* remember({ all, state }: EndingSessions): Steps<void> {
  const { store, ended, compaction } = state;
  const revision = store.isChanging ? store.nextRevision : store.revision;
  for (const [i, { session, why }] of all.entries()) {
    ended.add(session, why, revision, store.time);
    if ((i + 1) % ITEMS_PER_STEP !== 0) continue;
    ended.trim(compaction.compactRevision);
    yield;
  }
  ended.trim(compaction.compactRevision);
}

function* endSession(endings: EndingSessions, ending: Ending): Steps<void> {
  const { session } = ending;
  for (const entry of yield* sortByKey(session.keys)) {
    // Skip a key that was already removed together with an earlier key of the session.
    if (entry.live?.session !== session.id) continue;
    const more = endOwned(endings, ending, entry);
    if (more !== undefined) yield* more;
    yield;
  }
  endings.state.store.sessions.delete(session.id);
}

/** Removes a key, or returns the steps that remove it together with its dependent records. */
function endOwned(
  endings: EndingSessions,
  ending: Ending,
  entry: KeyEntry,
): Steps<void> | undefined {
  const kind = reservedKind(entry.key);
  switch (kind) {
    case 'table':
      return removeTable(endings, entry, ending.why);
    case 'edge':
      return peerEnded(endings, entry, ending.why);
    case 'opener':
      removeOwned(endings, entry);
      return openerLeft(endings.state, entry.key, 'sessionEnded', endings.node);
    case 'notice':
    case 'tableEntry':
    case 'map':
    case 'mapEntry':
    case 'mapMark':
    case 'treeLock':
    case 'place':
    case 'events':
    case 'eventOrder':
    case 'timer':
    case 'deadLetter':
    case 'level':
    case 'machines':
    case 'dropped':
    case 'skipped':
    case 'rights':
    case undefined:
      removeOwned(endings, entry);
      return undefined;
    default:
      return unreachable(kind);
  }
}

/**
 * Removes a key of an ended session. A lock queue entry with a lock-delay stays instead: it keeps
 * its token, loses its session, and expires after the delay.
 */
function removeOwned({ state: { store }, node, delayed }: EndingSessions, entry: KeyEntry): void {
  if (!delayed.has(entry)) {
    store.remove(entry, 'sessionEnded', node);
    return;
  }
  const { key, latest } = entry;
  const expiresAt = store.time + readStoredTerms(latest.stored).terms.delayMs;
  // Stored again, because two versions must not share memory in a slab.
  const stored = store.values.store(latest.value);
  store.put({ key, stored, session: NO_SESSION, expiresAt, node });
}
