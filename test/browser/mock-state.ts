/**
 * The data of the mock server: a cluster of three nodes with ten minutes of history. Each lock,
 * session and key has a list of states, so that any earlier time can be queried.
 */
import type {
  ChangeView,
  ClientView,
  ClusterView,
  LockView,
  NodeView,
  QueueEntryView,
  PulsePoint,
  SessionView,
} from '../../src/gateways/http/page/data.ts';

export const MINUTE_MS = 60_000;
const PAST_MS = 10 * MINUTE_MS;
const JOB_TTL_MS = 15_000;

interface State<T> {
  readonly at: number;
  /** Undefined: it does not exist from then on. */
  readonly value: T | undefined;
}

export interface Version {
  readonly text: string;
  readonly revision: number;
  readonly version: number;
  readonly createRevision: number;
  readonly client?: ClientView;
}

export interface Mock {
  readonly startedAt: number;
  /** How far its clock is ahead of this process's. */
  readonly aheadMs: number;
  revision: number;
  readonly keys: Map<string, State<Version>[]>;
  /** The names of all keys in order. */
  names: string[];
  readonly locks: Map<string, State<LockView>[]>;
  readonly sessions: Map<number, State<SessionView>[]>;
  readonly changes: ChangeView[];
  /** A node that its peers cannot reach. */
  lost: string | undefined;
  /** The errors with which reads and writes are rejected. */
  rejectsView: string | undefined;
  rejectsChange: string | undefined;
}

export function stateAt<T>(states: readonly State<T>[] | undefined, at: number): T | undefined {
  return states?.findLast((state) => state.at <= at)?.value;
}

/** Today at this time of day, which decides whether the page shows dates. */
export function today(hours: number, minutes: number): number {
  return new Date().setHours(hours, minutes, 0, 0);
}

export function timeOf({ aheadMs }: Mock): number {
  return Date.now() + aheadMs;
}

export function emptyMock(startedAt: number = today(12, 0)): Mock {
  return {
    startedAt,
    aheadMs: startedAt - Date.now(),
    revision: 0,
    keys: new Map(),
    names: [],
    locks: new Map(),
    sessions: new Map(),
    changes: [],
    lost: undefined,
    rejectsView: undefined,
    rejectsChange: undefined,
  };
}

const client = (name: string, host: string, pid: number): ClientView => ({
  name,
  host,
  pid,
  address: `10.0.0.${pid % 200}:${40_000 + pid}`,
});
export const DEPLOY: ClientView = client('deploy.js', 'ci-2', 3170);

/** Ten workers wait for a lock whose holder's host died; 10^5 keys; changes each few seconds. */
export function busyMock(keys: number = 100_000, startedAt?: number): Mock {
  const mock = emptyMock(startedAt);
  const now = mock.startedAt;
  for (let i = 0; i < keys; i++) {
    const name = `${FOLDERS[i % FOLDERS.length]}/${String(i).padStart(6, '0')}`;
    const text = JSON.stringify({ id: i, state: i % 7 === 0 ? 'failed' : 'done', tries: i % 4 });
    mock.revision++;
    mock.keys.set(name, [{ at: now - PAST_MS - 1000, value: first(text, mock.revision, DEPLOY) }]);
  }
  mock.names = [...mock.keys.keys()].toSorted();
  addLocks(mock, now);
  const odd: readonly (readonly [key: string, value: string])[] = [
    ['config/المفتاح', 'قيمة'],
    ['config/<img src=x onerror=alert(1)>', '<script>alert(1)</script>'],
    ['config/\u0000control\n\u202etxt.exe', 'a\tb\u0000c'],
    ['config/empty', ''],
    ['config/windows', 'one\r\ntwo\r\n'],
  ];
  for (let i = 0; i < 85; i++) {
    const at = now - PAST_MS + 5000 + i * 7000;
    const [key, value] = odd[i - 70] ?? [`config/flags/${FLAGS[i % 3]}`, `{"on":${i % 2 === 0}}`];
    put(mock, key, value, at);
  }
  numberByTime(mock);
  return mock;
}

