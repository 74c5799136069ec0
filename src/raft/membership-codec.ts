/** Serializes memberships for log entries and snapshots. Equal memberships give equal bytes. */
import {
  ByteReader,
  ByteWriter,
  FIRST_LEVEL,
  invariant,
  MalformedBytesError,
  NEWEST_LEVEL,
  NewerFormatError,
  releaseOf,
  supports,
} from '../base/index.ts';
import {
  FIRST_MACHINE_VERSION,
  levelOf,
  machineVersionOf,
  namedVersions,
  normalizedMembership,
} from './membership.ts';
import type { LoggedMembership, Member, Membership, NodeId, Seal } from './types.ts';

/** The format version at cluster level 1. */
const WITHOUT_LEVEL = 2;
/**
 * The format version at cluster level 2. From this version on, the encoding starts with the cluster
 * level and the first release that supports that level, so that an older release can report which
 * release is required.
 */
const WITH_LEVEL = 3;
/** The format version from level 3 on. It ends with the election timeout and machine version. */
const WITH_TIMEOUT = 4;
/** The value written when the membership sets no election timeout. */
const NO_TIMEOUT = 0;
/** A seal is written as its position here. */
const SEALS = [undefined, 'open', 'closed'] as const;

function writeIds(writer: ByteWriter, ids: readonly NodeId[]): void {
  writer.varint(ids.length);
  for (const id of ids) writer.text(id);
}

function readIds(reader: ByteReader): NodeId[] {
  const count = reader.varint();
  const ids: NodeId[] = [];
  for (let i = 0; i < count; i++) {
    const id = reader.text() as NodeId;
    if (i > 0 && id <= ids[i - 1]!) throw new MalformedBytesError('membership ids out of order');
    ids.push(id);
  }
  return ids;
}

/**
 * Encodes a membership, in this order: format version, cluster level and its first release (from
 * format 3), cluster id, voters, outgoing, learners, promotable, members by id, election timeout
 * (from format 4), seal (from level 8), and optionally the state machine's version (from format 3).
 */
export function encodeMembership(membership: Membership): Uint8Array {
  const normalized = normalizedMembership(membership);
  const writer = new ByteWriter();
  writeLevel(writer, levelOf(normalized));
  writer.text(normalized.clusterId);
  writeIds(writer, normalized.voters);
  writeIds(writer, normalized.outgoing);
  writeIds(writer, normalized.learners);
  writeIds(writer, normalized.promotable);
  const ids = Object.keys(normalized.members).toSorted((a, b) => (a < b ? -1 : 1)) as NodeId[];
  writeIds(writer, ids);
  for (const id of ids) {
    const { address, storeId, standsDown } = normalized.members[id]!;
    writer
      .text(address)
      .text(storeId)
      .boolean(standsDown === true);
  }
  writeEnd(writer, normalized);
  return writer.finish().slice();
}

function writeLevel(writer: ByteWriter, level: number): void {
  if (!supports(level, 'storedLevel')) writer.u8(WITHOUT_LEVEL);
  else writer.u8(versionAt(level)).varint(level).text(releaseOf(level)!);
}

function versionAt(level: number): number {
  return supports(level, 'sharedElectionTimeout') ? WITH_TIMEOUT : WITH_LEVEL;
}

function writeEnd(writer: ByteWriter, membership: LoggedMembership): void {
  const { electionTimeoutMs } = membership;
  const level = levelOf(membership);
  if (supports(level, 'sharedElectionTimeout')) writer.varint(electionTimeoutMs ?? NO_TIMEOUT);
  else invariant(electionTimeoutMs === undefined, 'this level has no common timeout', level);
  if (supports(level, 'loggedSeal')) writer.u8(SEALS.indexOf(membership.seal));
  else invariant(membership.seal === undefined, 'this level has no seal', level);
  const machineVersion = machineVersionOf(membership);
  if (machineVersion === FIRST_MACHINE_VERSION) return;
  invariant(supports(level, 'machineVersions'), 'the first level knows no machine versions');
  writer.varint(machineVersion);
}

function readEnd(reader: ByteReader, level: number): Partial<LoggedMembership> {
  const electionTimeoutMs = supports(level, 'sharedElectionTimeout') ? reader.varint() : NO_TIMEOUT;
  const seal = supports(level, 'loggedSeal') ? readSeal(reader) : undefined;
  const hasVersion = supports(level, 'machineVersions') && reader.remaining > 0;
  const machineVersion = hasVersion ? reader.varint() : FIRST_MACHINE_VERSION;
  reader.end();
  return {
    ...namedVersions({ level, machineVersion }),
    ...(electionTimeoutMs !== NO_TIMEOUT && { electionTimeoutMs }),
    ...(seal !== undefined && { seal }),
  };
}

function readSeal(reader: ByteReader): Seal | undefined {
  const number = reader.u8();
  if (number >= SEALS.length) throw new MalformedBytesError(`a membership with seal ${number}`);
  return SEALS[number];
}

function readLevel(reader: ByteReader): number {
  const version = reader.u8();
  if (version === WITHOUT_LEVEL) return FIRST_LEVEL;
  if (version < WITHOUT_LEVEL) throw new MalformedBytesError(`membership of version ${version}`);
  const level = reader.varint();
  const release = reader.text();
  if (level > NEWEST_LEVEL) {
    throw new NewerFormatError('its cluster has level', level, NEWEST_LEVEL, release);
  }
  if (version > WITH_TIMEOUT) {
    throw new NewerFormatError('membership of version', version, WITH_TIMEOUT, release);
  }
  if (version !== versionAt(level)) {
    throw new MalformedBytesError(`membership of version ${version} at level ${level}`);
  }
  return level;
}

/**
 * Decodes a membership. Throws `MalformedBytesError` for invalid bytes, and `NewerFormatError` for
 * a cluster level that this release does not support.
 */
export function decodeMembership(bytes: Uint8Array): LoggedMembership {
  const reader = new ByteReader(bytes);
  const level = readLevel(reader);
  const clusterId = reader.text();
  const voters = readIds(reader);
  const outgoing = readIds(reader);
  const learners = readIds(reader);
  const promotable = readIds(reader);
  const ids = readIds(reader);
  const entries = ids.map((id): [NodeId, Member] => {
    const address = reader.text();
    const storeId = reader.text();
    const standsDown = reader.boolean();
    return [id, standsDown ? { address, storeId, standsDown } : { address, storeId }];
  });
  const end = readEnd(reader, level);
  const named = new Set([...voters, ...outgoing, ...learners]);
  if (named.size !== ids.length || !ids.every((id) => named.has(id))) {
    throw new MalformedBytesError(
      "the membership's member records do not match its voters and learners",
    );
  }
  if (!promotable.every((id) => learners.includes(id))) {
    throw new MalformedBytesError('a malformed membership: only learners can be promoted');
  }
  const members = Object.fromEntries(entries) as Record<NodeId, Member>;
  return { clusterId, voters, outgoing, learners, promotable, members, ...end };
}
