import {
  allocateShortLived,
  ByteWriter,
  FIRST_LEVEL,
  levelFor,
  MalformedBytesError,
  supports,
  type ByteReader,
} from '../../../base/index.ts';
import type { CommandHeader, FencingToken, RegistryCommand } from '../types.ts';
import type { SessionId } from '../basics.ts';
import { readLease, writeLease } from '../lease-id.ts';
import type { RegistryLimits } from '../cluster-limits.ts';
import { claimSessionsForm } from './claims.ts';
import { bareForm, type CommandForm, type CommandForms } from './command-form.ts';
import { compactForm } from './compact.ts';
import { withFence, withFences } from './fence.ts';
import {
  FIRST_VERSION,
  openReader,
  readNumbers,
  versionOfLevel,
  writeNumbers,
  writeVersion,
} from './format.ts';
import { MAX_COMMAND_ITEMS, type OversizedCommand, TooManyItemsError } from './item-limit.ts';
import {
  levelOfLimits,
  levelOfSomeLimits,
  readLimits,
  readSomeLimits,
  writeLimits,
  writeSomeLimits,
} from './limits.ts';
import { readTerms, writeTerms } from './lock.ts';
import { batchForm, countParts, MAX_BATCH_BYTES, MAX_PART_BYTES, readParts } from './batch.ts';
import { machineForms } from './machine.ts';
import { mapForms } from './map.ts';
import { machineMaintenanceForms } from './machine-maintenance.ts';
import { memoryLimitForm } from './memory-limit.ts';
import { offsetAfterLogin, LOGIN_TAG, loginBefore, withLogin } from './login.ts';
import { rightsForms } from './rights.ts';
import { readSessionRequest, writeSessionRequest } from './session.ts';
import { tableForms } from './table.ts';
import { treeForms } from './tree.ts';
import { bytesOfTxn, levelOfTxn, readTxn, writeTxn } from './txn.ts';
import {
  NEWEST_VERSION,
  OPENING,
  OPENING_VERSION,
  ORDERED,
  ORDERED_VERSION,
  readHeader,
  readTag,
} from './header.ts';
import { writeOpening } from './opening.ts';

/** A command with its header. */
export interface DecodedCommand {
  readonly header: CommandHeader;
  readonly command: RegistryCommand;
}

/** The buffer space that is reserved for a command's header and numeric fields. */
const FIXED_BYTES = 64;
/** The buffer space that is reserved for encoded limits. They usually take less. */
const LIMITS_BYTES = 128;
/** The buffer space that is reserved for an opening, with its description of the client. */
const OPENING_BYTES = 192;
const EPHEMERAL = 1;
const LOCK = 2;
const KEEP_TTL = 4;

