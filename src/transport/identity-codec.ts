/** Encodes the identity of a peer, which is sent in the hello and in its response. */
import { ByteReader, ByteWriter, FieldReader, FieldWriter, FIRST_LEVEL } from '../base/index.ts';
import type { NodeId, SnapshotMeta } from '../raft/index.ts';
import type {
  PeerIdentity,
  ReleaseIdentity,
  SkipIdentity,
  StartIdentity,
  StateBudget,
  StorePosition,
} from './contract.ts';
import { readCredentials, writeCredentials } from './credentials.ts';
import { readSnapshotMeta, writeSnapshotMeta } from './snapshot-meta-codec.ts';

/** The field numbers of an encoded identity. */
const Field = {
  id: 1,
  clusterName: 2,
  clusterId: 3,
  storeId: 4,
  address: 5,
  foundingPeers: 6,
  configuration: 7,
  founding: 8,
  release: 9,
  newestLevel: 10,
  holdsLevel: 11,
  proposedConfiguration: 12,
  startId: 13,
  uptimeMs: 14,
  promisedMs: 15,
  agreement: 16,
  listenerStoreId: 17,
  position: 18,
  firstIndex: 19,
  stateHeapBytes: 24,
  stateTotalBytes: 25,
  machineVersion: 26,
  machines: 27,
  electionTimeoutMs: 28,
  givenSkips: 32,
  pendingSkips: 33,
  heapCap: 34,
  date: 35,
} as const;

export function encodeIdentity(identity: PeerIdentity): Uint8Array {
  const fields = new FieldWriter()
    .text(Field.id, identity.id)
    .text(Field.clusterName, identity.clusterName)
    .text(Field.clusterId, identity.clusterId)
    .text(Field.storeId, identity.storeId)
    .text(Field.address, identity.address)
    .text(Field.foundingPeers, identity.foundingPeers)
    .text(Field.configuration, identity.configuration);
  const { founding: bootstrap, release, start, stateBudget, skips } = identity;
  if (bootstrap !== undefined) {
    const writer = new ByteWriter();
    writeSnapshotMeta(writer, bootstrap);
    fields.bytes(Field.founding, writer.finish());
  }
  writeRelease(fields, release);
  writeStart(fields, start);
  if (stateBudget !== undefined) {
    fields.number(Field.stateHeapBytes, stateBudget.heapBytes);
    fields.number(Field.stateTotalBytes, stateBudget.totalBytes);
  }
  writeCredentials(fields, identity);
  if (skips !== undefined) {
    fields.text(Field.givenSkips, skips.given.join(','));
    fields.text(Field.pendingSkips, skips.pending.join(','));
  }
  if (identity.heapCapBytes !== undefined) fields.number(Field.heapCap, identity.heapCapBytes);
  if (identity.date !== undefined)
    fields.number(Field.date, Math.max(0, Math.floor(identity.date)));
  return fields.finish();
}

function writeRelease(fields: FieldWriter, release: ReleaseIdentity): void {
  fields.text(Field.release, release.release).number(Field.newestLevel, release.newestLevel);
  fields.number(Field.holdsLevel, release.holdsLevel ? 1 : 0);
  const { proposedConfiguration, machineVersion, machines } = release;
  if (proposedConfiguration !== undefined) {
    fields.text(Field.proposedConfiguration, proposedConfiguration);
  }
  if (machineVersion !== undefined) fields.number(Field.machineVersion, machineVersion);
  if (machines === undefined) return;
  const lines = Array.from(machines, ([name, version]) => `${name}=${version}`);
  fields.text(Field.machines, lines.join('\n'));
}

function writeStart(fields: FieldWriter, start: StartIdentity): void {
  fields.text(Field.startId, start.startId).text(Field.agreement, start.agreement);
  fields.number(Field.promisedMs, Math.floor(start.promisedMs));
  fields.number(Field.uptimeMs, Math.floor(start.uptimeMs));
  const position = new ByteWriter();
  writePosition(position, start.position);
  fields.bytes(Field.position, position.finish()).number(Field.firstIndex, start.firstIndex);
  const { listenerStoreId, electionTimeoutMs } = start;
  fields.number(Field.electionTimeoutMs, electionTimeoutMs);
  if (listenerStoreId !== undefined) fields.text(Field.listenerStoreId, listenerStoreId);
}

