/** Users, roles, logins and quotas. */
import { NODE, ROOT, type LoginMethod, type Revision } from '../../../src/registry/index.ts';
import { activate, ANY, call, DATE, grant, leasePut, oneKey, put, putLogin } from '../commands.ts';
import { openSession, putQuota, putRole, putUser, remove, setGuest, text } from '../commands.ts';
import { times, TOKEN, txn, under } from '../commands.ts';
import { toBytes } from '../log-file.ts';
import type { Recorder, Scenario } from '../recorder.ts';
import { oneOfEach } from './samples.ts';

const AS_NODE = { login: NODE };
const COST = { salt: toBytes('salt'), log2N: 18, blockSize: 8, parallelism: 1 };
const PASSWORD = { ...TOKEN, ...COST, type: 'password' } as const;
const CERTIFICATE: LoginMethod = { type: 'certificate', name: 'client' };

/** Adds a user with a token, and returns the ids of both. */
export function addUser(log: Recorder, name: string, roles: readonly number[]): [number, number] {
  const user = log.expect('rights', putUser(name, { roles }), AS_NODE).id;
  return [user, log.expect('rights', putLogin(user), AS_NODE).id];
}

function records(log: Recorder): void {
  const { id: role, revision } = log.expect('rights', putRole('r', { auditsReads: true }));
  log.each([putRole('r'), putRole('root'), putRole(''), putRole('x', { id: ROOT.id })]);
  log.each([putRole('x', { id: 99 }), { ...putRole('x'), at: (revision + 1) as Revision }]);
  log.send({ ...putRole('s', { id: role, powers: ['backup'] }), at: revision });
  const wrong = [grant(oneKey('a'), { verbs: [] }), grant({ start: 'a', end: 'a' })];
  log.each(wrong.map((one) => putRole('x', { grants: [one] })));
  log.each(
    [101, 100].map((count) => putRole('x', { grants: times(count, () => grant(oneKey('a'))) })),
  );
  const [user, login] = addUser(log, 'u', [role]);
  log.each([putUser('u'), putUser('a:b'), putUser('v', { id: 99 }), putUser('v', { roles: [99] })]);
  const methods: LoginMethod[] = [PASSWORD, CERTIFICATE, CERTIFICATE, { ...PASSWORD, log2N: 0 }];
  methods.push(
    { ...PASSWORD, log2N: 1, blockSize: 2 ** 20 + 1 },
    { ...TOKEN, stored: toBytes('') },
  );
  methods.push(...[64, 65].map((length) => ({ ...PASSWORD, salt: toBytes(text(length)) })));
  log.each([...methods.map((method) => putLogin(user, 0, method)), putLogin(99)]);
  for (const id of [login, login]) {
    log.send({ ...putLogin(user), login: { id, user, endsAt: 0, method: TOKEN } });
  }
  for (const count of [4, 3]) log.send({ ...putUser('w'), methods: times(count, () => TOKEN) });
  log.each([setGuest([]), setGuest([99]), setGuest([ROOT.id, role]), setGuest([ROOT.id], 'other')]);
  const last = log.expect('rights', putLogin(user)).id;
  for (const [type, id] of [
    ['dropLogin', last],
    ['dropRole', role],
    ['dropUser', user],
  ] as const) {
    log.each([id, id, ROOT.id].map((one) => ({ type, at: ANY, id: one })));
  }
}

/** Sends one of each command as a guest, and as users with different permissions. */
function authorization(log: Recorder): void {
  log.send(activate());
  const kinds = ['keys', 'maps', 'tables', 'machines'] as const;
  const logins = [0];
  const roles = [
    ...(['read', 'write', 'lock'] as const).map((verb) => ({
      grants: kinds.map((kind) => grant({ start: 'a', end: 'u' }, { kind, verbs: [verb] })),
    })),
    ...(['sessions', 'operate', 'admin'] as const).map((power) => ({ powers: [power] })),
  ];
  for (const [i, role] of roles.entries()) {
    logins.push(addUser(log, `u${i}`, [log.expect('rights', putRole(`r${i}`, role)).id])[1]);
  }
  const others = log.session();
  log.expect('rights', setGuest([]));
  log.each([put('k'), { type: 'joined', commands: [log.encode(put('k'))] }]);
  log.send(put('k'), { login: 999 });
  log.send(put('k'), { login: logins[2]!, session: others });
  log.send(setGuest([log.expect('rights', putRole('none'), AS_NODE).id]), AS_NODE);
  for (const login of logins) {
    const session = log.session({ login });
    log.withoutCheckpoints(() => {
      for (const command of oneOfEach(log, others)) {
        // Below its level, a command cannot be sent with a login.
        if (log.has(command)) log.send(command, { login, session });
      }
    });
  }
}