const forms: CommandForms<RegistryCommand> = {
  put: withFence({
    number: 1,
    mayJoin: true,
    bufferHint: ({ key, value }) => key.length + value.length,
    levelOf: ({ keepTtl }) => (keepTtl === true ? levelFor('keepTtl') : FIRST_LEVEL),
    write(writer, command) {
      writer.byteString(command.key).bytes(command.value).f64(command.ttlMs);
      const kept = command.keepTtl === true ? KEEP_TTL : 0;
      writer.u8((command.ephemeral ? EPHEMERAL : 0) | (command.lock ? LOCK : 0) | kept);
    },
    read(reader, level) {
      const key = reader.byteString();
      const value = reader.bytes();
      const ttlMs = reader.f64();
      const flags = reader.u8();
      const known = EPHEMERAL | LOCK | (supports(level, 'keepTtl') ? KEEP_TTL : 0);
      if (flags > known) throw new MalformedBytesError(`put flags ${flags}`);
      const ephemeral = (flags & EPHEMERAL) !== 0;
      const lock = (flags & LOCK) !== 0;
      const put = { type: 'put', key, value, ttlMs, ephemeral, lock } as const;
      return (flags & KEEP_TTL) === 0 ? put : { ...put, keepTtl: true };
    },
  }),
  delete: withFence({
    number: 2,
    mayJoin: true,
    bufferHint: ({ key }) => key.length,
    write(writer, { key }) {
      writer.byteString(key);
    },
    read: (reader) => ({ type: 'delete', key: reader.byteString() }),
  }),
  persist: withFence({
    number: 3,
    mayJoin: true,
    bufferHint: ({ key }) => key.length,
    write(writer, { key }) {
      writer.byteString(key);
    },
    read: (reader) => ({ type: 'persist', key: reader.byteString() }),
  }),
  lock: {
    number: 4,
    mayJoin: true,
    bufferHint: ({ name, metadata }) => name.length + metadata.length,
    levelOf: ({ reportsDelay }) => (reportsDelay === true ? levelFor('entryDelays') : FIRST_LEVEL),
    write(writer, { name, wait, metadata, terms, reportsDelay }) {
      writer.byteString(name).boolean(wait).bytes(metadata);
      writeTerms(writer, terms);
      if (reportsDelay === true) writer.boolean(true);
    },
    read(reader, level) {
      const name = reader.byteString();
      const wait = reader.boolean();
      const metadata = reader.bytes();
      const terms = readTerms(reader);
      const isPlain = reader.remaining === 0 || !supports(level, 'entryDelays');
      if (isPlain) return { type: 'lock', name, wait, metadata, terms };
      if (!reader.boolean()) throw new MalformedBytesError('a lock ends with a flag that is unset');
      return { type: 'lock', name, wait, metadata, terms, reportsDelay: true };
    },
  },
  unlock: {
    number: 5,
    mayJoin: true,
    bufferHint: ({ name }) => name.length,
    write(writer, { name, session, token }) {
      writer.byteString(name).varint(session).varint(token);
    },
    read(reader) {
      const name = reader.byteString();
      const session = reader.varint() as SessionId;
      return { type: 'unlock', name, session, token: reader.varint() as FencingToken };
    },
  },
  breakLock: {
    number: 6,
    isLogged: true,
    bufferHint: ({ name, reason }) => name.length + reason.length,
    write(writer, { name, token, reason }) {
      writer.byteString(name).varint(token).byteString(reason);
    },
    read(reader) {
      const name = reader.byteString();
      const token = reader.varint() as FencingToken;
      return { type: 'breakLock', name, token, reason: reader.byteString() };
    },
  },
  openSession: {
    number: 7,
    bufferHint: ({ label, metadata }) => label.length + metadata.length,
    write: writeSessionRequest,
    read: (reader) => ({ type: 'openSession', ...readSessionRequest(reader) }),
  },
  openLease: {
    number: 40,
    level: levelFor('leases'),
    bufferHint: ({ label, metadata }) => label.length + metadata.length,
    write(writer, command) {
      writeLease(writer, command.lease);
      writeSessionRequest(writer, command);
    },
    read: (reader) => ({
      type: 'openLease',
      lease: readLease(reader),
      ...readSessionRequest(reader),
    }),
  },
  closeSession: {
    number: 8,
    isLogged: true,
    levelOf: ({ ifHeld }) => (ifHeld === undefined ? FIRST_LEVEL : levelFor('conditionalClose')),
    write(writer, { session, ifHeld }) {
      writer.varint(session);
      if (ifHeld !== undefined) writer.byteString(ifHeld.name).varint(ifHeld.token);
    },
    read(reader, level) {
      const plain = { type: 'closeSession', session: reader.varint() as SessionId } as const;
      if (reader.remaining === 0 || !supports(level, 'conditionalClose')) return plain;
      const ifHeld = { name: reader.byteString(), token: reader.varint() as FencingToken };
      return { ...plain, ifHeld };
    },
  },
  expireSessions: {
    number: 9,
    leaderOnly: true,
    bufferHint: ({ sessions }) => sessions.length * 8,
    write(writer, { sessions }) {
      writeNumbers(writer, sessions);
    },
    read: (reader) => ({ type: 'expireSessions', sessions: readNumbers(reader) as SessionId[] }),
  },
  tick: { ...bareForm(10, 'tick'), leaderOnly: true },
  compact: compactForm,
  txn: withFences({
    number: 12,
    mayJoin: true,
    levelOf: levelOfTxn,
    maxItems: ({ maxTxnOps }) => maxTxnOps,
    bufferHint: bytesOfTxn,
    write: writeTxn,
    read: readTxn,
  }),
  ...tableForms,
  ...mapForms,
  ...treeForms,
  setLimits: {
    number: 29,
    leaderOnly: true,
    levelOf: ({ limits }) => levelOfLimits(limits),
    bufferHint: () => LIMITS_BYTES,
    write(writer, { limits }) {
      writeLimits(writer, limits);
    },
    read: (reader) => ({ type: 'setLimits', limits: readLimits(reader) }),
  },
  changeLimits: {
    number: 30,
    level: levelFor('changeLimits'),
    levelOf: ({ limits }) => levelOfSomeLimits(limits),
    isLogged: true,
    bufferHint: () => LIMITS_BYTES,
    write(writer, { limits }) {
      writeSomeLimits(writer, limits);
    },
    read: (reader) => ({ type: 'changeLimits', limits: readSomeLimits(reader) }),
  },
  setMemoryLimit: memoryLimitForm,
  claimSessions: claimSessionsForm,
  ...rightsForms,
  ...machineForms,
  ...machineMaintenanceForms,
  joined: batchForm,
};

