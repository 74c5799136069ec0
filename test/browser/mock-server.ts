/** Serves the live page on loopback, with data from a mock cluster. */
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import type {
  ChangesView,
  FolderView,
  KeyResponse,
  KeysView,
  KeyView,
  KeyWrite,
  LocksView,
  LockView,
  SessionsView,
} from '../../src/gateways/http/page/data.ts';
import { livePage } from '../../src/gateways/http/live-page.ts';
import {
  clusterOf,
  MINUTE_MS,
  pulseOf,
  put,
  remainingOf,
  stateAt,
  timeOf,
  type Mock,
  type Version,
} from './mock-state.ts';

const PAST_MS = 10 * MINUTE_MS;
/** As a node does, a search looks at this many keys for one page. */
const MOST_SEARCHED = 20_000;
/** Serves at most this long, should a test be killed. */
const MOST_MS = 30 * MINUTE_MS;

class Rejected extends Error {
  readonly status: number;

  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }
}

export interface Served {
  readonly url: string;
  readonly port: number;
  readonly stop: () => Promise<void>;
}

export async function serveMock(mock: Mock, port = 0): Promise<Served> {
  const page = livePage();
  const server = createServer((request, response) => {
    void respond(mock, page, request, response);
  });
  const timer = setTimeout(() => server.close(), MOST_MS).unref();
  await new Promise<void>((resolve) => {
    server.listen(port, '127.0.0.1', resolve).unref();
  });
  const bound = (server.address() as AddressInfo).port;
  const stop = async (): Promise<void> => {
    clearTimeout(timer);
    await closed(server);
  };
  return { url: `http://127.0.0.1:${bound}/`, port: bound, stop };
}

async function closed(server: Server): Promise<void> {
  await new Promise<void>((resolve) => {
    server.close(() => resolve());
    server.closeAllConnections();
  });
}

async function respond(
  mock: Mock,
  { html, policy }: ReturnType<typeof livePage>,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const url = new URL(request.url ?? '/', 'http://localhost');
  if (url.pathname === '/') {
    response.writeHead(200, {
      'content-type': 'text/html; charset=utf-8',
      'content-security-policy': policy,
    });
    response.end(html);
    return;
  }
  try {
    const body = request.method === 'PUT' ? await text(request) : '';
    const result = resultOf(mock, request.method ?? 'GET', url, body);
    response.writeHead(200, { 'content-type': 'application/json' });
    response.end(JSON.stringify(result));
  } catch (error) {
    response.writeHead(error instanceof Rejected ? error.status : 500, {
      'content-type': 'text/plain; charset=utf-8',
    });
    response.end(error instanceof Error ? error.message : 'failed');
  }
}

function resultOf(mock: Mock, method: string, url: URL, body: string): unknown {
  const now = timeOf(mock);
  const query = url.searchParams;
  if (mock.rejectsView !== undefined) throw new Rejected(403, mock.rejectsView);
  const at = Number(query.get('at') ?? now);
  const oldest = now - PAST_MS;
  if (at < oldest) throw new Rejected(410, 'History no longer has that moment.');
  const route = `${method} ${url.pathname.replace('/ui/', '')}`;
  switch (route) {
    case 'GET cluster':
      return clusterOf(mock, now);
    case 'GET pulse': {
      const last = Math.floor(now / 1000) * 1000;
      const count = Math.min(600, Math.ceil((last - Number(query.get('after') ?? 0)) / 1000));
      const points = Array.from({ length: count }, (_, i) =>
        pulseOf(mock, last - (count - 1 - i) * 1000),
      );
      return { now, everyMs: 1000, points };
    }
    case 'GET timeline': {
      const newest = { revision: mock.revision, at: now };
      return { now, oldest: { revision: revisionAt(mock, oldest), at: oldest }, newest };
    }
    case 'GET locks':
      return locksOf(mock, query, at);
    case 'GET sessions':
      return sessionsOf(mock, query, at);
    case 'GET keys':
      return query.has('key') ? namedKeys(mock, query, at) : keysOf(mock, query, at);
    case 'GET key': {
      const key = query.get('key') ?? '';
      const revision = Number(query.get('revision') ?? Infinity);
      const states = mock.keys.get(key)?.filter(({ value }) => (value?.revision ?? 0) <= revision);
      const version = stateAt(states, query.has('revision') ? now : at);
      const record = version && { ...keyView(key, version, mock, at), value: version.text };
      const result: KeyResponse = { revision: mock.revision, ...(record && { record }) };
      return result;
    }
    case 'GET changes':
      return changesOf(mock, query);
    case 'PUT key':
    case 'DELETE key':
      return write(mock, method, query, body);
    default:
      throw new Rejected(404, `There is no ${route}.`);
  }
}

function write(mock: Mock, method: string, query: URLSearchParams, body: string): unknown {
  if (mock.rejectsChange !== undefined) throw new Rejected(403, mock.rejectsChange);
  const asked: KeyWrite =
    method === 'PUT'
      ? (JSON.parse(body) as KeyWrite)
      : { key: query.get('key')!, value: '', modRevision: Number(query.get('modRevision')) };
  const { key, value, modRevision } = asked;
  const present = stateAt(mock.keys.get(key as string), Infinity);
  if (modRevision !== undefined && (present?.revision ?? 0) !== modRevision) {
    throw new Rejected(409, 'The key has changed.');
  }
  return { revision: put(mock, key as string, method === 'PUT' ? (value as string) : undefined) };
}