function tokens(log: Recorder): void {
  log.note(DATE);
  const [admin, root] = addUser(log, 'admin', [ROOT.id]);
  const user = log.expect('rights', putUser('u', { maxSessions: 2 })).id;
  const login = log.expect('rights', putLogin(user, log.time + 5000)).id;
  const [opened, renewed, late] = [log.session(), log.session(), log.session()];
  if (log.level >= 4) {
    log.send({ type: 'claimSessions', opened: [opened], renewed: [renewed] }, { login });
  }
  log.expect('rights', setGuest([]));
  if (log.level >= 4) log.send({ type: 'claimSessions', opened: [], renewed: [late] }, { login });
  log.each(
    times(3, () => openSession()),
    { login },
  );
  log.send({ type: 'closeSession', session: opened }, { login });
  const child = log.expect('rights', putLogin(user, log.time + 9000), { login }).id;
  log.each([putLogin(admin), putLogin(user, 0, CERTIFICATE), putLogin(user)], { login });
  const replacing = { id: login, user, endsAt: log.time + 1, method: TOKEN };
  log.send({ ...putLogin(user), login: replacing }, { login: child });
  log.checkpoint();
  log.each([{ type: 'dropLogin', at: ANY, id: login }, putUser('admin', { id: admin })], {
    login: root,
  });
  log.send(openSession(), { login: child });
  // At the limit, a login with an end replaces the one that ends first.
  log.withoutCheckpoints(() => {
    const many = log.expect('rights', putUser('many'), AS_NODE).id;
    const ends = [...times(100, (i) => 9000 - i), 0, 8900, 8901];
    log.each(
      ends.map((endsAt) => putLogin(many, endsAt)),
      AS_NODE,
    );
  });
}

function quotas(log: Recorder): void {
  log.each([activate(), put('m/a', 'old'), putQuota('m/', 3), putQuota('', 0, 40)]);
  log.each([put('m/b'), put('m/c'), put('m/d'), txn([leasePut('m/d')])]);
  log.each([call(['keys.put', 'm/d', 'v']), txn([put('m/d'), remove('m/c')])]);
  log.edge(100, 0, (trial, length) => trial.accepts(put('other', text(length))));
  log.each([txn([{ type: 'increment', key: 'n', by: 1 }]), putQuota('m/', 1), put('m/a', 'new')]);
  log.send(txn([{ type: 'deleteRange', ...under('m') }, put('n')]));
  log.each([putQuota('m/', 0), putQuota('m/', 0), putQuota('\0', 1)]);
}

const sizedRole = (name: string, length: number) =>
  putRole(name, { grants: [grant({ start: text(length), end: undefined })] });

/** The size of all permissions: by their minimum, and by their share of the heap. */
function size(log: Recorder): void {
  log.limits({ maxKeyBytes: 65_535 });
  log.memory(1_000_000);
  log.send(sizedRole('a', 65_000));
  log.edge(1000, 1, (trial, length) => trial.accepts(sizedRole('b', length)));
  log.memoryEdge(sizedRole('c', 100));
  log.memory(1_000_000);
  log.send(sizedRole('d', 1));
  // The rejection names the highest limit.
  log.memory(2 ** 40, 2 ** 40);
  log.send(
    putRole('e', { grants: times(64, () => grant({ start: text(65_535), end: undefined })) }),
  );
}

export const PERMISSIONS: readonly Scenario[] = [
  { name: 'users and roles', since: 3, write: records },
  { name: 'authorization', since: 3, write: authorization },
  { name: 'logins', since: 3, write: tokens },
  { name: 'quotas', since: 3, write: quotas },
  { name: 'the size of permissions', since: 4, write: size },
];
