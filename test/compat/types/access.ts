/** Users, roles, logins and quotas. */
import * as hf from 'holdfast';
import { call, is, read, some } from './options.ts';

const { access } = some<hf.Registry>();
is<hf.ClusterAccess>(access);

const kinds: readonly hf.NameKind[] = ['keys', 'maps', 'tables', 'machines'];
const verbs: readonly hf.Verb[] = ['read', 'write', 'lock'];
const powers: readonly hf.ClusterPermission[] = ['sessions', 'operate', 'backup', 'admin'];
const range: hf.NamedRange = { kind: 'keys', key: 'a', prefix: 'a', start: 'a', end: 'b' };
const onNames: hf.NamesRight = { ...range, to: verbs };
const rights: readonly hf.Permission[] = [onNames, { kind: kinds[0]!, to: 'read' }, ...powers];
const limits: hf.UserLimits = { maxSessions: 1, writesPerSecond: 1 };
const user: hf.NewUserOptions = { ...call, ...limits, roles: [], password: '', certificate: '' };
const role: hf.NewRoleOptions = { ...call, auditsReads: true };
const expiry: hf.TokenOptions = { ...call, expires: '1d' };
const closing: hf.CloseAccessOptions = { ...call, guestRoles: ['public'] };
const quota: hf.QuotaLimits = { keys: 1, bytes: 1 };

export const logins: readonly hf.LoginOptions[] = [
  { user: 'ada', password: 'text' },
  { user: 'ada', password: () => 'text' },
  { user: 'ada', password: () => Promise.resolve('text') },
  { token: 'hf1' },
];
is<hf.ConnectOptions>({ endpoints: [], ...logins[0] });

is<Promise<void>[]>([
  access.addRole('team', role),
  access.grant('team', rights[0]!, call),
  access.revoke('team', rights[0]!, call),
  access.removeRole('team', call),
  access.addUser('ada', user),
  access.setPassword('ada', 'text', call),
  access.limitUser('ada', limits, call),
  access.grantRole('ada', 'team', call),
  access.revokeRole('ada', 'team', call),
  access.addCertificate('ada', 'name', call),
  access.removeLogin(1, call),
  access.removeUser('ada', call),
  access.setQuota('a/', quota, call),
  access.removeQuota('a/', call),
  access.enableAuth(closing),
  access.disableAuth(call),
]);

type Text = string | undefined;
type Count = number | undefined;

const made: hf.NewToken = await access.createToken('ada', expiry);
is<[string, number]>([made.token, made.id]);
const status: hf.AccessStatus = await access.status(read);
is<[boolean, readonly string[]]>([status.isOpen, status.guestRoles]);
const me: hf.Identity = await access.whoami(read);
is<[Text, string, Count]>([me.user, me.login, me.endsInMs]);
is<(readonly hf.RoleDetails[])[]>([me.roles, me.guestRoles, await access.roles(read)]);
const details = some<hf.RoleDetails>();
is<[string, readonly string[], boolean]>([details.name, details.powers, details.auditsReads]);
const grant: hf.GrantDetails = details.grants[0]!;
is<Text[]>([grant.kind, ...grant.to, grant.key, grant.prefix, grant.start, grant.end]);
const ada: hf.UserDetails = (await access.users(read))[0]!;
is<[string, readonly string[], number]>([ada.name, ada.roles, ada.sessions]);
is<Count[]>([ada.maxSessions, ada.writesPerSecond]);
const login: hf.LoginDetails = ada.logins[0]!;
is<[number, string, Text, Count]>([login.id, login.type, login.certificate, login.endsInMs]);
const used: hf.QuotaDetails = (await access.quotas(read))[0]!;
is<[string, number, number]>([used.prefix, used.keys, used.bytes]);
is<Count[]>([used.maxKeys, used.maxBytes]);
const owner: hf.SessionOwner = (await access.ownersOf([1], read))[0]!;
is<[Text, boolean]>([owner.user, owner.isGuest]);
is<readonly hf.SessionOwner[]>(await access.authorsOf([1], read));

const page: hf.SessionKeysOptions = { ...read, limit: 1, after: 'a' };
const session: hf.SessionWithKeys = (await some<hf.Registry>().session(1, page))!;
is<[Count, readonly string[]]>([session.remainingMs, session.keyNames]);
hf.op.put('a', 'b', { owner: some<hf.Session>() });
is<hf.ErrorCode[]>(['denied', 'not-logged-in', 'rights-changed', 'lease-taken']);
is<hf.ServerTls>({ ...some<hf.ServerTls>(), clientCertificates: 'optional' });
is<Partial<hf.ServiceLimits>>({ maxWatchesPerUser: 1, maxWatchBytesPerUser: 1 });
