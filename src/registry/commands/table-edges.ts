/** The records of a table's edges. */
import { edgeNumber, edgeOf } from '../schema/codec/table.ts';
import { liveWithPrefix } from './live-keys.ts';
import type { KeyEntry } from '../store/key-version.ts';
import type { MvccStore } from '../store/mvcc-store.ts';
import type { Steps } from '../steps.ts';
import { edgeKey, entryEdgePrefix, entryOfEdge } from '../schema/reserved-keys.ts';
import type { ConnectionId, EdgeType } from '../schema/table-types.ts';
import type { ByteString, SessionId } from '../schema/basics.ts';

export interface Edge {
  readonly table: ByteString;
  readonly key: ByteString;
  readonly connection: ConnectionId;
  readonly edge: EdgeType;
  readonly peer: SessionId;
}

/** An edge, together with the store entry that records it. */
export interface RecordedEdge extends Edge {
  readonly entry: KeyEntry;
}

/** Whether the edge's table entry is erased when the peer session ends. */
export function bindsEntry({ edge }: Edge): boolean {
  return edge === 'link' || edge === 'backward_link';
}

/** Writes an edge's record as part of the pending revision. */
export function putEdge(store: MvccStore, edge: Edge, node: ByteString): void {
  const key = edgeKey(edge.table, edge.key, edge.connection);
  const stored = String.fromCharCode(edgeNumber(edge.edge));
  store.put({ key, stored, session: edge.peer, expiresAt: undefined, node });
}

/** Reads the edge in the live record `entry`. */
export function readEdge(entry: KeyEntry): RecordedEdge {
  const { session: peer, value } = entry.latest;
  const { table, key, connection } = entryOfEdge(entry.key);
  // The fields are listed because an object spread would take several times as long.
  return { table, key, connection, edge: edgeOf(value[0]!), peer, entry };
}

export function findEdge(
  store: MvccStore,
  table: ByteString,
  key: ByteString,
  connection: ConnectionId,
): RecordedEdge | undefined {
  const entry = store.find(edgeKey(table, key, connection));
  return entry?.live === undefined ? undefined : readEdge(entry);
}

/** The records of an entry's edges, in the order in which they were made. */
export function edgeRecords(
  store: MvccStore,
  table: ByteString,
  key: ByteString,
): Steps<KeyEntry[]> {
  return liveWithPrefix(store, entryEdgePrefix(table, key));
}