/** Gives changes that were made up out of order the revisions that they would have had. */
function numberByTime({ changes, keys }: Mock): void {
  const revisions = changes.map(({ revision }) => revision);
  const ordered = changes.toSorted((one, other) => one.at - other.at);
  const numbers = new Map(ordered.map(({ revision }, i) => [revision, revisions[i]!]));
  const numbered = (revision: number): number => numbers.get(revision) ?? revision;
  changes.splice(0, Infinity);
  for (const change of ordered) changes.push({ ...change, revision: numbered(change.revision) });
  for (const name of new Set(changes.map(({ key }) => key as string))) {
    const states = keys.get(name)?.map(({ at, value }) => {
      return { at, value: value && { ...value, revision: numbered(value.revision) } };
    });
    if (states !== undefined) keys.set(name, states);
  }
}

const FLAGS = ['checkout', 'search', 'mail'];
const FOLDERS = ['jobs/done', 'jobs/open', 'users/profiles', 'users/sessions', 'orders/2026/12'];

function first(text: string, revision: number, writer?: ClientView): Version {
  const base = { text, revision, version: 1, createRevision: revision };
  return writer === undefined ? base : { ...base, client: writer };
}

export function put(
  mock: Mock,
  key: string,
  text: string | undefined,
  at: number = timeOf(mock),
): number {
  const states = mock.keys.get(key) ?? [];
  const before = states.at(-1)?.value;
  const revision = ++mock.revision;
  if (!mock.keys.has(key)) {
    mock.keys.set(key, states);
    const next = mock.names.findIndex((name) => name > key);
    mock.names.splice(next === -1 ? mock.names.length : next, 0, key);
  }
  const value =
    text === undefined
      ? undefined
      : before === undefined
        ? first(text, revision, DEPLOY)
        : { ...before, text, revision, version: before.version + 1 };
  states.push({ at, value });
  mock.changes.push({
    revision,
    at,
    type: text === undefined ? 'delete' : 'put',
    key,
    cause: 'request',
    node: 'b',
    client: DEPLOY,
    ...(text !== undefined && { preview: text.slice(0, 80) }),
  });
  return revision;
}

function place(session: number, at: number, who: ClientView, ttlMs = JOB_TTL_MS): QueueEntryView {
  return {
    session,
    client: who,
    label: '',
    token: session * 10,
    since: at,
    grantedAt: at,
    ttlMs,
    delayed: false,
  };
}

function openSession(
  mock: Mock,
  id: number,
  at: number,
  who: ClientView,
  ttlMs = JOB_TTL_MS,
): void {
  const session: SessionView = {
    id,
    label: id % 3 === 0 ? 'night run' : '',
    client: who,
    openedAt: at,
    ttlMs,
    keys: id % 5,
  };
  mock.sessions.set(id, [{ at, value: session }]);
}

function addLocks(mock: Mock, now: number): void {
  const dead = client('nightly.js', 'db-3', 4711);
  openSession(mock, 81, now - 12 * MINUTE_MS, dead);
  const waiting = Array.from({ length: 10 }, (_, i) => {
    const who = client('report.js', `web-${i + 1}`, 900 + i);
    openSession(mock, 90 + i, now - (9 - i) * 50_000, who);
    return place(90 + i, now - (9 - i) * 50_000, who);
  });
  const earlier = client('import.js', 'db-1', 512);
  openSession(mock, 70, now - 20 * MINUTE_MS, earlier);
  const base = { name: 'nightly-report', mode: 'exclusive' as const };
  const held = (holder: QueueEntryView, queue: readonly QueueEntryView[]): LockView => ({
    ...base,
    holders: [holder],
    waiting: queue,
    waitingCount: queue.length,
  });
  const passedAt = now - 7 * MINUTE_MS;
  mock.locks.set(base.name, [
    { at: now - 15 * MINUTE_MS, value: held(place(70, now - 15 * MINUTE_MS, earlier), []) },
    { at: passedAt, value: held(place(81, passedAt, dead), []) },
    ...waiting.map((one, i) => ({
      at: one.since,
      value: held(place(81, passedAt, dead), waiting.slice(0, i + 1)),
    })),
  ]);
  mock.changes.push({
    revision: ++mock.revision,
    at: passedAt,
    type: 'locked',
    key: base.name,
    cause: 'request',
    session: 81,
    client: dead,
  });
  for (let i = 0; i < 400; i++) {
    const who = client('worker.js', `app-${(i % 12) + 1}`, 2000 + i);
    openSession(mock, 200 + i, now - (30 + i) * MINUTE_MS, who, 30_000);
    const name = `jobs/${String(i).padStart(4, '0')}`;
    const lock = { ...held(place(200 + i, now - i * 1700, who, 30_000), []), name };
    mock.locks.set(name, [{ at: now - 20 * MINUTE_MS, value: lock }]);
  }
  addSharedLocks(mock, now);
}

