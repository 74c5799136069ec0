/** Encodes a client's hello, and the node's response to it. */
import {
  ByteReader,
  ByteWriter,
  FieldReader,
  FieldWriter,
  MalformedBytesError,
  oneLine,
} from '../base/index.ts';
import { readAddresses } from './address.ts';
import { FIRST_PROTOCOL_VERSION, PROTOCOL_VERSION, type Rejection } from './hello.ts';

/**
 * The newest version of the client protocol, which covers requests, responses and registry results.
 */
export const CLIENT_PROTOCOL_VERSION = 6;
/** The only version that release 0.1.0 speaks. */
export const FIRST_CLIENT_PROTOCOL_VERSION = 5;

/** The most characters of a client's cluster name that a rejection quotes. */
const MAX_NAME_CHARS = 100;
/** The most characters that a node keeps of a client's program name and host name. */
const MAX_PROGRAM_CHARS = 255;
const SUPPORTED = `supported are ${FIRST_CLIENT_PROTOCOL_VERSION} to ${CLIENT_PROTOCOL_VERSION}`;

function isSupported(version: number): boolean {
  return version >= FIRST_CLIENT_PROTOCOL_VERSION && version <= CLIENT_PROTOCOL_VERSION;
}

/** The program in which a client runs. */
export interface ClientProgram {
  readonly name: string;
  readonly host: string;
  readonly pid: number;
}

export interface ClientHello {
  /**
   * The highest version that the client supports. `decodeClientHello` lowers it to the highest that
   * both sides support.
   */
  readonly clientProtocolVersion: number;
  /** The cluster that the client wants; '' for any. */
  readonly clusterName: string;
  /** Identifies the client in the node's log. Clients of earlier releases omit it. */
  readonly program?: ClientProgram | undefined;
  /** Whether the client can decode the structured fields of registry errors; true from 0.4.0 on. */
  readonly readsErrorFields?: boolean;
  /** The highest cluster level that the client's release supports; present from 0.7.0 on. */
  readonly newestLevel?: number;
}

/** What a node sends to a client that it accepts. */
export interface ClientWelcome {
  readonly nodeId: string;
  readonly clusterName: string;
  /** '' while the node does not know its cluster yet. */
  readonly clusterId: string;
  /** The leader's address; '' when no leader is known. */
  readonly leaderAddress: string;
  /** The negotiated version of the client protocol. */
  readonly clientProtocolVersion: number;
  /** The cluster's level; absent at level 1, and from releases before 0.3.0. */
  readonly level?: number | undefined;
  /** The addresses of the voters; absent from releases before 0.4.0. */
  readonly members?: readonly string[] | undefined;
  /** The node's latest revision; absent below level 6, and with authentication. */
  readonly revision?: number | undefined;
}

/** The field numbers of the hello and the welcome, used from protocol version 4 on. */
const HelloField = {
  clientProtocolVersion: 1,
  clusterName: 2,
  name: 3,
  host: 4,
  pid: 5,
  readsErrorFields: 6,
  newestLevel: 7,
} as const;
const WelcomeField = {
  clientProtocolVersion: 1,
  nodeId: 2,
  clusterName: 3,
  clusterId: 4,
  leaderAddress: 5,
  level: 6,
  members: 7,
  revision: 8,
} as const;

/** Encodes a client's hello in the format of `version`, the connection's protocol version. */
export function encodeClientHello(
  hello: ClientHello,
  version: number = PROTOCOL_VERSION,
): Uint8Array {
  const { clientProtocolVersion, clusterName, program } = hello;
  if (version === FIRST_PROTOCOL_VERSION) {
    return new ByteWriter().varint(FIRST_CLIENT_PROTOCOL_VERSION).text(clusterName).finish();
  }
  const fields = new FieldWriter()
    .number(HelloField.clientProtocolVersion, clientProtocolVersion)
    .text(HelloField.clusterName, clusterName);
  if (hello.readsErrorFields === true) fields.number(HelloField.readsErrorFields, 1);
  if (hello.newestLevel !== undefined) fields.number(HelloField.newestLevel, hello.newestLevel);
  if (program !== undefined) {
    const { name, host, pid } = program;
    fields.text(HelloField.name, name).text(HelloField.host, host).number(HelloField.pid, pid);
  }
  return fields.finish();
}

