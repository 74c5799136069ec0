/** Roles, users and logins, as commands change them, and what they allow. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import {
  decodeQueryResponse,
  decodeCommand,
  encodeCommand,
  encodeQuery,
  type CommandHeader,
  type Grant,
  type LoginMethod,
  type NameKind,
  type RequiredPermission,
  type QueryResponse,
  type Revision,
  type SessionId,
  type Verb,
} from '../../src/registry/index.ts';
import { anyGrant, anyRightsCommand, NAMES } from './rights-generate.ts';
import { responseOf, bytes, rejected, resultOf, Rig } from './rig.ts';
import { idOf, keys, RightsRig, ROOT_ROLE } from './rights-rig.ts';
import { NOBODY } from './table-rig.ts';

const HEADER: CommandHeader = { session: NOBODY, sequence: 0, acknowledged: 0, node: 'a' };
const ADMIN: RequiredPermission = { type: 'power', power: 'admin' };
const READ_A = needed('read', 'a', 'a\0');

function needed(
  verb: Verb,
  start: string,
  end?: string,
  kind: NameKind = 'keys',
): RequiredPermission {
  return { type: 'names', kind, verb, start, end };
}

/** Whether one of the grants has this name. */
function isAllowed(grants: readonly Grant[], kind: NameKind, verb: Verb, name: string): boolean {
  const verbs = verb === 'lock' ? ['lock', 'write'] : [verb];
  return grants.some(
    (grant) =>
      grant.kind === kind &&
      grant.verbs.some((one) => verbs.includes(one)) &&
      grant.start <= name &&
      (grant.end === undefined || name < grant.end),
  );
}

test('[REG-11] commands that change rights are read as they were written', async () => {
  await fc.assert(
    fc.property(anyRightsCommand, (command) => {
      const sent = structuredClone(command);
      assert.deepEqual(decodeCommand(encodeCommand(HEADER, sent)).command, sent);
    }),
  );
});

test('[SM-120] a range is allowed if the grants of all roles together cover it', async () => {
  const permission = fc.record({
    kind: fc.constantFrom<NameKind>('keys', 'maps'),
    verb: fc.constantFrom<Verb>('read', 'write', 'lock'),
    from: fc.nat({ max: NAMES.length - 1 }),
    count: fc.nat({ max: NAMES.length }),
  });
  const valid = anyGrant.filter(
    ({ verbs, start, end }) => verbs.length > 0 && (end === undefined || start < end),
  );
  const rig = new RightsRig();
  rig.closed();
  const first = idOf(rig.putRole({ name: 'one' }));
  const second = idOf(rig.putRole({ name: 'two' }));
  const guest = idOf(rig.putRole({ name: 'guest' }));
  idOf(rig.guests(guest));
  const login = rig.userIn('user', first, second);
  const some = fc.array(valid, { maxLength: 3 });
  await fc.assert(
    fc.property(some, some, some, fc.array(permission), (one, two, all, required) => {
      idOf(rig.putRole({ id: first, name: 'one', grants: one }));
      idOf(rig.putRole({ id: second, name: 'two', grants: two }));
      idOf(rig.putRole({ id: guest, name: 'guest', grants: all }));
      for (const { kind, verb, from, count } of required) {
        const end = NAMES[from + count];
        const within = NAMES.slice(from, from + count);
        // Grants begin and end at these names, so names between two of them are like the first.
        const expected = (grants: readonly Grant[]): boolean =>
          within.every((name) => isAllowed(grants, kind, verb, name));
        const asked = needed(verb, NAMES[from]!, end, kind);
        assert.equal(rig.rights.may(login, asked), expected([...one, ...two, ...all]));
        assert.equal(rig.rights.may(0, asked), expected(all));
      }
    }),
  );
});

test('[SM-121] a change names the last one that it knows, and ids never return', () => {
  const rig = new RightsRig();
  const first = idOf(rig.putUser({ name: 'first' }));
  const { at } = rig.rights;
  const second = idOf(rig.putUser({ name: 'second' }, at));
  assert.match(rejected(rig.putUser({ name: 'third' }, at), 'rights-changed'), /revision/);
  idOf(rig.putUser({ id: second, name: 'renamed' }, rig.rights.at));
  assert.equal(rig.rights.userNamed('second'), undefined);
  assert.equal(rig.rights.userNamed('renamed')?.id, second);
  idOf(rig.do({ type: 'dropUser', at: rig.rights.at, id: second }));
  // As in a cluster that begins with a backup: its log is shorter than that of the first one.
  rig.index = 0;
  const third = idOf(rig.putUser({ name: 'third' }));
  assert.ok(first < second && second < third);
  rejected(rig.putUser({ name: 'first' }), 'invalid-argument');
  rejected(rig.putUser({ id: 99, name: 'other' }), 'not-found');
});

