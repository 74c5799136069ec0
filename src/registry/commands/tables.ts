import { limitFields, unreachable } from '../../base/index.ts';
import type { Act, CommandOf } from '../execution-context.ts';
import { Endings } from './ending-sessions.ts';
import { EMPTY_VALUE, type KeyEntry, storeValue } from '../store/key-version.ts';
import { checkEntryKey, checkName, checkValue, refuse, show } from '../limit-checks.ts';
import { noticeKey, tableEntryKey, tableKey } from '../schema/reserved-keys.ts';
import { endSessions } from './session-cleanup.ts';
import { after, type Progress, type Steps } from '../steps.ts';
import { bindsEntry, type Edge, edgeRecords, findEdge, putEdge, readEdge } from './table-edges.ts';
import { eraseEntry, takeDownTable, notifyPeer } from './table-cleanup.ts';
import type { ConnectionId, EdgeRequest, TableCommand } from '../schema/table-types.ts';
import type { RegistryRefusal, RegistryResult } from '../schema/types.ts';
import { NO_SESSION, type ByteString, type SessionId } from '../schema/basics.ts';

export function changeTable(act: Act, command: TableCommand): Progress {
  switch (command.type) {
    case 'openTable':
      return openTable(act, command);
    case 'dropTable':
      return dropTable(act, command);
    case 'tableStore':
      return store(act, command);
    case 'tableErase':
      return erase(act, command);
    case 'tableConnect':
      return connect(act, command);
    case 'tableDisconnect':
      return disconnect(act, command);
    case 'tableDisconnectAll':
      return disconnectAll(act, command);
    case 'acknowledgeNotices':
      return acknowledge(act, command);
    default:
      return unreachable(command);
  }
}

function openTable(act: Act, { table, linked }: CommandOf<'openTable'>): RegistryResult {
  const { state, session, node } = act;
  const refusal = checkName('table', table);
  if (refusal !== undefined) return refusal;
  if (linked && session === 0) {
    return refuse('invalid-argument', 'a linked table needs a session to act for');
  }
  const key = tableKey(table);
  const existed = state.store.find(key)?.live !== undefined;
  if (!existed) {
    const owner = linked ? session : NO_SESSION;
    state.store.put({ key, stored: EMPTY_VALUE, session: owner, expiresAt: undefined, node });
  }
  return { type: 'table', revision: state.commit(), existed };
}

function dropTable(act: Act, { table }: CommandOf<'dropTable'>): Progress {
  const refusal = checkTable(act, table);
  if (refusal !== undefined) return refusal;
  const endings = new Endings(act);
  const definition = act.state.store.find(tableKey(table))!;
  return done(act, endings, takeDownTable(endings, definition, 'dropped'));
}

function store(act: Act, command: CommandOf<'tableStore'>): Progress {
  const { state, node } = act;
  const { table, key, value } = command;
  const refusal =
    checkPlace(act, command) ??
    checkValue(value, state.limits) ??
    (command.connect === undefined ? undefined : checkPeer(act, command.connect));
  if (refusal !== undefined) return refusal;
  const entryKey = tableEntryKey(table, key);
  const there = state.store.find(entryKey)?.live;
  if (there !== undefined) {
    const { revision } = state.store;
    return { type: 'stored', revision, stored: false, record: there, connection: undefined };
  }
  const edge = command.connect && edgeFor(act, command, command.connect);
  const full =
    checkTableRoom(act, table, edge === undefined ? 1 : 2) ?? checkSessionRoom(act, edge);
  if (full !== undefined) return full;
  const stored = storeValue(value);
  const draft = { key: entryKey, stored, session: NO_SESSION, expiresAt: undefined, node };
  const record = state.store.put(draft);
  return withEdge(act, edge, () => {
    const revision = state.commit();
    return { type: 'stored', revision, stored: true, record, connection: edge?.connection };
  });
}

