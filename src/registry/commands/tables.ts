import { limitFields, unreachable } from '../../base/index.ts';
import type { ExecutionContext, CommandOf } from '../execution-context.ts';
import { EndingSessions } from './ending-sessions.ts';
import { EMPTY_VALUE, type KeyEntry, storeValue } from '../store/key-version.ts';
import { checkEntryKey, checkName, checkValue, registryError, show } from '../limit-checks.ts';
import { noticeKey, tableEntryKey, tableKey } from '../schema/reserved-keys.ts';
import { endSessions } from './session-cleanup.ts';
import { after, type Progress, type Steps } from '../steps.ts';
import { bindsEntry, type Edge, edgeRecords, findEdge, putEdge, readEdge } from './table-edges.ts';
import { eraseEntry, removeTable, notifyPeer } from './table-cleanup.ts';
import type { ConnectionId, EdgeRequest, TableCommand } from '../schema/table-types.ts';
import type { RegistryError, RegistryResult } from '../schema/types.ts';
import { NO_SESSION, type ByteString, type SessionId } from '../schema/basics.ts';

export function changeTable(context: ExecutionContext, command: TableCommand): Progress {
  switch (command.type) {
    case 'openTable':
      return openTable(context, command);
    case 'dropTable':
      return dropTable(context, command);
    case 'tableStore':
      return store(context, command);
    case 'tableErase':
      return erase(context, command);
    case 'tableConnect':
      return connect(context, command);
    case 'tableDisconnect':
      return disconnect(context, command);
    case 'tableDisconnectAll':
      return disconnectAll(context, command);
    case 'acknowledgeNotices':
      return acknowledge(context, command);
    default:
      return unreachable(command);
  }
}

function openTable(
  context: ExecutionContext,
  { table, linked }: CommandOf<'openTable'>,
): RegistryResult {
  const { state, session, node } = context;
  const rejection = checkName('table', table);
  if (rejection !== undefined) return rejection;
  if (linked && session === 0) {
    return registryError('invalid-argument', 'a linked table needs a session to act for');
  }
  const key = tableKey(table);
  const existed = state.store.find(key)?.live !== undefined;
  if (!existed) {
    const owner = linked ? session : NO_SESSION;
    state.store.put({ key, stored: EMPTY_VALUE, session: owner, expiresAt: undefined, node });
  }
  return { type: 'table', revision: state.commit(), existed };
}

function dropTable(context: ExecutionContext, { table }: CommandOf<'dropTable'>): Progress {
  const rejection = checkTable(context, table);
  if (rejection !== undefined) return rejection;
  const endings = new EndingSessions(context);
  const definition = context.state.store.find(tableKey(table))!;
  return done(context, endings, removeTable(endings, definition, 'dropped'));
}

function store(context: ExecutionContext, command: CommandOf<'tableStore'>): Progress {
  const { state, node } = context;
  const { table, key, value } = command;
  const rejection =
    checkEntryRef(context, command) ??
    checkValue(value, state.limits) ??
    (command.connect === undefined ? undefined : checkPeer(context, command.connect));
  if (rejection !== undefined) return rejection;
  const entryKey = tableEntryKey(table, key);
  const there = state.store.find(entryKey)?.live;
  if (there !== undefined) {
    const { revision } = state.store;
    return { type: 'stored', revision, stored: false, record: there, connection: undefined };
  }
  const edge = command.connect && edgeFor(context, command, command.connect);
  const full =
    checkTableCapacity(context, table, edge === undefined ? 1 : 2) ??
    checkSessionCapacity(context, edge);
  if (full !== undefined) return full;
  const stored = storeValue(value);
  const draft = { key: entryKey, stored, session: NO_SESSION, expiresAt: undefined, node };
  const record = state.store.put(draft);
  return withEdge(context, edge, () => {
    const revision = state.commit();
    return { type: 'stored', revision, stored: true, record, connection: edge?.connection };
  });
}

