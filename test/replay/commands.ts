/** Short ways to write the commands of scenarios. */
import {
  CommandKind,
  EXCLUSIVE,
  leaseWith,
  type Grant,
  type KeyRange,
  type LeasePut,
  type LockTerms,
  type LoginMethod,
  type RangeQuery,
  type RegistryCommand,
  type Revision,
  type Role,
  type SessionId,
  type TxnCompare,
  type TxnOp,
  type User,
} from '../../src/registry/index.ts';
import { queueKey } from '../../src/registry/schema/index.ts';
import { toBytes } from './log-file.ts';
import { MACHINE, type Step } from './scripted-machine.ts';

type Command<Type> = Extract<RegistryCommand, { type: Type }>;
type Fields<Type> = Partial<Command<Type>>;

/** The revision that stands for the latest one, or for any. */
export const ANY = 0 as Revision;
/** A date for leaders' clocks: 1 January 2030. */
export const DATE = 1_893_456_000_000;

/** A string with this many characters. */
export function text(length: number): string {
  return 'x'.repeat(length);
}

export function times<T>(count: number, make: (i: number) => T): T[] {
  return Array.from({ length: count }, (_, i) => make(i));
}

export function put(key: string, value = 'v', more: Fields<'put'> = {}): Command<'put'> {
  const defaults = { ttlMs: 0, ephemeral: false, lock: false };
  return { type: 'put', key, value: toBytes(value), ...defaults, ...more };
}

export function remove(key: string): Command<'delete'> {
  return { type: 'delete', key };
}

export function lock(name: string, terms: Partial<LockTerms> = {}, wait = true): Command<'lock'> {
  return { type: 'lock', name, wait, metadata: toBytes('m'), terms: { ...EXCLUSIVE, ...terms } };
}

export function openSession(more: Fields<'openSession'> = {}): Command<'openSession'> {
  const defaults = { ttlMs: 5000, label: 'l', metadata: toBytes('m'), trapExits: true };
  return { type: 'openSession', ...defaults, ...more };
}

export function openLease(id: number, more: Fields<'openSession'> = {}): Command<'openLease'> {
  return { ...openSession(more), type: 'openLease', lease: leaseWith(id) };
}

export function openTable(table: string, linked = false): Command<'openTable'> {
  return { type: 'openTable', table, linked };
}

export function store(key: string, more: Fields<'tableStore'> = {}): Command<'tableStore'> {
  return { type: 'tableStore', table: 't', key, value: toBytes('v'), connect: undefined, ...more };
}

export function openMap(map: string, more: Fields<'openMap'> = {}): Command<'openMap'> {
  return { type: 'openMap', map, created: ANY, persist: true, prune: false, ...more };
}

export function mapPut(map: string, key: string, value = 'v'): Command<'mapPut'> {
  return { type: 'mapPut', map, created: ANY, key, value: toBytes(value) };
}

export function txn(
  success: readonly TxnOp[],
  compares: readonly TxnCompare[] = [],
  failure: readonly TxnOp[] = [],
): Command<'txn'> {
  return { type: 'txn', compares, success, failure };
}

export function oneKey(key: string): KeyRange {
  return { start: key, end: `${key}\0` };
}

/** The keys that begin with `name/`. */
export function under(name: string): KeyRange {
  return { start: `${name}/`, end: `${name}0` };
}

/** The compare with which a client checks that its session still holds a lock. */
export function fence(name: string, session: SessionId, token: number): TxnCompare {
  const keys = oneKey(queueKey(name, session));
  return { ...keys, target: 'createRevision', operator: 'equal', operand: token };
}

export function get(key: string): TxnOp {
  return { type: 'get', key };
}

export function range(keys: KeyRange, more: Partial<RangeQuery> = {}): RangeQuery {
  return { type: 'range', ...keys, limit: 0, keysOnly: false, revision: ANY, ...more };
}

export function selected(keys: KeyRange, more: Partial<RangeQuery['select']>, limit = 0): TxnOp {
  const bounds = { minModRevision: ANY, maxModRevision: ANY };
  const created = { minCreateRevision: ANY, maxCreateRevision: ANY };
  const order = { countOnly: false, sortBy: 'key', descending: false } as const;
  return range(keys, { limit, select: { ...bounds, ...created, ...order, ...more } });
}

/** A transaction that is rejected if `revision` is compacted. */
export function readAt(revision: number): Command<'txn'> {
  return txn([range(oneKey('none'), { revision: revision as Revision })]);
}

export function leasePut(key: string, more: Partial<LeasePut> = {}): LeasePut {
  const owner = { lease: leaseWith(0), isSession: false };
  return { type: 'leasePut', key, value: toBytes('v'), ttlMs: 0, ...owner, ...more };
}

export function activate(version = 1, mayGrow = true, name: string = MACHINE): RegistryCommand {
  return { type: 'setMachines', versions: new Map([[name, version]]), mayGrow };
}

/** A machine's command of any kind. A string is taken as JSON, and other content is encoded. */
export function message(kind: number, content: unknown): Command<'machine'> {
  const json = typeof content === 'string' ? content : JSON.stringify(content);
  const body = Buffer.from(String.fromCharCode(kind) + json);
  return { type: 'machine', machine: MACHINE, needs: 1, body };
}

export function call(...steps: readonly Step[]): Command<'machine'> {
  return message(CommandKind.own, steps);
}

export function putRole(name: string, more: Partial<Role> = {}): Command<'putRole'> {
  const role = { id: 0, name, powers: [], auditsReads: false, grants: [], ...more };
  return { type: 'putRole', at: ANY, role };
}

export function grant(keys: KeyRange, more: Partial<Grant> = {}): Grant {
  return { kind: 'keys', verbs: ['read', 'write', 'lock'], ...keys, ...more };
}

export function putUser(name: string, more: Partial<User> = {}): Command<'putUser'> {
  const user = { id: 0, name, roles: [], maxSessions: 0, writesPerSecond: 0, ...more };
  return { type: 'putUser', at: ANY, user };
}

export const TOKEN: Extract<LoginMethod, { type: 'token' }> = {
  type: 'token',
  stored: toBytes(text(32)),
  server: toBytes(text(32)),
};

export function putLogin(
  user: number,
  endsAt = 0,
  method: LoginMethod = TOKEN,
): Command<'putLogin'> {
  return { type: 'putLogin', at: ANY, login: { id: 0, user, endsAt, method } };
}

export function putQuota(prefix: string, maxKeys: number, maxBytes = 0): Command<'putQuota'> {
  return { type: 'putQuota', at: ANY, quota: { prefix, maxKeys, maxBytes } };
}

export function setGuest(roles: readonly number[], secret = 'secret'): Command<'setGuest'> {
  return { type: 'setGuest', at: ANY, roles, secret: toBytes(secret) };
}
