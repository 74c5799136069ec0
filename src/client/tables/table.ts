import { bugError, HoldfastError, prefixEnd } from '../../base/index.ts';
import {
  type ByteString,
  type ConnectionId,
  type EdgeRequest,
  type EdgeType,
  type SessionId,
  type TableCommand,
  tableEntryPrefix,
} from '../../registry/schema/index.ts';
import { knownOptions } from '../values/option-names.ts';
import { consistencyOf, sessionIdOf, wholeNumber } from '../values/arguments.ts';
import { encodeKey, encodePrefix, encodeValue, textOf, withOwnBounds } from '../values/records.ts';
import type { NoticeConsumers } from './notices.ts';
import {
  checkEdgeType,
  connectionOf,
  entryRecord,
  findTable,
  keyOfConnection,
} from './table-values.ts';
import type { CallOptions, Key, Value } from '../api/common.ts';
import type { ReadOptions, RegistryRecord, WriteOptions } from '../api/keys.ts';
import type { SessionRef } from '../api/sessions.ts';
import type {
  Connection,
  ConnectionRef,
  EntriesOptions,
  Peer,
  StoreOptions,
  StoreOutcome,
  Table,
} from '../api/tables.ts';
import { NO_SESSION } from '../calls/acting-session.ts';
import { resultOf, type CommandResult } from '../calls/results.ts';
import { readAhead } from '../calls/read-ahead.ts';
import { recordPages } from '../calls/reads.ts';
import type { RegistryCalls } from '../calls/registry-calls.ts';

export interface OpenedTable {
  readonly name: ByteString;
  readonly existed: boolean;
  /** The default session for calls. */
  readonly session: SessionRef | undefined;
}

/** An open table. It reads the table's key range, and writes through table commands. */
export class TableHandle implements Table {
  readonly name: string;
  readonly existed: boolean;
  readonly #calls: RegistryCalls;
  readonly #consumers: NoticeConsumers;
  readonly #table: ByteString;
  readonly #session: SessionRef | undefined;

  constructor(calls: RegistryCalls, consumers: NoticeConsumers, opened: OpenedTable) {
    this.name = textOf(opened.name);
    this.existed = opened.existed;
    this.#calls = calls;
    this.#consumers = consumers;
    this.#table = opened.name;
    this.#session = opened.session;
  }

  store(key: Key, value: Value | object, options: StoreOptions = {}): Promise<StoreOutcome> {
    return this.#calls.rejection(options) ?? this.#store(key, value, options);
  }