/** @throws MalformedBytesError */
export function decodeIdentity(bytes: Uint8Array): PeerIdentity {
  const fields = new FieldReader(bytes);
  return {
    id: fields.text(Field.id) as NodeId,
    clusterName: fields.text(Field.clusterName),
    clusterId: fields.text(Field.clusterId),
    storeId: fields.text(Field.storeId),
    address: fields.text(Field.address),
    foundingPeers: fields.text(Field.foundingPeers),
    configuration: fields.text(Field.configuration),
    founding: readBootstrap(fields),
    ...readCredentials(fields),
    release: readRelease(fields),
    start: readStart(fields),
    ...(fields.has(Field.stateHeapBytes) ? { stateBudget: readStateBudget(fields) } : {}),
    ...(fields.has(Field.givenSkips) ? { skips: readSkips(fields) } : {}),
    ...(fields.has(Field.heapCap) ? { heapCapBytes: fields.number(Field.heapCap) } : {}),
    ...(fields.has(Field.date) ? { date: fields.number(Field.date) } : {}),
  };
}

function readBootstrap(fields: FieldReader): SnapshotMeta | undefined {
  if (!fields.has(Field.founding)) return undefined;
  return readSnapshotMeta(new ByteReader(fields.bytes(Field.founding)));
}

function readRelease(fields: FieldReader): ReleaseIdentity {
  return {
    release: fields.text(Field.release),
    newestLevel: fields.number(Field.newestLevel, FIRST_LEVEL),
    holdsLevel: fields.number(Field.holdsLevel) === 1,
    proposedConfiguration: fields.has(Field.proposedConfiguration)
      ? fields.text(Field.proposedConfiguration)
      : undefined,
    ...(fields.has(Field.machineVersion)
      ? { machineVersion: fields.number(Field.machineVersion) }
      : {}),
    ...(fields.has(Field.machines) ? { machines: readMachines(fields) } : {}),
  };
}

function readMachines(fields: FieldReader): ReadonlyMap<string, number> {
  const lines = fields.text(Field.machines).split('\n');
  return new Map(
    lines.map((line) => {
      const end = line.lastIndexOf('=');
      return [line.slice(0, end), Number(line.slice(end + 1)) || 0];
    }),
  );
}

export function writePosition(writer: ByteWriter, position: StorePosition): void {
  writer.varint(position.lastTerm).varint(position.lastIndex).varint(position.term);
}

/** @throws MalformedBytesError */
export function readPosition(reader: ByteReader): StorePosition {
  return { lastTerm: reader.varint(), lastIndex: reader.varint(), term: reader.varint() };
}

function readStart(fields: FieldReader): StartIdentity {
  return {
    startId: fields.text(Field.startId),
    uptimeMs: fields.number(Field.uptimeMs),
    position: readPosition(new ByteReader(fields.bytes(Field.position))),
    firstIndex: fields.number(Field.firstIndex),
    promisedMs: fields.number(Field.promisedMs),
    agreement: fields.text(Field.agreement),
    listenerStoreId: fields.has(Field.listenerStoreId)
      ? fields.text(Field.listenerStoreId)
      : undefined,
    electionTimeoutMs: fields.number(Field.electionTimeoutMs),
  };
}

function readStateBudget(fields: FieldReader): StateBudget {
  const heapBytes = fields.number(Field.stateHeapBytes);
  return { heapBytes, totalBytes: fields.number(Field.stateTotalBytes, heapBytes) };
}

function readSkips(fields: FieldReader): SkipIdentity {
  const tokensIn = (field: number): string[] => fields.text(field).split(',').filter(Boolean);
  return { given: tokensIn(Field.givenSkips), pending: tokensIn(Field.pendingSkips) };
}