function erase(context: ExecutionContext, command: CommandOf<'tableErase'>): Progress {
  const rejection = checkEntryRef(context, command);
  if (rejection !== undefined) return rejection;
  const endings = new EndingSessions(context);
  const entry = entryOf(context, command);
  const reason = { type: 'erased', by: context.session } as const;
  return done(context, endings, entry && eraseEntry(endings, entry, reason));
}

function connect(context: ExecutionContext, command: CommandOf<'tableConnect'>): Progress {
  const rejection = checkEntryRef(context, command) ?? checkPeer(context, command);
  if (rejection !== undefined) return rejection;
  const edge = edgeFor(context, command, command);
  const full = checkTableCapacity(context, command.table, 1) ?? checkSessionCapacity(context, edge);
  if (full !== undefined) return full;
  return withEdge(context, edge, () => {
    return {
      type: 'connections',
      revision: context.state.commit(),
      connections: [edge.connection],
    };
  });
}

/**
 * Creates the edge, if any, and then computes the result. If the edge's table entry is already
 * gone, the peer session is notified instead. If the peer has already ended, an entry that the edge
 * would bind to it is erased.
 */
function withEdge(
  context: ExecutionContext,
  edge: Edge | undefined,
  result: () => RegistryResult,
): Progress {
  const { store: keys } = context.state;
  const entry = edge && entryOf(context, edge);
  if (edge === undefined) return result();
  if (entry !== undefined && keys.sessions.get(edge.peer) !== undefined) {
    putEdge(keys, edge, context.node);
    return result();
  }
  const endings = new EndingSessions(context);
  if (entry === undefined) notifyPeer(endings, edge, { type: 'noentry' });
  const reason = { type: 'exit', peer: edge.peer, why: 'unknown' } as const;
  const erasing = entry && bindsEntry(edge) ? eraseEntry(endings, entry, reason) : undefined;
  return after(endAfter(endings, erasing), result);
}

/** Removes an edge, and its unacknowledged notice if there is one. Idempotent. */
function disconnect(
  context: ExecutionContext,
  command: CommandOf<'tableDisconnect'>,
): RegistryResult {
  const { state, node } = context;
  const rejection = checkEntryRef(context, command);
  if (rejection !== undefined) return rejection;
  const { table, key, peer, connection } = command;
  const edge = findEdge(state.store, table, key, connection);
  const found = edge?.peer === peer ? edge : undefined;
  if (found !== undefined) state.store.remove(found.entry, 'request', node);
  removeNotice(context, peer, connection);
  const connections = found === undefined ? [] : [connection];
  return { type: 'connections', revision: state.commit(), connections };
}

function disconnectAll(
  context: ExecutionContext,
  command: CommandOf<'tableDisconnectAll'>,
): Progress {
  const rejection = checkEntryRef(context, command);
  if (rejection !== undefined) return rejection;
  return after(removeEdges(context, command), (connections) => {
    return { type: 'connections', revision: context.state.commit(), connections };
  });
}