test('[SM-138] names of users may have a colon from level 4 on, and the role root stays', () => {
  const older = new Rig();
  older.machine.levelRaised(3, { index: older.index, term: 1, time: older.time });
  const user = { id: 0, name: 'ops:pw', roles: [], maxSessions: 0, writesPerSecond: 0 };
  const put = older.do({ type: 'putUser', at: older.machine.view.rights.at, user });
  assert.match(rejected(put, 'invalid-argument'), /no colon/);
  const plain = { ...user, name: 'ops' };
  resultOf(older.do({ type: 'putUser', at: older.machine.view.rights.at, user: plain }), 'rights');
  const rig = new RightsRig();
  rig.putUser({ name: 'system:master' });
  assert.equal(rig.rights.userNamed('system:master')?.name, 'system:master');
  const drop = rig.do({ type: 'dropRole', at: rig.rights.at, id: ROOT_ROLE });
  assert.match(rejected(drop, 'invalid-argument'), /built in/);
});

test('[SM-122] any client may do everything until guests lose the role root', () => {
  const rig = new RightsRig();
  const nobody = 0;
  assert.ok(rig.rights.isOpen && rig.rights.may(nobody, ADMIN));
  const login = rig.userWith('reader', [keys(['read'], 'a', 'b')]);
  assert.ok(rig.rights.may(login, ADMIN));
  const admin = rig.closed();
  assert.ok(!rig.rights.isOpen);
  assert.deepEqual(
    [nobody, login, admin, 99].map((one) => rig.rights.may(one, READ_A)),
    [false, true, true, false],
  );
  assert.deepEqual(
    [nobody, login, admin, 99].map((one) => rig.rights.may(one, ADMIN)),
    [false, false, true, false],
  );
});

test('[SM-123] some user can always change rights', () => {
  const rig = new RightsRig();
  rejected(rig.guests(), 'invalid-argument');
  const user = idOf(rig.putUser({ name: 'ops', roles: [ROOT_ROLE] }));
  const passing = idOf(rig.putLogin({ user, endsAt: 1e9 }));
  assert.match(rejected(rig.guests(), 'invalid-argument'), /login that has no end/);
  const login = idOf(rig.putLogin({ user, method: { type: 'certificate', name: 'ops' } }));
  idOf(rig.guests());
  const { at } = rig.rights;
  rejected(rig.do({ type: 'dropLogin', at, id: login }), 'invalid-argument');
  rejected(rig.do({ type: 'dropUser', at, id: user }), 'invalid-argument');
  rejected(rig.putUser({ id: user, name: 'ops' }), 'invalid-argument');
  rejected(rig.putLogin({ id: login, user, endsAt: 1e9 }), 'invalid-argument');
  assert.equal(rig.rights.at, at);
  idOf(rig.do({ type: 'dropLogin', at, id: passing }));
});

test('[SM-124] who loses a user or a role loses all that came with it', () => {
  const rig = new RightsRig();
  rig.closed();
  const role = idOf(rig.putRole({ name: 'reader', grants: [keys(['read'], 'a')] }));
  const login = rig.userIn('ann', role);
  idOf(rig.guests(role));
  assert.ok(rig.rights.may(login, READ_A) && rig.rights.may(0, READ_A));
  idOf(rig.do({ type: 'dropRole', at: rig.rights.at, id: role }));
  assert.ok(!rig.rights.may(login, READ_A) && !rig.rights.may(0, READ_A));
  assert.equal(rig.rights.loginsOf('ann')[0]?.id, login);
  const { id } = rig.rights.userNamed('ann')!;
  idOf(rig.do({ type: 'dropUser', at: rig.rights.at, id }));
  assert.equal(rig.rights.userOf(login), undefined);
  assert.deepEqual(rig.rights.loginsOf('ann'), []);
});

test('[SM-121] a name in certificates stands for one user, and a new login ends the last', () => {
  const rig = new RightsRig();
  const [ann, bob] = [idOf(rig.putUser({ name: 'ann' })), idOf(rig.putUser({ name: 'bob' }))];
  const method = { type: 'certificate', name: 'CN' } as const;
  const login = idOf(rig.putLogin({ user: ann, method }));
  assert.match(rejected(rig.putLogin({ user: bob, method }), 'invalid-argument'), /for user "ann"/);
  rejected(rig.putLogin({ id: login, user: bob, method }), 'not-found');
  const next = idOf(rig.putLogin({ id: login, user: ann, method }));
  assert.equal(rig.rights.certificateLogin('CN')?.id, next);
  assert.equal(rig.rights.userOf(login), undefined);
});

