/**
 * Encodes and decodes responses: version, tag, id, fields, and the payload last, as in requests.
 */
import { recoveryIn, type BackupStatus, type Outcome } from '../base/index.ts';
import {
  ByteReader,
  ByteWriter,
  MalformedBytesError,
  oneLine,
  readErrorFields,
  unreachable,
  writeErrorFields,
} from '../base/index.ts';
import { readReplicaStatus, writeReplicaStatus } from './replica-codec.ts';
import { readAddresses } from '../wire/index.ts';
import { REQUEST_OVERHEAD_BYTES } from './limits.ts';
import {
  NO_PAYLOAD,
  readPayload,
  readTag,
  writeBeforePayload,
  writeHeader,
} from './message-header.ts';
import type {
  BackupOrigin,
  LeaderNotice,
  LevelReport,
  MachineReport,
  StateReport,
  MemberStatus,
  Response,
  StatusReport,
} from './requests.ts';

const BAD_ID = "the node's response misuses id 0; check that its release is compatible";

const OK = 1;
const ERROR = 2;
const STATUS = 3;
const WATCH_STARTED = 4;
const WATCH_EVENTS = 5;
const WATCH_ENDED = 6;
const LEADER = 7;
const BACKUP_STARTED = 8;
const BACKUP_CHUNK = 9;

type WatchEnd = Extract<Response, { type: 'watchEnded' }>['code'];
const OUTCOMES: readonly Outcome[] = ['not-applied', 'unknown'];
const WATCH_ENDS: readonly WatchEnd[] = ['compacted', 'overrun', 'stopped', 'no-such-machine'];
const MEMBER_ROLES: readonly MemberStatus['role'][] = ['voter', 'learner'];

/**
 * Writes a response without its payload. The caller appends `responsePayload`, so that events are
 * encoded once for many watches, without a copy for each.
 */
export function writeResponseFields(writer: ByteWriter, response: Response): void {
  writeFields(writer, response);
  if ('payload' in response) writeBeforePayload(writer);
}

function writeFields(writer: ByteWriter, response: Response): void {
  switch (response.type) {
    case 'ok':
      writeHeader(writer, OK, response.id);
      return;
    case 'error':
      writeHeader(writer, ERROR, response.id);
      writer.text(response.code);
      writer.text(response.message).u8(OUTCOMES.indexOf(response.outcome));
      writer.text(response.leader);
      if (response.fields) writeErrorFields(writer, response.fields);
      return;
    case 'status':
      writeHeader(writer, STATUS, response.id);
      writeStatus(writer, response.status);
      writeLevels(writer, response.status);
      writer.text(response.status.open ?? '');
      writeState(writer, response.status.state);
      writer.text(response.status.slowDisk ?? '').text(response.status.certificate ?? '');
      writeStatusExtensions(writer, response.status);
      return;
    case 'watchStarted':
      writeHeader(writer, WATCH_STARTED, response.id);
      writer.varint(response.revision);
      return;
    case 'watchEvents':
      writeHeader(writer, WATCH_EVENTS, response.id);
      return;
    case 'watchEnded':
      writeHeader(writer, WATCH_ENDED, response.id);
      writer.u8(WATCH_ENDS.indexOf(response.code)).varint(response.resumeFrom);
      writer.text(response.message);
      return;
    case 'backupStarted':
      writeHeader(writer, BACKUP_STARTED, response.id);
      writeOrigin(writer, response.origin);
      return;
    case 'backupChunk':
      writeHeader(writer, BACKUP_CHUNK, response.id);
      return;
    case 'leader':
      writeHeader(writer, LEADER, response.id);
      writer.text(response.address);
      writer.varint(response.level ?? 0);
      if (response.members !== undefined) writer.text(response.members.join());
      return;
    default:
      unreachable(response);
  }
}

export function responsePayload(response: Response): Uint8Array {
  return 'payload' in response ? response.payload : NO_PAYLOAD;
}

