/** Random requests over names that a restricted user may and may not see. */
import * as fc from 'fast-check';
import { levelFor } from '../../src/base/index.ts';
import {
  EXCLUSIVE,
  queueKey,
  type FencingToken,
  type Grant,
  type LeaseQuery,
  type RegistryCommand,
  type RegistryQuery,
  type Revision,
  type SessionId,
  type TxnOp,
} from '../../src/registry/index.ts';
import { derivedLease, leaseWith } from '../../src/registry/schema/lease-id.ts';
import { queueEntryKey } from '../../src/registry/schema/lock-queue-keys.ts';
import {
  mapEntryPrefix,
  mapKey,
  noticePrefix,
  RIGHTS_KEY,
  tableEntryKey,
} from '../../src/registry/schema/reserved-keys.ts';
import { bytes, NONE } from './rig.ts';

/** The permissions of the user who observes. */
export const GRANTS: readonly Grant[] = [
  { kind: 'keys', verbs: ['read', 'write'], start: 'own/', end: 'own0' },
  { kind: 'keys', verbs: ['lock'], start: 'lock/', end: 'lock0' },
  { kind: 'keys', verbs: ['write'], start: 'write/', end: 'write0' },
  { kind: 'maps', verbs: ['read', 'write'], start: 'own/', end: 'own0' },
  { kind: 'tables', verbs: ['read', 'write'], start: 'own/', end: 'own0' },
];
export const VISIBLE: readonly string[] = ['own/', 'own/a', 'own/b'];
/** The first three are the nearest names outside of the visible range. */
export const HIDDEN: readonly string[] = ['own', 'own.', 'own0', 'pay/a'];
/** The user may lock or write these keys, but not read their values. */
export const UNREADABLE: readonly string[] = ['lock/a', 'write/a'];
export const NAMES: readonly string[] = [...VISIBLE, ...HIDDEN, ...UNREADABLE];

/** Sessions that exist in both worlds. The last one is the observer's, the others are foreign. */
export const SESSIONS = [30, 31, 32] as SessionId[];

const ANY = 0 as Revision;
const session = fc.constantFrom(...SESSIONS);
const small = fc.integer({ min: 0, max: 3 });
const revision = fc.oneof(fc.constant(0), fc.nat(60)) as fc.Arbitrary<Revision>;
const token = fc.nat(60) as fc.Arbitrary<FencingToken>;
export const value: fc.Arbitrary<Uint8Array> = fc.constantFrom('', '1', '22', 'text').map(bytes);

const name = fc.oneof(fc.constantFrom(...VISIBLE), fc.constantFrom(...NAMES));
/** Clients read maps, tables, notices and lock queues by the keys under which they are stored. */
const storedKey = fc.oneof(
  { weight: 5, arbitrary: name },
  name.map(mapKey),
  name.map(mapEntryPrefix),
  name.map((table) => tableEntryKey(table, 'k')),
  fc.tuple(name, session).map(([lock, id]) => queueEntryKey(lock, id)),
  fc.tuple(name, session).map(([lock, id]) => queueKey(lock, id)),
  session.map(noticePrefix),
  fc.constantFrom('', '\x01', RIGHTS_KEY),
);
export const range: fc.Arbitrary<{ start: string; end: string | undefined }> = fc.oneof(
  fc.constantFrom({ start: 'own/', end: 'own0' }, { start: 'lock/', end: 'lock0' }),
  storedKey.map((start) => ({ start, end: `${start}\xff` })),
  fc.record({ start: storedKey, end: fc.option(storedKey, { nil: undefined }) }),
);

function withRange<Rest extends object>(
  rest: fc.Arbitrary<Rest>,
): fc.Arbitrary<Rest & { start: string; end: string | undefined }> {
  return fc.tuple(range, rest).map(([bounds, fields]) => ({ ...fields, ...bounds }));
}

type Generators = {
  readonly [Type in RegistryQuery['type']]: fc.Arbitrary<
    Omit<Extract<RegistryQuery, { type: Type }>, 'type'>
  >;
};

const select = fc.record({
  countOnly: fc.boolean(),
  descending: fc.boolean(),
  sortBy: fc.constantFrom('key', 'value', 'modRevision'),
  minModRevision: revision,
  maxModRevision: fc.constant(ANY),
  minCreateRevision: fc.constant(ANY),
  maxCreateRevision: revision,
});
const plainRange = withRange(fc.record({ limit: small, keysOnly: fc.boolean(), revision }));
const afterSession = fc.integer({ min: SESSIONS[0]! - 1, max: SESSIONS.at(-1)! });