test('[SM-130] admins see all rights, users their own, and no user any secrets', () => {
  const rig = new RightsRig();
  const admin = rig.closed();
  const secret = bytes('secret'.padEnd(32));
  idOf(rig.do({ type: 'setGuest', at: rig.rights.at, roles: [], secret }));
  idOf(rig.do({ type: 'setGuest', at: rig.rights.at, roles: [], secret: bytes('later') }));
  assert.deepEqual(rig.rights.records.secret, secret);
  const ann = rig.userWith('ann', [keys(['read'], 'a', 'b')]);
  const user = rig.rights.userOf(ann)!;
  const verifier = { salt: secret, stored: secret, server: secret };
  const cost = { log2N: 15, blockSize: 8, parallelism: 1 };
  const password = idOf(rig.putLogin({ user, method: { type: 'password', ...verifier, ...cost } }));
  idOf(rig.putLogin({ user, method: { type: 'token', stored: secret, server: secret } }));
  const ask = (login: number, all: boolean): QueryResponse =>
    decodeQueryResponse(rig.machine.query(encodeQuery({ type: 'rights', all }), login));
  const names = (login: number, all: boolean): string[] => {
    const result = responseOf(ask(login, all), 'rights');
    assert.equal(result.user, rig.rights.userOf(login));
    const { users, roles, logins } = result.rights;
    return [...users.values(), ...roles.values(), ...logins.values()].map((record) =>
      'name' in record ? record.name : record.method.type,
    );
  };
  const methods = ['certificate', 'password', 'token'];
  assert.deepEqual(names(admin, true), ['admin', 'ann', 'ann', 'certificate', ...methods]);
  assert.deepEqual(names(ann, false), ['ann', 'ann', ...methods]);
  assert.deepEqual(names(0, false), []);
  rejected(ask(ann, true), 'denied');
  rejected(ask(password + 99, false), 'not-logged-in');
  for (const [login, all] of [
    [admin, true],
    [1, true],
    [ann, false],
  ] as const) {
    const request = encodeQuery({ type: 'rights', all });
    assert.ok(!Buffer.from(rig.machine.query(request, login)).includes('secret'));
  }
});

test('[SM-132] a user has at most 100 logins, and a role 100 grants', () => {
  const rig = new RightsRig();
  const user = idOf(rig.putUser({ name: 'ann' }));
  const hash = bytes('s'.padEnd(32));
  const method = { type: 'token', stored: hash, server: hash } as const;
  const logins = Array.from({ length: 100 }, () => idOf(rig.putLogin({ user, method })));
  assert.match(rejected(rig.putLogin({ user, method }), 'overloaded'), /100 logins of one user/);
  idOf(rig.putLogin({ id: logins[0]!, user, method }));
  idOf(rig.putLogin({ user: idOf(rig.putUser({ name: 'bob' })), method }));
  const grants = Array.from({ length: 101 }, () => keys(['read'], 'a'));
  rejected(rig.putRole({ grants }), 'overloaded');
  idOf(rig.putRole({ grants: grants.slice(1) }));
});

test('[SM-132] a login that ends first makes way for one that lasts longer', () => {
  const rig = new RightsRig();
  const user = idOf(rig.putUser({ name: 'ann' }));
  const hash = bytes('s'.padEnd(32));
  const method = { type: 'token', stored: hash, server: hash } as const;
  const end = 1e9;
  const logins = Array.from({ length: 100 }, (_, i) =>
    idOf(rig.putLogin({ user, method, endsAt: i < 2 ? end - i : 0 })),
  );
  rejected(rig.putLogin({ user, method, endsAt: end - 2 }), 'overloaded');
  rejected(rig.putLogin({ user, method }), 'overloaded');
  idOf(rig.putLogin({ user, method, endsAt: end }));
  const left = new Set(rig.rights.loginsOf('ann').map(({ id }) => id));
  assert.deepEqual(
    logins.filter((id) => !left.has(id)),
    [logins[1]],
  );
});