/** Encodes a response as one message in its own buffer. */
export function encodeResponse(response: Response): Uint8Array {
  const payload = responsePayload(response);
  const writer = new ByteWriter(REQUEST_OVERHEAD_BYTES + payload.length);
  writeResponseFields(writer, response);
  return writer.raw(payload).finish();
}

/** Decodes one message; payloads are views of `bytes`. Throws `MalformedBytesError`. */
export function decodeResponse(bytes: Uint8Array): Response {
  const reader = new ByteReader(bytes);
  const tag = readTag(reader);
  const id = reader.varint();
  const response = decodeFields(reader, tag, id);
  if (id === 0 && response.type !== 'leader') throw new MalformedBytesError(BAD_ID);
  return response;
}

function decodeFields(reader: ByteReader, tag: number, id: number): Response {
  switch (tag) {
    case OK:
      return { type: 'ok', id, payload: readPayload(reader) };
    case ERROR: {
      const code = reader.text();
      const message = reader.text();
      const outcome = oneOf(OUTCOMES, reader.u8());
      const error = { type: 'error', id, code, message, outcome, leader: reader.text() } as const;
      return reader.remaining > 0 ? { ...error, fields: readErrorFields(reader) } : error;
    }
    case STATUS:
      return { type: 'status', id, status: readStatus(reader) };
    case WATCH_STARTED:
      return { type: 'watchStarted', id, revision: reader.varint() };
    case WATCH_EVENTS:
      return { type: 'watchEvents', id, payload: readPayload(reader) };
    case WATCH_ENDED: {
      const code = oneOf(WATCH_ENDS, reader.u8());
      const resumeFrom = reader.varint();
      return { type: 'watchEnded', id, code, resumeFrom, message: line(reader) };
    }
    case BACKUP_STARTED:
      return { type: 'backupStarted', id, origin: readOrigin(reader) };
    case BACKUP_CHUNK:
      return { type: 'backupChunk', id, payload: readPayload(reader) };
    case LEADER:
      if (id !== 0) throw new MalformedBytesError(BAD_ID);
      return leaderNotice(reader);
    default:
      throw new MalformedBytesError(`unknown response type ${tag}`);
  }
}

function leaderNotice(reader: ByteReader): LeaderNotice {
  const notice = { type: 'leader', id: 0, address: reader.text() } as const;
  const level = reader.varint();
  const members = reader.remaining > 0 ? readAddresses(reader.text()) : undefined;
  return { ...notice, ...(level === 0 ? {} : { level }), ...(members && { members }) };
}

function oneOf<T>(values: readonly T[], index: number): T {
  const value = values[index];
  if (value === undefined) throw new MalformedBytesError(`unknown enum value: ${index}`);
  return value;
}

function writeOrigin(writer: ByteWriter, origin: BackupOrigin): void {
  writer.text(origin.clusterName).text(origin.clusterId).text(origin.node);
  writer.varint(origin.revision).varint(origin.index).varint(origin.clusterTime);
}

function readOrigin(reader: ByteReader): BackupOrigin {
  return {
    clusterName: line(reader),
    clusterId: line(reader),
    node: line(reader),
    revision: reader.varint(),
    index: reader.varint(),
    clusterTime: reader.varint(),
  };
}

function writeStatus(writer: ByteWriter, status: StatusReport): void {
  writer.text(status.id).text(status.address).text(status.role).varint(status.term);
  writer.text(status.leader).text(status.leaderAddress);
  writer.varint(status.commitIndex).varint(status.appliedIndex);
  writer.varint(status.snapshotIndex).varint(status.lastIndex).varint(status.revision);
  writer.text(status.store).text(status.storeId).text(status.clusterName).text(status.clusterId);
  writer.text(status.unhealthy).varint(status.members.length);
  for (const member of status.members) {
    writer.text(member.id).text(member.address).u8(MEMBER_ROLES.indexOf(member.role));
  }
}

/** Writes the cluster level, then each member's release and highest level. */
function writeLevels(writer: ByteWriter, { level, members }: StatusReport): void {
  writer.boolean(level !== undefined);
  if (level === undefined) return;
  writer.text(level.release).varint(level.level).varint(level.newestLevel).text(level.waitsFor);
  for (const { release, newestLevel } of members) {
    writer.text(release ?? '').varint(newestLevel ?? 0);
  }
}

