/**
 * Edges between sessions and the entries of a table: `store` (value: `{ table, type?, peer? }`,
 * output: `{ stored, connection? }`), `connect` (value: `{ table, type, peer }`, output: the
 * connection), `disconnect` and `notice` (value: `{ connection }`), `erase`, and `entries`, which
 * lists all keys of a table. Each edge ends once, and causes one notice.
 */
import { describeOperation } from '../history/describe.ts';
import type { Operation } from '../history/operation.ts';
import type { Rule } from './rules.ts';
import type { SessionLifetime } from './session-lifetimes.ts';
import { byCall, endOf, fieldOf, numberOf, textFieldOf } from './values.ts';

/** An edge that was certainly created. */
interface Edge {
  readonly connection: number;
  readonly table: string;
  readonly key: string;
  readonly type: string;
  readonly peer: number;
  readonly made: Operation;
}

export interface EdgeHistory {
  readonly edges: readonly Edge[];
  /** The edges by connection id. */
  readonly edgeOf: ReadonlyMap<number, Edge>;
  readonly notices: readonly Operation[];
  /** The disconnect calls by connection id, including those of unknown outcome. */
  readonly disconnects: ReadonlyMap<number, readonly Operation[]>;
  readonly erasures: readonly Operation[];
  readonly stores: readonly Operation[];
  /** Calls that may have created an edge that erases its entry when the session ends. */
  readonly ties: readonly Operation[];
  /** The successful `entries` calls, which list a table's keys, sorted by call time. */
  readonly tableLists: readonly Operation[];
  /** The successful `sessions` calls, which list the open sessions, sorted by call time. */
  readonly sessionLists: readonly Operation[];
  readonly lives: ReadonlyMap<number, SessionLifetime>;
  /** The note `{ sessions }`, which records that these sessions have read all existing notices. */
  readonly drained: Operation | undefined;
}

/**
 * The type of notice that each type of edge causes. The types in `ERASES` also erase the entry when
 * the session ends.
 */
const NOTICE_TYPE: Readonly<Record<string, string | undefined>> = {
  link: 'exit',
  forward_link: 'exit',
  backward_link: undefined,
  monitor: 'down',
};
const ERASES: ReadonlySet<string> = new Set(['link', 'backward_link']);

export function edgesOf(
  history: readonly Operation[],
  lives: ReadonlyMap<number, SessionLifetime>,
): EdgeHistory {
  const ordered = byCall(history);
  const ok = ordered.filter(({ type }) => type === 'ok');
  const edges = ok.flatMap(edgeOf);
  const disconnects = new Map<number, Operation[]>();
  for (const operation of ordered) {
    if (operation.f !== 'disconnect' || operation.type === 'fail') continue;
    const connection = numberOf(operation.value, 'connection') ?? 0;
    disconnects.set(connection, [...(disconnects.get(connection) ?? []), operation]);
  }
  return {
    edges,
    edgeOf: new Map(edges.map((edge) => [edge.connection, edge])),
    notices: ok.filter(({ f }) => f === 'notice'),
    disconnects,
    erasures: history.filter(({ f, type }) => f === 'erase' && type !== 'fail'),
    stores: history.filter(({ f, type }) => f === 'store' && type !== 'fail'),
    ties: history.filter(
      ({ f, type, value }) =>
        (f === 'connect' || f === 'store') &&
        type !== 'fail' &&
        ERASES.has(textFieldOf(value, 'type') ?? ''),
    ),
    tableLists: ok.filter(({ f }) => f === 'entries'),
    sessionLists: ok.filter(({ f }) => f === 'sessions'),
    lives,
    drained: ok.find(({ f }) => f === 'drained'),
  };
}

function edgeOf(made: Operation): Edge[] {
  const { f, key, value, output } = made;
  const connection =
    f === 'connect' && typeof output === 'number'
      ? output
      : f === 'store'
        ? numberOf(output, 'connection')
        : undefined;
  if (connection === undefined) return [];
  const table = textFieldOf(value, 'table') ?? '';
  const type = textFieldOf(value, 'type') ?? '';
  return [{ connection, table, key: key ?? '', type, peer: numberOf(value, 'peer') ?? 0, made }];
}

const noticeOnce: Rule<EdgeHistory> = ({ notices }) => {
  const seen = new Map<number, Operation>();
  for (const notice of notices) {
    const connection = connectionOf(notice);
    const other = seen.get(connection);
    if (other !== undefined) {
      const [a, b] = [describeOperation(other), describeOperation(notice)];
      const message = `${a} and ${b} both report the end of connection ${connection}`;
      return { message, operations: [other, notice] };
    }
    seen.set(connection, notice);
  }
  return undefined;
};

function connectionOf({ value }: Operation): number {
  return numberOf(value, 'connection') ?? 0;
}

/** A notice has the kind that its edge causes; a backward link causes none. */
const noticeOfItsKind: Rule<EdgeHistory> = ({ notices, edgeOf: edgeBy }) => {
  for (const notice of notices) {
    const edge = edgeBy.get(connectionOf(notice));
    if (edge === undefined) continue;
    const wanted = NOTICE_TYPE[edge.type];
    if (wanted === textFieldOf(notice.output, 'type')) continue;
    const message =
      `${describeOperation(notice)} is about a ${edge.type}, ` +
      (wanted === undefined ? 'which causes no notices' : `whose notices have the type ${wanted}`);
    return { message, operations: [edge.made, notice] };
  }
  return undefined;
};