/** One lock shared by readers, and one with permits. */
function addSharedLocks(mock: Mock, now: number): void {
  const reader = (i: number): QueueEntryView => place(200 + i, now - i * MINUTE_MS, DEPLOY, 30_000);
  mock.locks.set('schema', [
    {
      at: now - 20 * MINUTE_MS,
      value: {
        name: 'schema',
        mode: 'shared',
        holders: [reader(1), reader(2), reader(3)],
        waiting: [{ ...reader(4), mode: 'exclusive' }],
        waitingCount: 1,
      },
    },
  ]);
  mock.locks.set('uploads', [
    {
      at: now - 20 * MINUTE_MS,
      value: {
        name: 'uploads',
        mode: 'semaphore',
        limit: 4,
        permits: 3,
        holders: [
          { ...reader(5), permits: 2 },
          { ...reader(6), permits: 1 },
        ],
        waiting: [{ ...reader(7), permits: 2 }],
        waitingCount: 1,
      },
    },
  ]);
}

/** The dead host's session runs out and begins again, so that a test always finds it late. */
export function remainingOf({ session, ttlMs = JOB_TTL_MS }: QueueEntryView, now: number): number {
  return session === 81 ? 1000 + (JOB_TTL_MS - (now % 6000)) / 3 : ttlMs - (now % (ttlMs / 3));
}

export function clusterOf(mock: Mock, now: number): ClusterView {
  const index = 500_000 + Math.floor((now - mock.startedAt) / 3) + mock.revision;
  const node = (id: string, behind: number): NodeView => ({
    id,
    address: `127.0.0.1:760${'abc'.indexOf(id) + 1}`,
    reachable: id !== mock.lost,
    ...(id === mock.lost && { problem: 'does not respond for 12 s' }),
    role: id === 'b' ? 'leader' : 'follower',
    term: 7,
    commitIndex: index - behind,
    appliedIndex: index - behind,
    lastIndex: index - behind + 3,
    snapshotIndex: index - 40_000,
    revision: mock.revision,
    store: 'sqlite',
    release: '0.2.0',
    level: 3,
    stateBytes: 84_000_000 + mock.keys.size * 300,
    stateLimitBytes: 2_000_000_000,
    pageUrl: `http://127.0.0.1:760${'abc'.indexOf(id) + 1}/`,
  });
  const nodes = [
    node('a', Math.round(6 + 6 * Math.sin(now / 9000))),
    node('b', 0),
    node('c', Math.round(120 + 110 * Math.sin(now / 21_000))),
  ];
  const base = { now, node: 'a', clusterName: 'production', clusterId: '5f0c2a' };
  return mock.lost === 'b' ? { ...base, nodes } : { ...base, leader: 'b', nodes };
}

export function pulseOf(mock: Mock, at: number): PulsePoint {
  const isQuiet = mock.keys.size === 0;
  const wave = 1 + 0.4 * Math.sin(at / 70_000) + 0.15 * Math.sin(at / 3100);
  const spike = at % 180_000 < 9000 ? 4 : 1;
  const ms = (value: number): number | null => (isQuiet ? null : value * wave * spike);
  const [held = 0, waiting = 0] = isQuiet ? [] : [mock.locks.size, 12];
  return {
    at,
    writes: isQuiet ? 0 : Math.round(1400 * wave),
    reads: isQuiet ? 0 : Math.round(5300 * wave),
    writeMs50: ms(1.6),
    writeMs99: ms(4.4),
    readMs50: ms(0.4),
    readMs99: ms(1.7),
    syncMs99: ms(2.2),
    connections: isQuiet ? 1 : 418,
    watches: isQuiet ? 0 : 37,
    sessions: mock.sessions.size,
    locksHeld: held,
    locksWaiting: waiting,
    lagMs: 2 * spike,
  };
}
