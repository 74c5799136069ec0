import {
  levelFor,
  MalformedBytesError,
  supports,
  type ByteReader,
  type ByteWriter,
} from '../../../base/index.ts';
import type { Revision } from '../basics.ts';
import type {
  Grant,
  Login,
  LoginMethod,
  ClusterPermission,
  Quota,
  RightsResponse,
  RightsCommand,
  RightsRecords,
  RightsResult,
  Role,
  User,
  Verb,
} from '../rights-types.ts';
import type { CommandForm, CommandForms } from './command-form.ts';
import { readCount, readNumbers, readOptional, writeNumbers, writeOptional } from './format.ts';

/** The type number of a permission change's result. It goes on the wire and into snapshots. */
export const RightsResultTag = { rights: 14 } as const;
/** The type number of the `rights` query, and of the response to it. */
export const RightsQueryTag = { rights: 36 } as const;

/** A kind's number is its index here: add new ones at the end. */
const KINDS: readonly Grant['kind'][] = ['keys', 'maps', 'tables', 'machines'];
/** Verbs and powers are encoded as bit sets: the index in each list is the bit number. */
const VERBS: readonly Verb[] = ['read', 'write', 'lock'];
const POWERS: readonly ClusterPermission[] = ['sessions', 'operate', 'backup', 'admin'];
const AUDITED = 1 << POWERS.length;
const LOGIN_METHODS: readonly LoginMethod['type'][] = ['password', 'token', 'certificate'];

type FormOf<Type extends RightsCommand['type']> = CommandForm<
  Extract<RightsCommand, { readonly type: Type }>
>;

const common = { level: levelFor('authorization'), isLogged: true } as const;

export const rightsForms: CommandForms<RightsCommand> = {
  putRole: {
    ...common,
    number: 32,
    write: (writer, { at, role }) => writeRole(writer.varint(at), role),
    read: (reader) => ({ type: 'putRole', at: readAt(reader), role: readRole(reader) }),
  },
  dropRole: dropForm(33, 'dropRole'),
  putUser: {
    ...common,
    number: 34,
    levelOf: ({ methods }) =>
      methods === undefined ? levelFor('authorization') : levelFor('userWithLogins'),
    write(writer, { at, user, methods }) {
      writeUser(writer.varint(at), user);
      if (methods !== undefined) writer.varint(methods.length);
      for (const method of methods ?? []) writeLoginMethod(writer, method);
    },
    read(reader, level) {
      const command = { type: 'putUser', at: readAt(reader), user: readUser(reader) } as const;
      if (!supports(level, 'userWithLogins') || reader.remaining === 0) return command;
      const methods = Array.from({ length: readCount(reader, 2) }, () => readLoginMethod(reader));
      return { ...command, methods };
    },
  },
  dropUser: dropForm(35, 'dropUser'),
  putLogin: {
    ...common,
    number: 36,
    write: (writer, { at, login }) => writeLogin(writer.varint(at), login),
    read: (reader) => ({ type: 'putLogin', at: readAt(reader), login: readLogin(reader) }),
  },
  dropLogin: dropForm(37, 'dropLogin'),
  setGuest: {
    ...common,
    number: 38,
    write: (writer, { at, roles, secret }) => writeGuest(writer.varint(at), roles, secret),
    read(reader) {
      const at = readAt(reader);
      return { type: 'setGuest', at, ...readGuest(reader) };
    },
  },
  putQuota: {
    ...common,
    number: 39,
    write: (writer, { at, quota }) => writeQuota(writer.varint(at), quota),
    read: (reader) => ({ type: 'putQuota', at: readAt(reader), quota: readQuota(reader) }),
  },
};

function dropForm<Type extends 'dropRole' | 'dropUser' | 'dropLogin'>(
  number: number,
  type: Type,
): FormOf<Type> {
  const form: CommandForm<{ type: Type; at: Revision; id: number }> = {
    ...common,
    number,
    write(writer, { at, id }) {
      writer.varint(at).varint(id);
    },
    read: (reader) => ({ type, at: readAt(reader), id: reader.varint() }),
  };
  return form as unknown as FormOf<Type>;
}