/** The encoding of each command type, indexed by its type number. */
const formsByNumber: (CommandForm<RegistryCommand> | undefined)[] = [];
for (const form of Object.values(forms)) formsByNumber[form.number] = form;

const typesByNumber = new Map(
  Object.entries(forms).map(([type, { number }]) => [number, type as RegistryCommand['type']]),
);

const formsOfRights = new Set<unknown>(Object.values(rightsForms));

/** The header of commands without an acting session: the leader's own commands, and batches. */
export const BARE_HEADER: CommandHeader = {
  session: 0 as SessionId,
  sequence: 0,
  acknowledged: 0,
  node: '',
};

/**
 * Encodes a command for `apply`. Values are not checked: `apply` rejects a bad TTL, for example.
 */
export function encodeCommand(header: CommandHeader, command: RegistryCommand): Uint8Array {
  const form: CommandForm<RegistryCommand> = forms[command.type];
  const { node, after, opening } = header;
  const ofHeader = node.length + (opening === undefined ? 0 : OPENING_BYTES);
  const capacity = FIXED_BYTES + ofHeader + (form.bufferHint?.(command) ?? 0);
  const writer = new ByteWriter(capacity, allocateShortLived(capacity));
  const needed = opening ? OPENING_VERSION : after ? ORDERED_VERSION : 0;
  writeVersion(writer, Math.max(versionOf(form, command), needed));
  writer.varint(header.session).varint(header.sequence).varint(header.acknowledged);
  writer.byteString(node);
  if (opening !== undefined) writeOpening(writer.u8(OPENING), opening);
  if (after === undefined) writer.u8(form.number);
  else
    writer
      .u8(form.number + ORDERED)
      .varint(after.session)
      .varint(after.sequence);
  form.write(writer, command);
  return withLogin(header.login ?? 0, writer.finish());
}

/** Encodes commands as a batch. Pass the response to `splitResults`. */
export function encodeBatch(commands: readonly Uint8Array[]): Uint8Array {
  const bytes = encodeCommand(BARE_HEADER, { type: 'joined', commands });
  // A batch has the version of its newest command; see `isValidBatch`.
  for (const command of commands) if (command[0]! > bytes[0]!) bytes[0] = command[0]!;
  return bytes;
}

function versionOf(form: CommandForm<RegistryCommand>, command: RegistryCommand): number {
  const { level = FIRST_LEVEL } = form;
  return versionOfLevel(
    form.levelOf === undefined ? level : Math.max(level, form.levelOf(command)),
  );
}