/**
 * Writes `ready` and all status fields added after it. Fields are identified by position, so
 * without `ready` none is written.
 */
function writeStatusExtensions(writer: ByteWriter, status: StatusReport): void {
  const { ready, missing, removed, machines = [], electionTimeoutMs = 0 } = status;
  if (ready === undefined) return;
  writer
    .boolean(ready)
    .text(missing ?? '')
    .boolean(removed === true)
    .varint(machines.length);
  for (const machine of machines) writeMachine(writer, machine);
  writer.varint(electionTimeoutMs).boolean(status.plainNodes === true);
  const { nearLimits = [], droppedMachines = [], skippedEntries = [] } = status;
  writer.varint(nearLimits.length);
  for (const text of nearLimits) writer.text(text);
  writer.varint(droppedMachines.length);
  for (const { name, isNeeded } of droppedMachines) writer.text(name).boolean(isNeeded);
  writer.varint(skippedEntries.length);
  for (const token of skippedEntries) writer.text(token);
  for (const { deadLetters = 0, oldestEffectMs = 0, divergedAt = 0 } of machines) {
    writer.varint(deadLetters).varint(oldestEffectMs).varint(divergedAt);
  }
  writer.boolean(status.replica !== undefined);
  if (status.replica !== undefined) writeReplicaStatus(writer, status.replica);
  writer.text(status.blockedLoop ?? '');
  for (const { migrationFailed } of machines) writer.boolean(migrationFailed === true);
  writer.boolean(status.backups !== undefined);
  if (status.backups === undefined) return;
  const { address, problem, otherCluster, savedAt, lagMs } = status.backups;
  writer.text(address).text(problem).text(otherCluster);
  writer.varint(Math.floor(savedAt)).varint(Math.floor(lagMs));
  writer.text(status.backups.yielded ?? '');
}

function readBackups(reader: ByteReader): BackupStatus {
  const texts = { address: line(reader), problem: line(reader), otherCluster: line(reader) };
  const status = { ...texts, savedAt: reader.varint(), lagMs: reader.varint() };
  const yielded = reader.remaining === 0 ? '' : line(reader);
  return yielded === '' ? status : { ...status, yielded };
}

function writeMachine(writer: ByteWriter, machine: MachineReport): void {
  const { name, version, newest, waitsFor, bytes, timers, effects, lacksHandler } = machine;
  writer.text(name).varint(version).varint(newest).text(waitsFor);
  writer.varint(bytes).varint(timers).varint(effects).boolean(lacksHandler);
}

function readMachine(reader: ByteReader): MachineReport {
  return {
    name: line(reader),
    version: reader.varint(),
    newest: reader.varint(),
    waitsFor: line(reader),
    bytes: reader.varint(),
    timers: reader.varint(),
    effects: reader.varint(),
    lacksHandler: reader.boolean(),
  };
}

function withHealth(reader: ByteReader, machine: MachineReport): MachineReport {
  if (reader.remaining === 0) return machine;
  const [deadLetters, oldestEffectMs] = [reader.varint(), reader.varint()];
  return { ...machine, deadLetters, oldestEffectMs, divergedAt: reader.varint() };
}

/** Reads a list, or returns an empty one if the message ends here. */
function readList<T>(reader: ByteReader, read: (reader: ByteReader) => T): T[] {
  const count = reader.remaining === 0 ? 0 : reader.varint();
  return Array.from({ length: count }, () => read(reader));
}

function writeState(writer: ByteWriter, state: StateReport | undefined): void {
  writer.boolean(state !== undefined);
  if (state === undefined) return;
  writer.varint(state.usedBytes).varint(state.limitBytes).text(state.smallest);
}

function readState(reader: ByteReader): StateReport | undefined {
  if (reader.remaining === 0 || !reader.boolean()) return undefined;
  return { usedBytes: reader.varint(), limitBytes: reader.varint(), smallest: line(reader) };
}