function readAt(reader: ByteReader): Revision {
  return reader.varint() as Revision;
}

function writeRole(writer: ByteWriter, role: Role): void {
  const powers = writeBits(POWERS, role.powers) | (role.auditsReads ? AUDITED : 0);
  writer.varint(role.id).byteString(role.name).u8(powers).varint(role.grants.length);
  for (const grant of role.grants) writeGrant(writer, grant);
}

function readRole(reader: ByteReader): Role {
  const id = reader.varint();
  const name = reader.byteString();
  const flags = reader.u8();
  const powers = readBits(POWERS, flags & ~AUDITED);
  const auditsReads = (flags & AUDITED) !== 0;
  const grants: Grant[] = [];
  for (let left = readCount(reader, 4); left > 0; left--) grants.push(readGrant(reader));
  return { id, name, powers, auditsReads, grants };
}

function writeGrant(writer: ByteWriter, { kind, verbs, start, end }: Grant): void {
  writer.u8(KINDS.indexOf(kind)).u8(writeBits(VERBS, verbs)).byteString(start);
  writeOptional(writer, end);
}

function readGrant(reader: ByteReader): Grant {
  const kind = oneOf(KINDS, reader.u8());
  const verbs = readBits(VERBS, reader.u8());
  return { kind, verbs, start: reader.byteString(), end: readOptional(reader) };
}

function writeUser(writer: ByteWriter, user: User): void {
  writeNumbers(writer.varint(user.id).byteString(user.name), user.roles);
  writer.varint(user.maxSessions).varint(user.writesPerSecond);
}

function readUser(reader: ByteReader): User {
  const id = reader.varint();
  const name = reader.byteString();
  const roles = readNumbers(reader);
  return { id, name, roles, maxSessions: reader.varint(), writesPerSecond: reader.varint() };
}

function writeLogin(writer: ByteWriter, { id, user, endsAt, method }: Login): void {
  writeLoginMethod(writer.varint(id).varint(user).varint(endsAt), method);
}

function writeLoginMethod(writer: ByteWriter, method: LoginMethod): void {
  writer.u8(LOGIN_METHODS.indexOf(method.type));
  if (method.type === 'certificate') {
    writer.byteString(method.name);
    return;
  }
  if (method.type === 'password') {
    writer.bytes(method.salt).u8(method.log2N).u8(method.blockSize).u8(method.parallelism);
  }
  writer.bytes(method.stored).bytes(method.server);
}

function readLogin(reader: ByteReader): Login {
  const id = reader.varint();
  const user = reader.varint();
  const endsAt = reader.varint();
  return { id, user, endsAt, method: readLoginMethod(reader) };
}

function readLoginMethod(reader: ByteReader): LoginMethod {
  const type = oneOf(LOGIN_METHODS, reader.u8());
  if (type === 'certificate') return { type, name: reader.byteString() };
  if (type === 'token') return { type, stored: readCopy(reader), server: readCopy(reader) };
  const salt = readCopy(reader);
  const log2N = reader.u8();
  const blockSize = reader.u8();
  const parallelism = reader.u8();
  const cost = { log2N, blockSize, parallelism };
  return { type, salt, ...cost, stored: readCopy(reader), server: readCopy(reader) };
}

function writeGuest(writer: ByteWriter, roles: readonly number[], secret: Uint8Array): void {
  writeNumbers(writer, roles);
  writer.bytes(secret);
}

function readGuest(reader: ByteReader): { roles: readonly number[]; secret: Uint8Array } {
  return { roles: readNumbers(reader), secret: readCopy(reader) };
}

function writeQuota(writer: ByteWriter, { prefix, maxKeys, maxBytes }: Quota): void {
  writer.byteString(prefix).varint(maxKeys).varint(maxBytes);
}

function readQuota(reader: ByteReader): Quota {
  return { prefix: reader.byteString(), maxKeys: reader.varint(), maxBytes: reader.varint() };
}

/** Writes all permissions, for snapshots and to compare replicas. */
export function writeRights(writer: ByteWriter, rights: RightsRecords): void {
  writer.varint(rights.at).varint(rights.lastId);
  writeGuest(writer, rights.guest, rights.secret);
  writeAll(writer, rights.roles, writeRole);
  writeAll(writer, rights.users, writeUser);
  writeAll(writer, rights.logins, writeLogin);
  writeAll(writer, rights.quotas, writeQuota);
}

