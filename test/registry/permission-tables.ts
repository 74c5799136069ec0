/** The permissions that each command and query requires, in words. Permission tests use them. */
import type {
  ConnectionId,
  FencingToken,
  LeaseId,
  RegistryCommand,
  RegistryQuery,
  Revision,
  SessionId,
  TxnOp,
} from '../../src/registry/index.ts';
import { defaultLimits, EXCLUSIVE, queueKey } from '../../src/registry/index.ts';
import { NO_SESSION } from '../../src/registry/schema/basics.ts';
import { leaseWith, NO_LEASE } from '../../src/registry/schema/lease-id.ts';
import type { AuthorizationState } from '../../src/registry/authorization/authorization-state.ts';
import type { Requirements } from '../../src/registry/authorization/permissions.ts';
import type { RequiredPermission } from '../../src/registry/schema/rights-types.ts';
import { NONE } from './rig.ts';

/** An open session, and one that has ended. */
export const SESSION = 12 as SessionId;
export const ENDED = 4 as SessionId;
export const LEASE = 'f'.repeat(16) as LeaseId;
export const TOKEN = 9 as FencingToken;
/** The user of login 8, who has opened the session. */
export const USER = 7;
const token = TOKEN;
const revision = 0 as Revision;
const created = 0 as Revision;

/** The map `m` exists. The open session is in the queue of the lock `job`. Login 8 is of user 7. */
export const NOW: AuthorizationState = {
  isOpen: (session) => session === SESSION,
  hasMap: (name) => name === 'm',
  level: 4,
  isJobs: () => false,
  isKept: () => false,
  hasQueueEntry: (place) =>
    place.name === 'job' && place.session === SESSION && place.token === token,
  sessionWith: (lease) => (lease === LEASE ? SESSION : undefined),
  userOf: (login) => (login === 8 ? USER : undefined),
};

type Line<Request> = readonly [request: Request, ...needs: readonly string[]];
export type Table<Request extends { readonly type: string }> = {
  readonly [Type in Request['type']]: readonly Line<Extract<Request, { type: Type }>>[];
};

const put = (key: string): TxnOp & { type: 'put' } => {
  return { type: 'put', key, value: NONE, ttlMs: 0, ephemeral: false };
};
const leasePut = { type: 'leasePut', ttlMs: 0, isSession: false } as const;
const get = (key: string): TxnOp => ({ type: 'get', key });
const tableKey = { table: 't', key: 'k' } as const;
const mapKey = { map: 'm', created, key: 'k' } as const;
const link = { edge: 'link', peer: SESSION } as const;
const connection = 3 as ConnectionId;
const range = { type: 'range', limit: 0, keysOnly: false, revision } as const;
const ofToken = { target: 'createRevision', operator: 'equal', operand: token } as const;
const place = queueKey('job', SESSION);
const ROLE = { id: 0, name: 'r', powers: [], auditsReads: false, grants: [] } as const;
const USER_RECORD = { id: 0, name: 'u', roles: [], maxSessions: 0, writesPerSecond: 0 } as const;
const LOGIN = { id: 0, user: USER, endsAt: 0 } as const;
const BY_TOKEN = { type: 'token', stored: NONE, server: NONE } as const;
const ofSession = { type: 'session', after: '', limit: 0 } as const;
const LEADER_ONLY = 'admin';