test('[SM-137] no user can keep nodes busy with logins that are costly to check', () => {
  const rig = new RightsRig();
  const user = idOf(rig.putUser({ name: 'ann' }));
  const hash = bytes('s'.padEnd(32));
  const usual = { type: 'password', salt: hash, stored: hash, server: hash } as const;
  const cost = { log2N: 15, blockSize: 8, parallelism: 1 };
  idOf(rig.putLogin({ user, method: { ...usual, ...cost } }));
  const bad: readonly LoginMethod[] = [
    { ...usual, ...cost, log2N: 19 },
    { ...usual, ...cost, log2N: 0 },
    { ...usual, ...cost, parallelism: 9 },
    { ...usual, ...cost, parallelism: 0 },
    { ...usual, ...cost, blockSize: 0 },
    { ...usual, ...cost, salt: new Uint8Array(1_000_000) },
    { ...usual, ...cost, stored: new Uint8Array(1_000_000) },
    { type: 'token', stored: hash, server: new Uint8Array(31) },
  ];
  for (const method of bad) rejected(rig.putLogin({ user, method }), 'invalid-argument');
  assert.equal(rig.rights.loginsOf('ann').length, 1);
});

test('[SM-126] a replica reports who made a revision, with a session or without one', () => {
  const rig = new RightsRig();
  const ada = rig.userWith('ada', [keys(['write'], 'a')]);
  const opening = { type: 'openSession', ttlMs: 1000, label: '', trapExits: false } as const;
  const opened = rig.do({ ...opening, metadata: bytes('') }, { login: ada });
  const { session } = resultOf(opened, 'session');
  const value = { value: bytes('1'), ttlMs: 0, ephemeral: false, lock: false };
  const put = { type: 'put', key: 'a', ...value } as const;
  const by = [{ login: ada }, { login: ada, session }, { login: 0 }, { login: 1 }];
  const revisions = by.map((header) => resultOf(rig.do(put, header), 'key').revision);
  const { owners } = responseOf(rig.ask({ type: 'owners', sessions: [], revisions }), 'owners');
  assert.deepEqual(
    owners.map(({ name }) => name),
    ['ada', 'ada', '', ''],
  );
  assert.deepEqual(owners[3], owners[2], 'a node is no user');
  const changes = { type: 'changes', start: 'a', end: undefined, limit: 0 } as const;
  const none = 0 as Revision;
  const listed = responseOf(rig.ask({ ...changes, before: none, after: none }), 'changes');
  assert.deepEqual(
    listed.revisions.map((one) => one.session),
    [0, 0, session, 0],
  );
});

test('[SM-126] a replica reports the owner of a session, also once it has ended', () => {
  const rig = new RightsRig();
  const ada = rig.userWith('ada', [keys(['read'], 'a')]);
  const request = { type: 'openSession', ttlMs: 1000, label: '', trapExits: false } as const;
  const open = (login: number): SessionId => {
    const result = rig.do({ ...request, metadata: bytes('') }, { login });
    return resultOf(result, 'session').session;
  };
  const [own, guests, nodes] = [open(ada), open(0), open(1)];
  const sessions = [own, guests, nodes, 999 as SessionId];
  const owners = (): unknown =>
    responseOf(rig.ask({ type: 'owners', sessions, revisions: [] }), 'owners').owners;
  const user = rig.rights.userNamed('ada')?.id;
  const expected = [
    { id: user, name: 'ada' },
    { id: 0, name: '' },
    { id: 1, name: '' },
    { id: 0, name: '' },
  ];
  assert.deepEqual(owners(), expected);
  rig.do({ type: 'closeSession', session: own });
  assert.deepEqual(owners(), expected);
  const many = {
    type: 'owners',
    sessions: Array<SessionId>(1001).fill(own),
    revisions: [],
  } as const;
  rejected(rig.ask(many), 'invalid-argument');
});

test('[ETCD-766] a user is not added if one of its logins is rejected', () => {
  const rig = new RightsRig();
  const method = { type: 'certificate', name: 'twice' } as const;
  const user = { id: 0, name: 'ann', roles: [], maxSessions: 0, writesPerSecond: 0 };
  const { at, records } = rig.rights;
  rejected(rig.do({ type: 'putUser', at, user, methods: [method, method] }), 'invalid-argument');
  assert.equal(rig.rights.records, records);
  const id = idOf(
    rig.do({ type: 'putUser', at, user, methods: [method, { ...method, name: 'other' }] }),
  );
  const logins = [...rig.rights.records.logins.values()].filter((login) => login.user === id);
  assert.deepEqual(
    logins.map((login) => login.id),
    [id + 1, id + 2],
  );
  assert.equal(rig.rights.records.lastId, id + 2);
});

test('[SM-121] a user that does not exist cannot be dropped', () => {
  const rig = new RightsRig();
  assert.equal(rig.do({ type: 'dropUser', at: rig.rights.at, id: 99 }).type, 'error');
});