export function readRights(reader: ByteReader): RightsRecords {
  const at = readAt(reader);
  const lastId = reader.varint();
  const { roles: guest, secret } = readGuest(reader);
  const roles = readAll(reader, readRole, idOf);
  const users = readAll(reader, readUser, idOf);
  const logins = readAll(reader, readLogin, idOf);
  const quotas = readAll(reader, readQuota, ({ prefix }) => prefix);
  return { at, lastId, guest, secret, roles, users, logins, quotas };
}

/**
 * Writes the end date and parent of each login, which level 4 added. Only snapshots contain them.
 */
export function writeLoginTerms(writer: ByteWriter, { logins }: RightsRecords): void {
  for (const { endDate = 0, parent = 0 } of logins.values()) writer.varint(endDate).varint(parent);
}

export function readLoginTerms(reader: ByteReader, rights: RightsRecords): RightsRecords {
  const logins = new Map(rights.logins);
  for (const login of logins.values()) {
    const [endDate, parent] = [reader.varint(), reader.varint()];
    logins.set(login.id, {
      ...login,
      ...(endDate === 0 ? {} : { endDate }),
      ...(parent === 0 ? {} : { parent }),
    });
  }
  return { ...rights, logins };
}

function writeAll<T>(
  writer: ByteWriter,
  records: ReadonlyMap<unknown, T>,
  write: (writer: ByteWriter, record: T) => void,
): void {
  writer.varint(records.size);
  for (const record of records.values()) write(writer, record);
}

function readAll<Key, T>(
  reader: ByteReader,
  read: (reader: ByteReader) => T,
  keyOf: (record: T) => Key,
): ReadonlyMap<Key, T> {
  const records = new Map<Key, T>();
  for (let left = readCount(reader, 3); left > 0; left--) {
    const record = read(reader);
    records.set(keyOf(record), record);
  }
  return records;
}

function idOf({ id }: { readonly id: number }): number {
  return id;
}

/** Reads a byte array as a copy, because permissions outlive the buffer that they are read from. */
function readCopy(reader: ByteReader): Uint8Array {
  return new Uint8Array(reader.bytes());
}

function writeBits<T>(all: readonly T[], some: readonly T[]): number {
  return all.reduce((bits, one, at) => (some.includes(one) ? bits | (1 << at) : bits), 0);
}

function readBits<T>(all: readonly T[], bits: number): readonly T[] {
  if (bits >= 1 << all.length) throw new MalformedBytesError(`flags ${bits} of ${all.join()}`);
  return all.filter((_, at) => (bits & (1 << at)) !== 0);
}

function oneOf<T>(all: readonly T[], number: number): T {
  const one = all[number];
  if (one === undefined) throw new MalformedBytesError(`none of ${all.join()} has ${number}`);
  return one;
}

/** Writes the result of a permission change, after its type tag. */
export function writeRightsResult(writer: ByteWriter, { revision, id }: RightsResult): void {
  writer.varint(revision).varint(id);
}

/** Writes the response to a `rights` query, after its type tag. */
export function writeRightsResponse(writer: ByteWriter, response: RightsResponse): void {
  writer
    .varint(response.revision)
    .varint(response.time)
    .varint(response.login)
    .varint(response.user);
  writeRights(writer, response.rights);
  for (const { keys, bytes } of response.taken) writer.varint(keys).varint(bytes);
  for (const count of response.sessions) writer.varint(count);
}

/** Reads the response to a `rights` query, after its type tag and revision. */
export function readRightsResponse(reader: ByteReader, revision: Revision): RightsResponse {
  const time = reader.varint();
  const login = reader.varint();
  const user = reader.varint();
  const rights = readRights(reader);
  const taken = Array.from(rights.quotas, () => {
    return { keys: reader.varint(), bytes: reader.varint() };
  });
  const sessions = Array.from(rights.users, () => reader.varint());
  return { type: 'rights', revision, time, login, user, rights, taken, sessions };
}