export const COMMANDS: Table<RegistryCommand> = {
  put: [
    [{ ...put('a'), lock: false }, 'write key a'],
    [{ ...put('a'), lock: true }, 'write key a'],
  ],
  delete: [[{ type: 'delete', key: 'a' }, 'write key a', 'read key a']],
  persist: [[{ type: 'persist', key: 'a' }, 'write key a', 'read key a']],
  lock: [[{ type: 'lock', name: 'a', wait: true, metadata: NONE, terms: EXCLUSIVE }, 'lock key a']],
  unlock: [
    [{ type: 'unlock', name: 'job', session: SESSION, token }, 'session 12'],
    [
      { type: 'unlock', name: 'a', session: SESSION, token },
      'session 12',
      'read key a or lock key a',
    ],
    [{ type: 'unlock', name: 'a', session: ENDED, token }, 'read key a or lock key a'],
  ],
  breakLock: [[{ type: 'breakLock', name: 'a', token, reason: '' }, 'lock key a', 'operate']],
  openSession: [
    [{ type: 'openSession', ttlMs: 1000, label: '', metadata: NONE, trapExits: false }],
  ],
  openLease: [
    [
      {
        type: 'openLease',
        lease: LEASE,
        ttlMs: 1000,
        label: '',
        metadata: NONE,
        trapExits: false,
      },
    ],
  ],
  closeSession: [[{ type: 'closeSession', session: SESSION }, 'session 12']],
  txn: [
    [
      {
        type: 'txn',
        compares: [],
        success: [
          { ...leasePut, key: 'o', value: NONE, lease: leaseWith(SESSION), isSession: true },
          { type: 'expire', key: 'e', ttlMs: 1 },
        ],
        failure: [],
      },
      'write key o',
      'session 12',
      'write key e',
    ],
    [
      {
        type: 'txn',
        compares: [
          { start: 'a', end: 'b', target: 'version', operator: 'equal', operand: 0 },
          { start: place, end: `${place}\0`, ...ofToken },
        ],
        success: [
          put('s'),
          { ...leasePut, key: 'l', value: NONE, lease: LEASE },
          { ...leasePut, key: 'm', value: undefined, lease: undefined },
          { ...leasePut, key: 'n', value: NONE, lease: NO_LEASE },
          { type: 'increment', key: 'i', by: 1 },
          { type: 'delete', key: 'd' },
          { type: 'deleteRange', start: 'x', end: 'y' },
          { type: 'machine', machine: 'orders', needs: 1, body: NONE },
        ],
        failure: [
          get('f'),
          { ...range, start: 'p', end: undefined },
          {
            type: 'txn',
            compares: [],
            success: [],
            failure: [{ type: 'txn', compares: [], success: [put('deep')], failure: [] }],
          },
        ],
      },
      'read keys a..b',
      `read key ${place} or lock key job`,
      'write key s',
      'write key l',
      'session 12',
      'write key m',
      'read key m',
      'write key n',
      'write key i',
      'read key i',
      'write key d',
      'read key d',
      'write keys x..y',
      'write machine orders',
      'read key f',
      'read keys p..',
      'write key deep',
    ],
  ],
  machine: [[{ type: 'machine', machine: 'orders', needs: 1, body: NONE }, 'write machine orders']],
  openTable: [[{ type: 'openTable', table: 't', linked: false }, 'write table t']],
  dropTable: [[{ type: 'dropTable', table: 't' }, 'write table t']],
  tableStore: [
    [
      { type: 'tableStore', ...tableKey, value: NONE, connect: undefined },
      'write table t',
      'read table t',
    ],
    [
      { type: 'tableStore', ...tableKey, value: NONE, connect: link },
      'write table t',
      'read table t',
      'session 12',
    ],
  ],
  tableErase: [[{ type: 'tableErase', ...tableKey }, 'write table t']],
  tableConnect: [[{ type: 'tableConnect', ...tableKey, ...link }, 'write table t', 'session 12']],
  tableDisconnect: [
    [
      { type: 'tableDisconnect', ...tableKey, peer: SESSION, connection },
      'write table t',
      'session 12',
    ],
  ],
  tableDisconnectAll: [
    [{ type: 'tableDisconnectAll', ...tableKey, peer: SESSION }, 'write table t', 'session 12'],
  ],
  acknowledgeNotices: [
    [{ type: 'acknowledgeNotices', session: SESSION, connections: [connection] }, 'session 12'],
  ],
  openMap: [
    [{ type: 'openMap', map: 'm', created, persist: true, prune: false }, 'read map m'],
    [
      { type: 'openMap', map: 'new', created, persist: true, prune: false },
      'read map new',
      'write map new',
    ],
  ],
  detachMap: [[{ type: 'detachMap', map: 'm', created }, 'read map m']],
  dropMap: [[{ type: 'dropMap', map: 'm', created }, 'write map m']],
  mapPut: [[{ type: 'mapPut', ...mapKey, value: NONE }, 'write map m']],
  mapRemove: [[{ type: 'mapRemove', ...mapKey }, 'write map m', 'read map m']],
  compact: [[{ type: 'compact', revision }, 'operate']],
  lockTree: [[{ type: 'lockTree' }, 'operate']],
  updateTree: [[{ type: 'updateTree' }, 'operate']],
  releaseTree: [[{ type: 'releaseTree' }, 'operate']],
  changeLimits: [[{ type: 'changeLimits', limits: {} }, 'admin']],
  dropMachine: [[{ type: 'dropMachine', machine: 'orders' }, 'admin']],
  acceptMachine: [[{ type: 'acceptMachine', machine: 'orders' }, 'admin']],
  resetMachineDate: [[{ type: 'resetMachineDate', clientDate: 0 }, 'admin']],
  putQuota: [
    [{ type: 'putQuota', at: revision, quota: { prefix: 'a', maxKeys: 1, maxBytes: 0 } }, 'admin'],
  ],
  putRole: [[{ type: 'putRole', at: revision, role: ROLE }, 'admin']],
  dropRole: [[{ type: 'dropRole', at: revision, id: 3 }, 'admin']],
  putUser: [[{ type: 'putUser', at: revision, user: USER_RECORD }, 'admin']],
  dropUser: [[{ type: 'dropUser', at: revision, id: 3 }, 'admin']],
  putLogin: [
    [{ type: 'putLogin', at: revision, login: { ...LOGIN, method: BY_TOKEN } }, 'user 7'],
    [
      {
        type: 'putLogin',
        at: revision,
        login: { ...LOGIN, method: { type: 'certificate', name: 'c' } },
      },
      'admin',
    ],
  ],
  dropLogin: [
    [{ type: 'dropLogin', at: revision, id: 8 }, 'user 7'],
    [{ type: 'dropLogin', at: revision, id: 3 }, 'admin'],
  ],
  setGuest: [[{ type: 'setGuest', at: revision, roles: [], secret: NONE }, 'admin']],
  joined: [[{ type: 'joined', commands: [] }, LEADER_ONLY]],
  expireSessions: [[{ type: 'expireSessions', sessions: [] }, LEADER_ONLY]],
  claimSessions: [[{ type: 'claimSessions', opened: [], renewed: [] }, LEADER_ONLY]],
  tick: [[{ type: 'tick' }, LEADER_ONLY]],
  setLimits: [[{ type: 'setLimits', limits: defaultLimits }, LEADER_ONLY]],
  setMemoryLimit: [[{ type: 'setMemoryLimit', limit: undefined }, LEADER_ONLY]],
  planSchedules: [[{ type: 'planSchedules', plans: [] }, LEADER_ONLY]],
  migrateMachine: [[{ type: 'migrateMachine', machine: 'orders', version: 2 }, LEADER_ONLY]],
  checkMachines: [[{ type: 'checkMachines', machines: [] }, LEADER_ONLY]],
  setMachines: [[{ type: 'setMachines', versions: new Map(), mayGrow: true }, LEADER_ONLY]],
};

