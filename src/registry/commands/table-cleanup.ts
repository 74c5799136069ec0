/**
 * Removes entries, edges and tables, and notifies the peers of the edges. All of it is part of one
 * revision.
 */
import { encodeNotice } from '../schema/codec/notice.ts';
import type { EndingSessions } from './ending-sessions.ts';
import { liveWithPrefix } from './live-keys.ts';
import type { Steps } from '../steps.ts';
import { type KeyEntry, storeValue } from '../store/key-version.ts';
import {
  nameIn,
  noticeKey,
  tableEntryKey,
  tableEntryPrefix,
  tableInKey,
} from '../schema/reserved-keys.ts';
import { bindsEntry, type Edge, edgeRecords, readEdge } from './table-edges.ts';
import type { DisconnectReason, SessionEnd } from '../schema/table-types.ts';
import type { KeyEvent } from '../schema/types.ts';

/** Erases a table entry, then removes its edges in order of creation, and notifies their peers. */
export function* eraseEntry(
  endings: EndingSessions,
  entry: KeyEntry,
  reason: DisconnectReason,
): Steps<void> {
  const { state, node } = endings;
  const { store } = state;
  const table = nameIn(entry.key);
  const key = entry.key.slice(tableEntryPrefix(table).length);
  const cause = causeOf(reason);
  store.remove(entry, cause, node);
  for (const record of yield* edgeRecords(store, table, key)) {
    const edge = readEdge(record);
    store.remove(record, cause, node);
    notifyPeer(endings, edge, reason);
    yield;
  }
}

function causeOf(reason: DisconnectReason): KeyEvent['cause'] {
  const asked =
    reason.type === 'erased' || (reason.type === 'tableDown' && reason.why === 'dropped');
  return asked ? 'request' : 'sessionEnded';
}

/**
 * Removes the edge in `entry` after its peer session has ended. If the edge binds its table entry,
 * returns the steps that erase both instead.
 */
export function peerEnded(
  endings: EndingSessions,
  entry: KeyEntry,
  why: SessionEnd,
): Steps<void> | undefined {
  const { state, node } = endings;
  const edge = readEdge(entry);
  const erased = bindsEntry(edge)
    ? state.store.find(tableEntryKey(edge.table, edge.key))
    : undefined;
  if (erased?.live !== undefined) {
    return eraseEntry(endings, erased, { type: 'exit', peer: edge.peer, why });
  }
  state.store.remove(entry, 'sessionEnded', node);
  return undefined;
}

/** Removes a table with its entries. `entry` is the table's own record, which is removed last. */
export function* removeTable(
  endings: EndingSessions,
  entry: KeyEntry,
  why: 'dropped' | SessionEnd,
): Steps<void> {
  const { store } = endings.state;
  const reason: DisconnectReason = { type: 'tableDown', why };
  const entries = yield* liveWithPrefix(store, tableEntryPrefix(tableInKey(entry.key)));
  for (const one of entries) yield* eraseEntry(endings, one, reason);
  store.remove(entry, causeOf(reason), endings.node);
}

/**
 * Notifies the peer of a removed edge, once: by a notice, or by ending a session that does not trap
 * exits. A peer that has ended, or ends in this revision, gets none.
 */
export function notifyPeer(endings: EndingSessions, edge: Edge, reason: DisconnectReason): void {
  if (edge.edge === 'backward_link') return;
  const { state, node } = endings;
  const { table, key, connection, peer } = edge;
  const session = state.store.sessions.get(peer);
  if (session === undefined || endings.has(peer)) return;
  const type = edge.edge === 'monitor' ? 'down' : 'exit';
  if (type === 'exit' && !session.trapExits) {
    endings.add(session, 'exit');
    return;
  }
  const notice = { type, table, key, edge: edge.edge, peer, connection, reason } as const;
  state.store.put({
    key: noticeKey(peer, connection),
    stored: storeValue(encodeNotice(notice)),
    session: peer,
    expiresAt: undefined,
    node,
  });
}