export const QUERY_GENERATORS: Generators = {
  get: fc.record({ key: storedKey }),
  range: fc.oneof(
    plainRange,
    fc.tuple(plainRange, select).map(([query, selected]) => ({ ...query, select: selected })),
  ),
  lockQueue: fc.record({ name, after: small, limit: small }),
  lockPlace: fc.record({ name, session, token }),
  locks: withRange(fc.record({ limit: small })),
  sessions: fc.record({ after: afterSession, limit: fc.nat(1) }),
  session: fc.record({
    session: fc.constantFrom(0 as SessionId, ...SESSIONS),
    lease: session.map((id) => derivedLease(id, levelFor('leaseIdSpace'))),
    after: fc.constant(''),
    limit: small,
  }),
  stats: fc.constant({}),
  limits: fc.constant({}),
  machine: fc.record({ machine: name, body: value }),
  pastLocks: withRange(fc.record({ revision, limit: small })),
  pastQueue: fc.record({ name, revision, after: small, limit: small }),
  pastSessions: fc.record({ revision, after: afterSession, limit: small }),
  timeline: fc.record({ time: fc.option(fc.nat(3_000), { nil: undefined }) }),
  changes: withRange(fc.record({ before: revision, after: fc.constant(ANY), limit: small })),
  rights: fc.record({ all: fc.boolean() }),
  authors: fc.record({ revisions: fc.array(revision, { maxLength: 2 }) }),
  grants: fc.record({ holders: fc.array(fc.record({ name, session, token }), { maxLength: 2 }) }),
  owners: fc.record({ sessions: fc.array(session), revisions: fc.array(revision) }),
  treeHash: fc.constant({ path: [] }),
  treeBucket: fc.constant({ path: [], level: 0, bucket: 0, after: undefined }),
  treeKeys: fc.constant({ path: ['', ''], segment: 0, after: undefined }),
  resetTree: fc.constant({}),
};

/** One query of each type. */
export const everyQuery: fc.Arbitrary<RegistryQuery[]> = fc.tuple(
  ...Object.entries(QUERY_GENERATORS).map(([type, fields]: [string, fc.Arbitrary<object>]) =>
    fields.map((rest) => ({ type, ...rest }) as RegistryQuery),
  ),
);

export const leaseQuery: fc.Arbitrary<LeaseQuery> = fc.oneof(
  fc.record({ type: fc.constant('keepAlive'), sessions: fc.array(session) }),
  fc.record({
    type: fc.constant('leases'),
    renew: fc.boolean(),
    areSessions: fc.boolean(),
    leases: fc.array(
      fc.oneof(
        session.map(leaseWith),
        session.map((id) => derivedLease(id, levelFor('leaseIdSpace'))),
      ),
    ),
  }),
);

/** Commands that name only these keys, locks, maps and tables. */
export function commandOn(names: readonly string[]): fc.Arbitrary<RegistryCommand> {
  const key = fc.constantFrom(...names);
  const put = { key, value, ttlMs: fc.constantFrom(0, 0, 500), ephemeral: fc.boolean() };
  const one = key.map((start) => ({ start, end: `${start}\0` }));
  const op: fc.Arbitrary<TxnOp> = fc.oneof(
    fc.record({ type: fc.constant('put'), ...put }),
    fc.record({ type: fc.constantFrom('get', 'delete'), key }),
    fc.record({ type: fc.constant('increment'), key, by: small }),
    one.map((bounds) => ({ type: 'deleteRange', ...bounds }) as const),
  );
  const compare = fc
    .tuple(one, value)
    .map(
      ([bounds, operand]) => ({ ...bounds, target: 'value', operator: 'equal', operand }) as const,
    );
  const ops = fc.array(op, { maxLength: 2 });
  const inMap = { map: key, created: fc.constant(ANY) };
  const inTable = { table: key, key: fc.constant('k') };
  return fc.oneof(
    { weight: 3, arbitrary: fc.record({ type: fc.constant('put'), ...put, lock: fc.boolean() }) },
    fc.record({ type: fc.constantFrom('delete', 'persist'), key }),
    key.map((lock) => {
      return { type: 'lock', name: lock, wait: true, metadata: NONE, terms: EXCLUSIVE } as const;
    }),
    fc.record({ type: fc.constant('unlock'), name: key, session, token }),
    fc.record({
      type: fc.constant('txn'),
      compares: fc.array(compare, { maxLength: 1 }),
      success: ops,
      failure: ops,
    }),
    fc.record({
      type: fc.constant('openMap'),
      ...inMap,
      persist: fc.constant(true),
      prune: fc.constant(false),
    }),
    fc.record({ type: fc.constant('mapPut'), ...inMap, key: fc.constant('k'), value }),
    fc.record({ type: fc.constant('mapRemove'), ...inMap, key: fc.constant('k') }),
    fc.record({ type: fc.constant('openTable'), table: key, linked: fc.constant(false) }),
    fc.record({
      type: fc.constant('tableStore'),
      ...inTable,
      value,
      connect: fc.constant(undefined),
    }),
    fc.record({ type: fc.constant('tableErase'), ...inTable }),
  );
}