function erase(act: Act, command: CommandOf<'tableErase'>): Progress {
  const refusal = checkPlace(act, command);
  if (refusal !== undefined) return refusal;
  const endings = new Endings(act);
  const entry = entryOf(act, command);
  const reason = { type: 'erased', by: act.session } as const;
  return done(act, endings, entry && eraseEntry(endings, entry, reason));
}

function connect(act: Act, command: CommandOf<'tableConnect'>): Progress {
  const refusal = checkPlace(act, command) ?? checkPeer(act, command);
  if (refusal !== undefined) return refusal;
  const edge = edgeFor(act, command, command);
  const full = checkTableRoom(act, command.table, 1) ?? checkSessionRoom(act, edge);
  if (full !== undefined) return full;
  return withEdge(act, edge, () => {
    return { type: 'connections', revision: act.state.commit(), connections: [edge.connection] };
  });
}

/**
 * Makes an edge, if there is one to make, before the result. If its entry or its peer is gone
 * already, the edge has the effect of that at once.
 */
function withEdge(act: Act, edge: Edge | undefined, result: () => RegistryResult): Progress {
  const { store: keys } = act.state;
  const entry = edge && entryOf(act, edge);
  if (edge === undefined) return result();
  if (entry !== undefined && keys.sessions.get(edge.peer) !== undefined) {
    putEdge(keys, edge, act.node);
    return result();
  }
  const endings = new Endings(act);
  if (entry === undefined) notifyPeer(endings, edge, { type: 'noentry' });
  const reason = { type: 'exit', peer: edge.peer, why: 'unknown' } as const;
  const erasing = entry && bindsEntry(edge) ? eraseEntry(endings, entry, reason) : undefined;
  return after(endAfter(endings, erasing), result);
}

/** Idempotent. Also deletes an unacknowledged notice of the edge. */
function disconnect(act: Act, command: CommandOf<'tableDisconnect'>): RegistryResult {
  const { state, node } = act;
  const refusal = checkPlace(act, command);
  if (refusal !== undefined) return refusal;
  const { table, key, peer, connection } = command;
  const edge = findEdge(state.store, table, key, connection);
  const found = edge?.peer === peer ? edge : undefined;
  if (found !== undefined) state.store.remove(found.entry, 'request', node);
  removeNotice(act, peer, connection);
  const connections = found === undefined ? [] : [connection];
  return { type: 'connections', revision: state.commit(), connections };
}

function disconnectAll(act: Act, command: CommandOf<'tableDisconnectAll'>): Progress {
  const refusal = checkPlace(act, command);
  if (refusal !== undefined) return refusal;
  return after(removeEdges(act, command), (connections) => {
    return { type: 'connections', revision: act.state.commit(), connections };
  });
}

/** Removes the edges between an entry and a peer. */
function* removeEdges(
  { state: { store: keys }, node }: Act,
  { table, key, peer }: CommandOf<'tableDisconnectAll'>,
): Steps<ConnectionId[]> {
  const connections: ConnectionId[] = [];
  for (const record of yield* edgeRecords(keys, table, key)) {
    const edge = readEdge(record);
    if (edge.peer === peer) {
      keys.remove(record, 'request', node);
      connections.push(edge.connection);
    }
    yield;
  }
  return connections;
}

/** Skips notices that were acknowledged before or were removed with their session. */
function acknowledge(act: Act, command: CommandOf<'acknowledgeNotices'>): Progress {
  const { session, connections } = command;
  const { limits, store: keys } = act.state;
  // The session may have more than the limit, if that was lowered.
  const most = Math.max(limits.maxSessionEdges, keys.sessions.get(session)?.edges ?? 0);
  if (connections.length > most) {
    return refuse(
      'too-large',
      `${connections.length} notices to acknowledge: the limit is ${most} (maxSessionEdges)`,
      limitFields('maxSessionEdges', most),
    );
  }
  return after(removeNotices(act, command), () => {
    return { type: 'done', revision: act.state.commit() };
  });
}