/** Removes the edges between a table entry and a peer session, and returns their ids. */
function* removeEdges(
  { state: { store: keys }, node }: ExecutionContext,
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

/** Deletes the acknowledged notices. Notices that are already gone are ignored. */
function acknowledge(
  context: ExecutionContext,
  command: CommandOf<'acknowledgeNotices'>,
): Progress {
  const { session, connections } = command;
  const { limits, store: keys } = context.state;
  // If `maxSessionEdges` was lowered, the session may have more notices than the limit.
  const max = Math.max(limits.maxSessionEdges, keys.sessions.get(session)?.edges ?? 0);
  if (connections.length > max) {
    return registryError(
      'too-large',
      `${connections.length} notices to acknowledge: the limit is ${max} (maxSessionEdges)`,
      limitFields('maxSessionEdges', max),
    );
  }
  return after(removeNotices(context, command), () => {
    return { type: 'done', revision: context.state.commit() };
  });
}

function* removeNotices(
  context: ExecutionContext,
  { session, connections }: CommandOf<'acknowledgeNotices'>,
): Steps<void> {
  for (const connection of connections) {
    removeNotice(context, session, connection);
    yield;
  }
}

function removeNotice(
  { state, node }: ExecutionContext,
  session: SessionId,
  connection: ConnectionId,
): void {
  const notice = state.store.find(noticeKey(session, connection));
  if (notice?.live !== undefined) state.store.remove(notice, 'request', node);
}

/**
 * Runs the removals and commits. A peer of a removed edge that is due an exit notice, but does not
 * trap exits, is ended in the same revision.
 */
function done(
  context: ExecutionContext,
  endings: EndingSessions,
  removals: Steps<void> | undefined,
): Progress {
  return after(endAfter(endings, removals), () => {
    return { type: 'done', revision: context.state.commit() };
  });
}

function* endAfter(endings: EndingSessions, removals: Steps<void> | undefined): Steps<void> {
  if (removals !== undefined) yield* removals;
  yield* endSessions(endings);
}

interface EntryRef {
  readonly table: ByteString;
  readonly key: ByteString;
}

/** Returns a table entry's record in the store; undefined if the table has no such entry. */
function entryOf({ state }: ExecutionContext, { table, key }: EntryRef): KeyEntry | undefined {
  const entry = state.store.find(tableEntryKey(table, key));
  return entry?.live === undefined ? undefined : entry;
}

function edgeFor(
  context: ExecutionContext,
  { table, key }: EntryRef,
  { edge, peer }: EdgeRequest,
): Edge {
  return { table, key, edge, peer, connection: context.index as ConnectionId };
}

/**
 * Checks that the table exists and the key is valid. An existing entry's key is always accepted,
 * since `maxKeyBytes` may have been lowered.
 */
function checkEntryRef(context: ExecutionContext, ref: EntryRef): RegistryError | undefined {
  const { table, key } = ref;
  const rejection = checkTable(context, table);
  if (rejection !== undefined || entryOf(context, ref) !== undefined) return rejection;
  return checkEntryKey(key, context.state.limits);
}

function checkTable(context: ExecutionContext, table: ByteString): RegistryError | undefined {
  const rejection = checkName('table', table);
  if (rejection !== undefined) return rejection;
  if (context.state.store.find(tableKey(table))?.live !== undefined) return undefined;
  return registryError('no-such-table', `there is no table ${show(table)}: open it first`);
}

/** Rejects a peer id that cannot have been opened yet. A peer that has ended is allowed. */
function checkPeer({ index }: ExecutionContext, { peer }: EdgeRequest): RegistryError | undefined {
  if (peer > 0 && peer < index) return undefined;
  return registryError(
    'invalid-argument',
    peer === 0
      ? 'an edge needs a session as its peer, not 0'
      : `session ${peer} cannot be the peer of an edge: it has not been opened yet`,
  );
}

/** Bounds the size of a table, because a table is removed in one revision. */
function checkTableCapacity(
  context: ExecutionContext,
  table: ByteString,
  more: number,
): RegistryError | undefined {
  const { limits, store: keys } = context.state;
  const { maxTableRecords } = limits;
  if (keys.tables.of(table) + more <= maxTableRecords) return undefined;
  return registryError(
    'overloaded',
    `table ${show(table)} has ${keys.tables.of(table)} entries and edges: the limit is ` +
      `${maxTableRecords} (maxTableRecords)`,
    limitFields('maxTableRecords', maxTableRecords),
  );
}

/**
 * Returns an error if the peer session has `maxSessionEdges` edges and notices. An edge turns into
 * at most one notice, so notices need no check of their own.
 */
function checkSessionCapacity(
  context: ExecutionContext,
  edge: Edge | undefined,
): RegistryError | undefined {
  const session = edge && context.state.store.sessions.get(edge.peer);
  const { maxSessionEdges } = context.state.limits;
  if (session === undefined || session.edges < maxSessionEdges) return undefined;
  return registryError(
    'overloaded',
    `session ${session.id} has ${session.edges} edges and unacknowledged notices: the limit is ` +
      `${maxSessionEdges} (maxSessionEdges)`,
    limitFields('maxSessionEdges', maxSessionEdges),
  );
}