function revisionAt(mock: Mock, at: number): number {
  return Math.max(0, ...mock.changes.filter((one) => one.at <= at).map(({ revision }) => revision));
}

/** One page of a list, and the position where the next begins. */
function paged<T>(all: readonly T[], query: URLSearchParams): { page: T[]; next?: string } {
  const from = Number(query.get('after') ?? 0);
  const to = from + Number(query.get('limit') ?? 100);
  const page = all.slice(from, to);
  return to < all.length ? { page, next: String(to) } : { page };
}

function locksOf(mock: Mock, query: URLSearchParams, at: number): LocksView {
  const isPast = query.has('at');
  const search = query.get('search') ?? '';
  const all = [...mock.locks.keys()].toSorted().flatMap((name) => {
    const lock = stateAt(mock.locks.get(name), at);
    if (lock === undefined || (query.has('waited') && lock.waitingCount === 0)) return [];
    const isNamed = (query.get('name') ?? name) === name;
    const session = query.get('session');
    const places = [...lock.holders, ...lock.waiting];
    const isOfSession = session === null || places.some((one) => `${one.session}` === session);
    if (!isNamed || !isOfSession || !JSON.stringify(lock).includes(search)) return [];
    return [isPast ? lock : withTimes(lock, at)];
  });
  const { page, next } = paged(all, query);
  const revision = isPast ? revisionAt(mock, at) : mock.revision;
  return { revision, locks: page, ...(next !== undefined && { next }) };
}

function withTimes(lock: LockView, now: number): LockView {
  const holders = lock.holders.map((holder) => ({
    ...holder,
    remainingMs: remainingOf(holder, now),
  }));
  return { ...lock, holders };
}

function sessionsOf(mock: Mock, query: URLSearchParams, at: number): SessionsView {
  const search = query.get('search') ?? '';
  const all = [...mock.sessions.values()].flatMap((states) => {
    const session = stateAt(states, at);
    const id = query.get('session');
    if (session === undefined || (id !== null && `${session.id}` !== id)) return [];
    return JSON.stringify(session).includes(search) ? [session] : [];
  });
  const { page, next } = paged(all, query);
  return { revision: mock.revision, sessions: page, ...(next !== undefined && { next }) };
}

function keyView(key: string, version: Version, mock: Mock, at: number): KeyView {
  const changedAt = mock.keys.get(key)!.findLast((state) => state.at <= at)!.at;
  const { text: value, revision, client, ...rest } = version;
  return {
    ...rest,
    key,
    bytes: Buffer.byteLength(value),
    preview: value.slice(0, 120),
    isText: true,
    modRevision: revision,
    changedAt,
    node: 'b',
    ...(client && { client }),
  };
}

function namedKeys(mock: Mock, query: URLSearchParams, at: number): KeysView {
  const keys = query.getAll('key').flatMap((name) => {
    const version = stateAt(mock.keys.get(name), at);
    return version === undefined ? [] : [keyView(name, version, mock, at)];
  });
  return { revision: mock.revision, keys };
}

function keysOf(mock: Mock, query: URLSearchParams, at: number): KeysView {
  const [prefix, search] = [query.get('prefix') ?? '', query.get('search') ?? ''];
  const [fold, limit] = [query.get('fold'), Number(query.get('limit') ?? 100)];
  const keys: KeyView[] = [];
  const folders: FolderView[] = [];
  const { names } = mock;
  let i = Number(query.get('after') ?? names.findIndex((name) => name >= prefix));
  if (i === -1) i = names.length;
  const end = search === '' ? names.length : Math.min(names.length, i + MOST_SEARCHED);
  for (; i < end && keys.length + folders.length < limit; i++) {
    const name = names[i]!;
    if (!name.startsWith(prefix)) break;
    const slash = fold === null ? -1 : name.indexOf(fold, prefix.length);
    if (slash !== -1) {
      const folder = name.slice(0, slash + 1);
      const from = i;
      while (names[i + 1]?.startsWith(folder) === true) i++;
      folders.push({ prefix: folder, count: i - from + 1 });
      continue;
    }
    const version = stateAt(mock.keys.get(name), at);
    if (version !== undefined && name.includes(search)) keys.push(keyView(name, version, mock, at));
  }
  const isEnd = i >= names.length || !names[i]!.startsWith(prefix);
  const isAll = prefix === '' && search === '';
  return {
    revision: mock.revision,
    keys,
    ...(fold !== null && { folders }),
    ...(isAll && { count: names.length }),
    ...(!isEnd && { next: String(i) }),
  };
}

function changesOf(mock: Mock, query: URLSearchParams): ChangesView {
  const before = Number(query.get('before') ?? Infinity);
  const until = Number(query.get('at') ?? Infinity);
  const all = mock.changes
    .filter(({ revision, at }) => revision < before && at <= until)
    .toReversed();
  const { page, next } = paged(all, query);
  const last = page.at(-1)?.revision;
  return {
    revision: mock.revision,
    changes: page,
    ...(next !== undefined && last !== undefined && { next: last }),
  };
}