  async #store(key: Key, value: Value | object, options: StoreOptions): Promise<StoreOutcome> {
    knownOptions('store', options);
    const { connect } = options;
    knownOptions('connect', connect);
    const type = 'tableStore';
    const fixed = {
      type,
      table: this.#table,
      key: encodeKey(key),
      value: encodeValue(value),
    } as const;
    const edge = connect === undefined ? undefined : checkEdgeType(connect.type);
    let request: EdgeRequest | undefined;
    const result = await this.#change(options, connect?.peer, (peer) => {
      request = edge === undefined ? undefined : { edge, peer };
      return { ...fixed, connect: request };
    });
    const { stored, record, connection } = resultOf(result, 'stored');
    const shown = entryRecord(this.#table, record);
    if (!stored) return { stored, current: shown };
    const made =
      request === undefined || connection === undefined
        ? undefined
        : this.#connection(connection, fixed.key, request);
    return { stored, record: shown, connection: made };
  }

  storeConnect(
    type: EdgeType,
    peer: Peer,
    key: Key,
    value: Value | object,
    options: WriteOptions = {},
  ): Promise<StoreOutcome> {
    return this.store(key, value, { ...options, connect: { type, peer } });
  }

  async find(key: Key, options: ReadOptions = {}): Promise<RegistryRecord | undefined> {
    const query = { type: 'get', key: tableEntryPrefix(this.#table) + encodeKey(key) } as const;
    const deadline = this.#calls.deadline(options);
    const result = await this.#calls.query(query, consistencyOf(options), deadline);
    const { record } = resultOf(result, 'get').view;
    if (record !== undefined) return entryRecord(this.#table, record);
    await findTable(this.#calls, this.#table, options);
    return undefined;
  }

  entries(options: EntriesOptions = {}): AsyncGenerator<RegistryRecord, void, undefined> {
    return this.#entries(withOwnBounds(options));
  }

  async *#entries(options: EntriesOptions): AsyncGenerator<RegistryRecord, void, undefined> {
    knownOptions('entries', options);
    const prefix = tableEntryPrefix(this.#table) + encodePrefix(options.prefix);
    let isEmpty = true;
    const pages = recordPages(this.#calls, prefix, prefixEnd(prefix), options);
    for await (const page of readAhead(pages, this.#calls.environment)) {
      for (const record of page.records) yield entryRecord(this.#table, record);
      isEmpty &&= page.records.length === 0;
    }
    if (isEmpty) await findTable(this.#calls, this.#table, options);
  }

  async toList(options: EntriesOptions = {}): Promise<RegistryRecord[]> {
    return await Array.fromAsync(this.entries(options));
  }

  async erase(key: Key, options: WriteOptions = {}): Promise<void> {
    const command = { type: 'tableErase', table: this.#table, key: encodeKey(key) } as const;
    await this.#change(options, undefined, () => command);
  }

  async connect(
    type: EdgeType,
    peer: Peer,
    key: Key,
    options: WriteOptions = {},
  ): Promise<Connection> {
    const fixed = { table: this.#table, key: encodeKey(key), edge: checkEdgeType(type) } as const;
    let session = NO_SESSION.session;
    const result = await this.#change(options, peer, (id) => {
      session = id;
      return { type: 'tableConnect', ...fixed, peer: id };
    });
    const [id] = resultOf(result, 'connections').connections;
    if (id === undefined) throw bugError('unexpected response: the new link or monitor has no id');
    return this.#connection(id, fixed.key, { edge: fixed.edge, peer: session });
  }

  async disconnect(connection: ConnectionRef, options: CallOptions = {}): Promise<void> {
    const { session, id } = this.#refOf(connection);
    const key = keyOfConnection(connection);
    const edge = { table: this.#table, key, peer: session, connection: id };
    const deadline = this.#calls.deadline(options);
    try {
      // Disconnecting is idempotent and safe to retry, since an edge id is never reused.
      const command = { type: 'tableDisconnect', ...edge } as const;
      await this.#calls.proposeAs(command, NO_SESSION, deadline, true);
    } catch (error) {
      if (!(error instanceof HoldfastError) || error.code !== 'no-such-table') throw error;
      // The table was dropped, which ended the edge but left its notice. Delete that notice.
      await this.#consumers.acknowledge(session, [id], deadline);
    }
    this.#consumers.forget(session, id);
  }

  async disconnectAll(peer: Peer, key: Key, options: WriteOptions = {}): Promise<number[]> {
    const fixed = { type: 'tableDisconnectAll', table: this.#table, key: encodeKey(key) } as const;
    const result = await this.#change(options, peer, (id) => ({ ...fixed, peer: id }));
    return [...resultOf(result, 'connections').connections];
  }

  flush(...which: [connection: ConnectionRef] | [peer: Peer, key: Key]): number {
    const [first, key] = which;
    if (key === undefined) {
      const { session, id } = this.#refOf(first as ConnectionRef);
      return this.#consumers.drop(session, (notice) => notice.connection === id);
    }
    const peer = first as Peer;
    const session =
      peer !== 'self'
        ? sessionIdOf(peer)
        : this.#session === undefined
          ? this.#calls.sessions.own
          : sessionIdOf(this.#session);
    const encoded = encodeKey(key);
    if (session === undefined) return 0;
    const matches = (notice: { readonly table: ByteString; readonly key: ByteString }): boolean =>
      notice.table === this.#table && notice.key === encoded;
    return this.#consumers.drop(session, matches);
  }

  async drop(options: WriteOptions = {}): Promise<void> {
    const command = { type: 'dropTable', table: this.#table } as const;
    await this.#change(options, undefined, () => command);
  }

  /**
   * Resolves `peer` to a session id (0 without a peer), and sends the command that `commandFor`
   * builds for that id.
   */
  async #change(
    options: WriteOptions,
    peer: Peer | undefined,
    commandFor: (peer: SessionId) => TableCommand,
  ): Promise<CommandResult> {
    const deadline = this.#calls.deadline(options);
    const session = options.session ?? this.#session;
    if (peer === 'self') {
      const calls = this.#calls;
      const { result } = await calls.inSession(session, deadline, true, (acting) =>
        calls.proposeAs(commandFor(acting.session), acting, deadline),
      );
      return result;
    }
    const command = commandFor(peer === undefined ? NO_SESSION.session : sessionIdOf(peer));
    return (await this.#calls.propose(command, session, deadline, false)).result;
  }

  #connection(id: ConnectionId, key: ByteString, { edge, peer }: EdgeRequest): Connection {
    return connectionOf({ connection: id, table: this.#table, key, edge, peer });
  }

  #refOf(connection: ConnectionRef): { readonly session: SessionId; readonly id: ConnectionId } {
    const table = (connection as Partial<Connection>).table;
    if (table !== undefined && table !== this.name) {
      const message = `connection ${connection.id} belongs to table '${table}', not '${this.name}'`;
      throw new HoldfastError('invalid-argument', message);
    }
    const id = wholeNumber(connection.id, "the connection's id") as ConnectionId;
    const session = wholeNumber(connection.peer, "the connection's peer") as SessionId;
    return { session, id };
  }
}