/** Throws `MalformedBytesError`. */
export function decodeClientHello(
  bytes: Uint8Array,
  version: number = PROTOCOL_VERSION,
): ClientHello {
  if (version === FIRST_PROTOCOL_VERSION) {
    const reader = new ByteReader(bytes);
    const hello = { clientProtocolVersion: reader.varint(), clusterName: reader.text() };
    reader.end();
    return hello;
  }
  const fields = new FieldReader(bytes);
  const highest = fields.number(HelloField.clientProtocolVersion);
  const hello = {
    clientProtocolVersion: Math.min(highest, CLIENT_PROTOCOL_VERSION),
    clusterName: fields.text(HelloField.clusterName),
    ...(fields.has(HelloField.readsErrorFields) ? { readsErrorFields: true } : {}),
    ...(fields.has(HelloField.newestLevel) && {
      newestLevel: fields.number(HelloField.newestLevel),
    }),
  };
  if (!fields.has(HelloField.name)) return hello;
  const program = {
    name: oneLine(fields.text(HelloField.name), MAX_PROGRAM_CHARS),
    host: oneLine(fields.text(HelloField.host), MAX_PROGRAM_CHARS),
    pid: fields.number(HelloField.pid),
  };
  return { ...hello, program };
}

export function encodeClientWelcome(
  welcome: ClientWelcome,
  version: number = PROTOCOL_VERSION,
): Uint8Array {
  const { nodeId, clusterName, clusterId, leaderAddress } = welcome;
  if (version === FIRST_PROTOCOL_VERSION) {
    const writer = new ByteWriter().text(nodeId).text(clusterName);
    return writer.text(clusterId).text(leaderAddress).finish();
  }
  const fields = new FieldWriter()
    .number(WelcomeField.clientProtocolVersion, welcome.clientProtocolVersion)
    .text(WelcomeField.nodeId, nodeId)
    .text(WelcomeField.clusterName, clusterName)
    .text(WelcomeField.clusterId, clusterId)
    .text(WelcomeField.leaderAddress, leaderAddress);
  if (welcome.level !== undefined) fields.number(WelcomeField.level, welcome.level);
  if (welcome.members !== undefined) fields.text(WelcomeField.members, welcome.members.join());
  if (welcome.revision !== undefined) fields.number(WelcomeField.revision, welcome.revision);
  return fields.finish();
}

/** Throws `MalformedBytesError`. */
export function decodeClientWelcome(
  bytes: Uint8Array,
  version: number = PROTOCOL_VERSION,
): ClientWelcome {
  if (version === FIRST_PROTOCOL_VERSION) {
    const reader = new ByteReader(bytes);
    const welcome = {
      nodeId: oneLine(reader.text()),
      clusterName: oneLine(reader.text()),
      clusterId: oneLine(reader.text()),
      leaderAddress: oneLine(reader.text()),
      clientProtocolVersion: FIRST_CLIENT_PROTOCOL_VERSION,
    };
    reader.end();
    return welcome;
  }
  const fields = new FieldReader(bytes);
  const clientProtocolVersion = fields.number(WelcomeField.clientProtocolVersion);
  if (!isSupported(clientProtocolVersion)) {
    throw new MalformedBytesError(`client protocol version ${clientProtocolVersion}, ${SUPPORTED}`);
  }
  const welcome = {
    nodeId: oneLine(fields.text(WelcomeField.nodeId)),
    clusterName: oneLine(fields.text(WelcomeField.clusterName)),
    clusterId: oneLine(fields.text(WelcomeField.clusterId)),
    leaderAddress: oneLine(fields.text(WelcomeField.leaderAddress)),
    clientProtocolVersion,
  };
  const { level, members, revision } = WelcomeField;
  return {
    ...welcome,
    ...(fields.has(level) && { level: fields.number(level) }),
    ...(fields.has(members) && { members: readAddresses(fields.text(members)) }),
    ...(fields.has(revision) && { revision: fields.number(revision) }),
  };
}

/** Returns why this cluster's node rejects the client's hello; undefined if it accepts it. */
export function checkClient(hello: ClientHello, clusterName: string): Rejection | undefined {
  const { clientProtocolVersion } = hello;
  if (!isSupported(clientProtocolVersion)) {
    const found = `client protocol version ${clientProtocolVersion}`;
    return { code: 'wrong-version', reason: `${found}, ${SUPPORTED}` };
  }
  if (hello.clusterName !== '' && hello.clusterName !== clusterName) {
    const wanted = oneLine(hello.clusterName, MAX_NAME_CHARS);
    const remedy = "check the client's endpoints and cluster name";
    const reason = `this is cluster '${clusterName}', not '${wanted}': ${remedy}`;
    return { code: 'wrong-cluster', reason };
  }
  return undefined;
}