/**
 * Decodes a command, with the login before it. Throws `NewerFormatError` for one that only a newer
 * release knows, and `MalformedBytesError` for any other bytes that `encodeCommand` cannot have
 * made. Byte arrays in the command are views.
 */
export function decodeCommand(bytes: Uint8Array): DecodedCommand {
  return decodeWithin(bytes, undefined) as DecodedCommand;
}

/**
 * Like `decodeCommand`, but stops at the first list that exceeds the command's item limit. A
 * command in a batch has no login prefix, and inherits `loginOfBatch`.
 */
export function decodeWithin(
  bytes: Uint8Array,
  limits: RegistryLimits | undefined,
  loginOfBatch?: number,
): DecodedCommand | OversizedCommand {
  const start = loginOfBatch === undefined ? offsetAfterLogin(bytes) : 0;
  const login = loginOfBatch ?? loginBefore(bytes, start);
  const reader = openReader(bytes, 'command', NEWEST_VERSION, start);
  const version = bytes[start]!;
  const header = readHeader(reader, login);
  const tag = readTag(reader, version, header);
  const form = formsByNumber[tag] ?? unknown(tag);
  // A session's id is the index of its log entry, so a batch cannot open one.
  if (header.opening !== undefined && (form.mayJoin !== true || loginOfBatch !== undefined)) {
    throw new MalformedBytesError(`command ${tag} cannot open a session here`);
  }
  if (limits !== undefined) reader.itemsLeft = form.maxItems?.(limits) ?? MAX_COMMAND_ITEMS;
  const maxItems = reader.itemsLeft;
  let command: RegistryCommand;
  try {
    command = form.read(reader, levelOfVersion(version));
  } catch (error) {
    if (!(error instanceof TooManyItemsError)) throw error;
    return { header, isTxn: form === forms.txn, items: maxItems - reader.itemsLeft, maxItems };
  }
  // If the version byte is too low for the command, older releases reject it as unknown. This
  // release must do the same, or replicas would diverge.
  if (version < versionOf(form, command)) unknown(tag);
  reader.end();
  return { header, command };
}

/**
 * The level that a cluster needs before this command may enter its log. A command that this release
 * does not know counts as one of the first level, and `decodeCommand` reports what is wrong with
 * it.
 */
export function levelForCommand(bytes: Uint8Array): number {
  const start = offsetAfterLogin(bytes);
  const level = levelOfVersion(bytes[start] ?? 0);
  return start === 0 ? level : Math.max(level, levelFor('authorization'));
}

function levelOfVersion(version: number): number {
  const isOfLaterLevel = version > FIRST_VERSION && version <= NEWEST_VERSION;
  return isOfLaterLevel ? version - FIRST_VERSION + FIRST_LEVEL : FIRST_LEVEL;
}

/**
 * Classifies a client's command for the node that receives it. Rejected: leader-only commands,
 * commands with a login prefix (which only nodes write) or of a newer release, invalid batches, and
 * bytes without a readable header. Logged with their sender: operator commands. `apply` checks the
 * rest of the command.
 */
export function useOfCommand(bytes: Uint8Array): 'refused' | 'passed' | 'logged' {
  const tag = ownTagOf(bytes);
  if (tag === undefined || tag === LOGIN_TAG || bytes[0]! > NEWEST_VERSION) return 'refused';
  const form = formsByNumber[tag];
  if (form?.leaderOnly === true) return 'refused';
  if (form === forms.joined && !isValidBatch(bytes)) return 'refused';
  return form?.isLogged === true ? 'logged' : 'passed';
}

/** Reads only the type. Returns undefined if that is unreadable or unknown. */
export function typeOfCommand(bytes: Uint8Array): RegistryCommand['type'] | undefined {
  return typesByNumber.get(afterHeader(bytes, offsetAfterLogin(bytes), readTag) ?? 0);
}

export function opensSession(bytes: Uint8Array): boolean {
  return ownTagOf(bytes) === forms.openSession.number;
}