/** After a confirmed disconnect, the connection causes no notice. */
const silentAfterDisconnect: Rule<EdgeHistory> = ({ notices, disconnects }) => {
  for (const notice of notices) {
    const before = disconnects.get(connectionOf(notice))?.find((one) => endOf(one) < notice.call);
    if (before === undefined) continue;
    const message = `${describeOperation(notice)} came after ${describeOperation(before)}`;
    return { message, operations: [before, notice] };
  }
  return undefined;
};

/** An entry that is tied to a session is removed when the session ends. */
const entriesGoWithSessions: Rule<EdgeHistory> = (view) => {
  for (const edge of view.edges) {
    if (!ERASES.has(edge.type)) continue;
    const lifetime = view.lives.get(edge.peer);
    const ended = lifetime === undefined ? undefined : certainEndOf(lifetime);
    if (ended === undefined || mayBeDisconnected(view, edge, endOf(ended))) continue;
    const list = view.tableLists.find(
      (one) => one.call > Math.max(endOf(ended), endOf(edge.made)) && shows(one, edge),
    );
    if (list === undefined || isStoredAgain(view, edge, list)) continue;
    const message =
      `${describeOperation(list)} shows ${edge.key}, which ${describeOperation(edge.made)} had ` +
      `tied to session ${edge.peer}, which ended with ${describeOperation(ended)}`;
    return { message, operations: [edge.made, ended, list] };
  }
  return undefined;
};

function certainEndOf({ signs, endings }: SessionLifetime): Operation | undefined {
  return signs[0] ?? endings.find(({ f, type }) => f === 'close-session' && type === 'ok');
}

/** Whether a disconnect may have removed the edge by the time `beforeNs`. */
function mayBeDisconnected(
  { disconnects }: EdgeHistory,
  { connection }: Edge,
  beforeNs: number,
): boolean {
  return disconnects.get(connection)?.some(({ call }) => call <= beforeNs) ?? false;
}

function shows({ value, output }: Operation, { table, key }: Edge): boolean {
  if (textFieldOf(value, 'table') !== table) return false;
  return Array.isArray(output) && output.includes(key);
}

/** Whether the entry may have been stored again after the store that made the edge. */
function isStoredAgain({ stores }: EdgeHistory, edge: Edge, list: Operation): boolean {
  return stores.some((one) => one.key === edge.key && one !== edge.made && one.call < list.return!);
}

/** An entry is removed only when a call erases it, or a session that it is tied to ends. */
const entriesStay: Rule<EdgeHistory> = (view) => {
  for (const store of view.stores) {
    if (store.type !== 'ok' || fieldOf(store.output, 'stored') !== true) continue;
    const table = textFieldOf(store.value, 'table');
    const list = view.tableLists.find(
      (one) =>
        one.call > store.return! &&
        textFieldOf(one.value, 'table') === table &&
        !(Array.isArray(one.output) && one.output.includes(store.key)),
    );
    if (list === undefined || mayHaveGone(view, store, list)) continue;
    const message =
      `${describeOperation(list)} misses ${store.key} of ${describeOperation(store)}, ` +
      `though it was not erased, and no session that it is tied to had ended`;
    return { message, operations: [store, list] };
  }
  return undefined;
};

function mayHaveGone(view: EdgeHistory, store: Operation, list: Operation): boolean {
  const before = list.return!;
  const isErased = view.erasures.some((one) => one.key === store.key && one.call <= before);
  if (isErased) return true;
  // If the call that made the edge was never confirmed, its peer is unknown, so the edge may tie
  // the entry.
  return view.ties.some(
    (tie) => tie.key === store.key && tie.call <= before && mayHaveEnded(view, tie, before),
  );
}

/** Whether the session that `tie` linked to an entry may have ended by the time `beforeNs`. */
function mayHaveEnded({ lives }: EdgeHistory, tie: Operation, beforeNs: number): boolean {
  const lifetime = lives.get(numberOf(tie.value, 'peer') ?? 0);
  if (lifetime === undefined || lifetime.isClosable) return true;
  if (lifetime.endings.some(({ call }) => call <= beforeNs)) return true;
  const last = lifetime.renewals.findLast(({ call }) => call <= beforeNs);
  return last === undefined || last.call + lifetime.ttlNs <= beforeNs || lifetime.signs.length > 0;
}

/** Once all notices have been read, every edge to a removed entry has caused its notice. */
const everyEndIsReported: Rule<EdgeHistory> = (view) => {
  const { drained } = view;
  if (drained === undefined) return undefined;
  const readers = fieldOf(drained.value, 'sessions');
  const notified = new Set(view.notices.map(connectionOf));
  // A session list with the same call time as `drained` counts as later than it.
  const alive = view.sessionLists.findLast(({ call }) => call >= drained.call);
  const list = view.tableLists.findLast(({ return: end }) => end! < drained.call);
  for (const edge of view.edges) {
    if (NOTICE_TYPE[edge.type] === undefined || notified.has(edge.connection)) continue;
    if (!Array.isArray(readers) || !readers.includes(edge.peer)) continue;
    if (list === undefined || alive === undefined) continue;
    if (mayBeDisconnected(view, edge, drained.call)) continue;
    if (edge.made.return! >= list.call || shows(list, edge)) continue;
    if (!Array.isArray(alive.output) || !alive.output.includes(edge.peer)) continue;
    const message =
      `${describeOperation(list)} no longer shows ${edge.key}, and session ${edge.peer} is open, ` +
      `but got no notice about the end of ${describeOperation(edge.made)}`;
    return { message, operations: [edge.made, list, alive] };
  }
  return undefined;
};

export const edgeRules: readonly Rule<EdgeHistory>[] = [
  noticeOnce,
  noticeOfItsKind,
  silentAfterDisconnect,
  entriesGoWithSessions,
  entriesStay,
  everyEndIsReported,
];