function readStatus(reader: ByteReader): StatusReport {
  const status = readLevels(reader, readBasicStatus(reader));
  const open = line(reader);
  const state = readState(reader);
  const slowDisk = reader.remaining === 0 ? '' : line(reader);
  const certificate = reader.remaining === 0 ? '' : line(reader);
  const ready = reader.remaining === 0 ? undefined : reader.boolean();
  const missing = reader.remaining === 0 ? '' : line(reader);
  const removed = reader.remaining > 0 && reader.boolean();
  const listed = readList(reader, readMachine);
  const electionTimeoutMs = reader.remaining === 0 ? 0 : reader.varint();
  const plainNodes = reader.remaining > 0 && reader.boolean();
  const near = readList(reader, line);
  const dropped = readList(reader, () => ({ name: line(reader), isNeeded: reader.boolean() }));
  const skippedEntries = readList(reader, line);
  const described = listed.map((machine) => withHealth(reader, machine));
  const replica = reader.remaining > 0 && reader.boolean() && readReplicaStatus(reader);
  const blockedLoop = reader.remaining === 0 ? '' : line(reader);
  const machines = described.map((one): MachineReport =>
    reader.remaining > 0 && reader.boolean() ? { ...one, migrationFailed: true } : one,
  );
  const backups = reader.remaining > 0 && reader.boolean() && readBackups(reader);
  return {
    ...status,
    ...(open === '' ? {} : { open }),
    ...(state === undefined ? {} : { state }),
    ...(slowDisk === '' ? {} : { slowDisk }),
    ...(certificate === '' ? {} : { certificate }),
    ...(ready === undefined ? {} : { ready }),
    ...(missing === '' ? {} : { missing }),
    ...(removed ? { removed } : {}),
    ...(machines.length === 0 ? {} : { machines }),
    ...(electionTimeoutMs === 0 ? {} : { electionTimeoutMs }),
    ...(plainNodes ? { plainNodes } : {}),
    ...(near.length === 0 ? {} : { nearLimits: near }),
    ...(dropped.length === 0 ? {} : { droppedMachines: dropped }),
    ...(skippedEntries.length === 0 ? {} : { skippedEntries }),
    ...(replica && { replica: { ...replica, ...recoveryIn(status.clusterId) } }),
    ...(blockedLoop === '' ? {} : { blockedLoop }),
    ...(backups && { backups }),
  };
}

function readLevels(reader: ByteReader, status: StatusReport): StatusReport {
  if (!reader.boolean()) return status;
  const level: LevelReport = {
    release: line(reader),
    level: reader.varint(),
    newestLevel: reader.varint(),
    waitsFor: line(reader),
  };
  const members = status.members.map((member): MemberStatus => {
    const release = line(reader);
    const newestLevel = reader.varint();
    return release === '' ? member : { ...member, release, newestLevel };
  });
  return { ...status, members, level };
}

function readBasicStatus(reader: ByteReader): StatusReport {
  return {
    id: line(reader),
    address: line(reader),
    role: line(reader),
    term: reader.varint(),
    leader: line(reader),
    leaderAddress: line(reader),
    commitIndex: reader.varint(),
    appliedIndex: reader.varint(),
    snapshotIndex: reader.varint(),
    lastIndex: reader.varint(),
    revision: reader.varint(),
    store: line(reader),
    storeId: line(reader),
    clusterName: line(reader),
    clusterId: line(reader),
    unhealthy: line(reader),
    members: readMembers(reader),
  };
}

function readMembers(reader: ByteReader): MemberStatus[] {
  const members: MemberStatus[] = [];
  for (let count = reader.varint(); count > 0; count--) {
    const id = line(reader);
    const address = line(reader);
    members.push({ id, address, role: oneOf(MEMBER_ROLES, reader.u8()) });
  }
  return members;
}

/** Reads a text from a node, and makes it safe to print on one line. */
function line(reader: ByteReader): string {
  return oneLine(reader.text());
}