export const ALL: readonly string[] = [
  'read keys ..',
  'read maps ..',
  'read tables ..',
  'read machines ..',
];
const notices = `\0n${'0'.repeat(15)}`;
const raw = (start: string, end: string | undefined) => ({ ...range, start, end });

export const QUERIES: Table<RegistryQuery> = {
  get: [
    [{ type: 'get', key: 'a' }, 'read key a'],
    [{ type: 'get', key: '\0Mm' }, 'read map m'],
    [{ type: 'get', key: '\0mm' }, 'read map m'],
    [{ type: 'get', key: '\0mm\0k\0' }, 'read map m'],
    [{ type: 'get', key: '\0tt\0k' }, 'read table t'],
    [{ type: 'get', key: '\0vorders\0topic' }, 'read machine orders'],
    [{ type: 'get', key: `\0qjob${'0'.repeat(16)}` }, 'read key job or lock key job'],
    [{ type: 'get', key: '\0L' }, ...ALL],
    [{ type: 'get', key: '\0?' }, ...ALL],
  ],
  range: [
    [raw('a', 'b'), 'read keys a..b'],
    [raw('\x01', undefined), 'read keys \x01..'],
    [raw('b', 'a')],
    [raw('', undefined), ...ALL],
    [raw('', 'a'), ...ALL],
    [raw('\0mm', '\0mm\x01'), 'read map m'],
    [raw('\0mm\0a\0', '\0mm\x01'), 'read map m'],
    [raw('\0mm\0a', '\0mn'), 'read maps m..n'],
    [raw('\0ma', '\0mn\0b'), 'read maps a..n\0'],
    [raw('\0M', '\0N'), 'read maps ..'],
    [raw('\0Ta', '\0Tb'), 'read tables a..b'],
    [raw('\0tt\0a', '\0tt\0b'), 'read table t'],
    [raw('\0et\0', '\0et\x01'), 'read table t'],
    [raw('\0vorders\0', '\0vorders\x01'), 'read machine orders'],
    [raw('\0mm', '\0n'), 'read maps m..'],
    [raw('\0mm', '\0nn'), ...ALL],
    [raw('\0mm', undefined), ...ALL],
    [raw(`${notices}c`, `${notices}d`), 'session 12'],
    [raw(`${notices}c`, `${notices}e`), ...ALL],
    [raw(`${notices}4`, `${notices}5`), ...ALL],
    [raw('\0qj', '\0qk'), ...ALL],
  ],
  lockQueue: [[{ type: 'lockQueue', name: 'a', after: 0, limit: 0 }, 'read key a or lock key a']],
  lockPlace: [[{ type: 'lockPlace', name: 'job', session: SESSION, token }, 'session 12']],
  locks: [
    [{ type: 'locks', start: 'a', end: 'b', limit: 0 }, 'read keys a..b or lock keys a..b'],
    [
      { type: 'locks', start: '', end: undefined, limit: 0 },
      'read keys \x01.. or lock keys \x01..',
    ],
  ],
  sessions: [
    [{ type: 'sessions', after: 0, limit: 0 }, 'sessions'],
    [{ type: 'sessions', after: 11, limit: 1 }, 'sessions or session 12'],
    [{ type: 'sessions', after: 3, limit: 1 }, 'sessions'],
  ],
  session: [
    [{ ...ofSession, session: SESSION, lease: NO_LEASE }, 'session 12'],
    [{ ...ofSession, session: NO_SESSION, lease: LEASE }, 'session 12'],
    [{ ...ofSession, session: NO_SESSION, lease: NO_LEASE }],
  ],
  stats: [[{ type: 'stats' }]],
  limits: [[{ type: 'limits' }]],
  machine: [[{ type: 'machine', machine: 'orders', body: NONE }, 'read machine orders']],
  pastLocks: [
    [
      { type: 'pastLocks', start: 'a', end: 'b', revision, limit: 0 },
      'read keys a..b or lock keys a..b',
    ],
  ],
  pastQueue: [
    [{ type: 'pastQueue', name: 'a', revision, after: 0, limit: 0 }, 'read key a or lock key a'],
  ],
  grants: [
    [
      { type: 'grants', holders: [{ name: 'a', session: SESSION, token }] },
      'read key a or lock key a',
    ],
  ],
  pastSessions: [[{ type: 'pastSessions', revision, after: 0, limit: 0 }, 'sessions']],
  timeline: [[{ type: 'timeline', time: undefined }]],
  changes: [
    [
      { type: 'changes', start: 'a', end: 'b', before: revision, after: revision, limit: 0 },
      'read keys a..b',
    ],
    [
      { type: 'changes', start: '', end: 'b', before: revision, after: revision, limit: 0 },
      'read keys \x01..b',
    ],
    [
      {
        type: 'changes',
        start: '\x01',
        end: undefined,
        before: revision,
        after: revision,
        limit: 0,
      },
      ...ALL,
    ],
  ],
  rights: [[{ type: 'rights', all: true }, 'admin'], [{ type: 'rights', all: false }]],
  authors: [[{ type: 'authors', revisions: [] }, 'sessions']],
  owners: [[{ type: 'owners', sessions: [SESSION], revisions: [] }, 'sessions']],
  treeHash: [[{ type: 'treeHash', path: [] }, 'operate']],
  treeBucket: [
    [{ type: 'treeBucket', path: [], level: 0, bucket: 0, after: undefined }, 'operate'],
  ],
  treeKeys: [[{ type: 'treeKeys', path: ['', ''], segment: 0, after: undefined }, 'operate']],
  resetTree: [[{ type: 'resetTree' }, 'operate']],
};

export function inWords(requirements: Requirements): string[] {
  return requirements.map((one) =>
    one.type === 'either' ? one.anyOf.map(permissionInWords).join(' or ') : permissionInWords(one),
  );
}

function permissionInWords(one: RequiredPermission): string {
  if (one.type === 'power') return one.power;
  if (one.type !== 'names') return `${one.type} ${one.type === 'user' ? one.user : one.session}`;
  const { kind, verb, start, end } = one;
  if (end === `${start}\0`) return `${verb} ${kind.slice(0, -1)} ${start}`;
  return `${verb} ${kind} ${start}..${end ?? ''}`;
}