function* removeNotices(
  act: Act,
  { session, connections }: CommandOf<'acknowledgeNotices'>,
): Steps<void> {
  for (const connection of connections) {
    removeNotice(act, session, connection);
    yield;
  }
}

function removeNotice({ state, node }: Act, session: SessionId, connection: ConnectionId): void {
  const notice = state.store.find(noticeKey(session, connection));
  if (notice?.live !== undefined) state.store.remove(notice, 'request', node);
}

/** After the removals, ends the sessions that they caused to end. */
function done(act: Act, endings: Endings, removals: Steps<void> | undefined): Progress {
  return after(endAfter(endings, removals), () => {
    return { type: 'done', revision: act.state.commit() };
  });
}

function* endAfter(endings: Endings, removals: Steps<void> | undefined): Steps<void> {
  if (removals !== undefined) yield* removals;
  yield* endSessions(endings);
}

interface Place {
  readonly table: ByteString;
  readonly key: ByteString;
}

/** The live entry, if there is one. */
function entryOf({ state }: Act, { table, key }: Place): KeyEntry | undefined {
  const entry = state.store.find(tableEntryKey(table, key));
  return entry?.live === undefined ? undefined : entry;
}

function edgeFor(act: Act, { table, key }: Place, { edge, peer }: EdgeRequest): Edge {
  return { table, key, edge, peer, connection: act.index as ConnectionId };
}

/** An existing entry may have a longer key than the limit, if that was lowered. */
function checkPlace(act: Act, place: Place): RegistryRefusal | undefined {
  const { table, key } = place;
  const refusal = checkTable(act, table);
  if (refusal !== undefined || entryOf(act, place) !== undefined) return refusal;
  return checkEntryKey(key, act.state.limits);
}

function checkTable(act: Act, table: ByteString): RegistryRefusal | undefined {
  const refusal = checkName('table', table);
  if (refusal !== undefined) return refusal;
  if (act.state.store.find(tableKey(table))?.live !== undefined) return undefined;
  return refuse('no-such-table', `there is no table ${show(table)}: open it first`);
}

/** The peer may have ended, but a session that cannot have been opened yet is a mistake. */
function checkPeer({ index }: Act, { peer }: EdgeRequest): RegistryRefusal | undefined {
  if (peer > 0 && peer < index) return undefined;
  return refuse(
    'invalid-argument',
    peer === 0
      ? 'an edge needs a session as its peer, not 0'
      : `session ${peer} cannot be the peer of an edge: it has not been opened yet`,
  );
}

/** Bounds the size of a table, because a table is removed in one revision. */
function checkTableRoom(act: Act, table: ByteString, more: number): RegistryRefusal | undefined {
  const { limits, store: keys } = act.state;
  const { maxTableRecords } = limits;
  if (keys.tables.of(table) + more <= maxTableRecords) return undefined;
  return refuse(
    'overloaded',
    `table ${show(table)} has ${keys.tables.of(table)} entries and edges: the limit is ` +
      `${maxTableRecords} (maxTableRecords)`,
    limitFields('maxTableRecords', maxTableRecords),
  );
}

/**
 * An edge leaves at most one notice behind, so a session with room for the edge has room for its
 * notice.
 */
function checkSessionRoom(act: Act, edge: Edge | undefined): RegistryRefusal | undefined {
  const session = edge && act.state.store.sessions.get(edge.peer);
  const { maxSessionEdges } = act.state.limits;
  if (session === undefined || session.edges < maxSessionEdges) return undefined;
  return refuse(
    'overloaded',
    `session ${session.id} has ${session.edges} edges and unacknowledged notices: the limit is ` +
      `${maxSessionEdges} (maxSessionEdges)`,
    limitFields('maxSessionEdges', maxSessionEdges),
  );
}