export function expiresSessions(bytes: Uint8Array): boolean {
  return ownTagOf(bytes) === forms.expireSessions.number;
}

/**
 * Whether a batch is valid. Nodes check only the level of the whole batch, so a command of a later
 * level inside it would stop the members that do not know that command.
 */
function isValidBatch(bytes: Uint8Array): boolean {
  const mayJoin = (part: Uint8Array): boolean =>
    part.length <= MAX_PART_BYTES &&
    formsByNumber[ownTagOf(part) ?? 0]?.mayJoin === true &&
    part[0]! <= bytes[0]!;
  return bytes.length <= MAX_BATCH_BYTES && commandsInBatch(bytes)?.every(mayJoin) === true;
}

/**
 * Classifies a log command: `guests` if it sets the guest's roles, `users` if it changes roles,
 * users or logins, and undefined otherwise, including for quotas.
 */
export function rightsChangeIn(bytes: Uint8Array): 'guests' | 'users' | undefined {
  const form = formsByNumber[afterHeader(bytes, offsetAfterLogin(bytes), readTag) ?? 0];
  if (form === forms.setGuest) return 'guests';
  return form !== forms.putQuota && formsOfRights.has(form) ? 'users' : undefined;
}

/** About how long a command's names, keys and values are. */
export function lengthHint(command: RegistryCommand): number {
  const form: CommandForm<RegistryCommand> = forms[command.type];
  return form.bufferHint?.(command) ?? 0;
}

/** Whether a command may be part of a batch. */
export function isBatchable({ type }: RegistryCommand): boolean {
  return forms[type].mayJoin === true;
}

/** Whether only the leader may propose the command, so that nodes reject it from clients. */
export function isReservedForLeader({ type }: RegistryCommand): boolean {
  return forms[type].leaderOnly === true;
}

/** The commands in a batch; undefined for other commands, and for unreadable bytes. */
export function commandsInBatch(bytes: Uint8Array): readonly Uint8Array[] | undefined {
  return readBatch(bytes, readParts);
}

/** The number of commands in a batch; 1 for other commands. */
export function countCommands(bytes: Uint8Array): number {
  return readBatch(bytes, countParts) ?? 1;
}

function readBatch<T>(bytes: Uint8Array, read: (reader: ByteReader) => T): T | undefined {
  const start = offsetAfterLogin(bytes);
  // A batch has no acting session, so most other commands are recognized without decoding.
  if (bytes[start + 1] !== 0) return undefined;
  if (!supports(levelOfVersion(bytes[start] ?? 0), 'batches')) return undefined;
  return afterHeader(bytes, start, (reader, version) => {
    // A batch opens no session either, and an opening is slow to read.
    if (bytes[reader.offset] === OPENING) return undefined;
    return readTag(reader, version) === forms.joined.number ? read(reader) : undefined;
  });
}

/**
 * Whether a command's header, after the login prefix if any, is readable. The header's format is
 * the same in every version.
 */
export function hasHeader(bytes: Uint8Array): boolean {
  return afterHeader(bytes, offsetAfterLogin(bytes), (reader) => reader.u8()) !== undefined;
}

/** The number of the command's type; undefined if its header cannot be read. */
function ownTagOf(bytes: Uint8Array): number | undefined {
  return afterHeader(bytes, 0, readTag);
}

function afterHeader<T>(
  bytes: Uint8Array,
  start: number,
  read: (reader: ByteReader, version: number) => T,
): T | undefined {
  try {
    const reader = openReader(bytes, 'command', Infinity, start);
    reader.varint(); // session
    reader.varint(); // sequence
    reader.varint(); // acknowledged
    reader.skipBytes(); // node
    return read(reader, bytes[start]!);
  } catch (error) {
    if (error instanceof MalformedBytesError) return undefined;
    throw error;
  }
}

function unknown(tag: number): never {
  throw new MalformedBytesError(`no command has the number ${tag}`);
}
