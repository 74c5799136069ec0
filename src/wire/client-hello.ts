/** Encodes a client's hello, and the node's response to it. */
import { FieldReader, FieldWriter, MalformedBytesError, oneLine } from '../base/index.ts';
import { readAddresses } from './address.ts';
import type { Rejection } from './hello.ts';
import { tooOld } from './old-releases.ts';

/** The version of the client protocol, which covers requests, responses and registry results. */
export const CLIENT_PROTOCOL_VERSION = 6;

/** The most characters of a client's cluster name that a rejection quotes. */
const MAX_NAME_CHARS = 100;
/** The most characters that a node keeps of a client's program name and host name. */
const MAX_PROGRAM_CHARS = 255;

/** The program in which a client runs. */
export interface ClientProgram {
  readonly name: string;
  readonly host: string;
  readonly pid: number;
}

export interface ClientHello {
  /** The highest version that the client supports. */
  readonly clientProtocolVersion: number;
  /** The cluster that the client wants; '' for any. */
  readonly clusterName: string;
  /** Identifies the client in the node's log. */
  readonly program?: ClientProgram | undefined;
  /** The highest cluster level that the client's release supports; 0 if it announces none. */
  readonly newestLevel: number;
}

/** What a node sends to a client that it accepts. */
export interface ClientWelcome {
  readonly nodeId: string;
  readonly clusterName: string;
  /** '' while the node does not know its cluster yet. */
  readonly clusterId: string;
  /** The leader's address; '' when no leader is known. */
  readonly leaderAddress: string;
  /** The cluster's level; absent at level 1. */
  readonly level?: number | undefined;
  /** The addresses of the voters; absent while none are known. */
  readonly members?: readonly string[] | undefined;
  /** The node's latest revision; absent below level 6, and with authentication. */
  readonly revision?: number | undefined;
}

/** The field numbers of the hello and the welcome. */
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

export function encodeClientHello(hello: ClientHello): Uint8Array {
  const { clientProtocolVersion, clusterName, program } = hello;
  const fields = new FieldWriter()
    .number(HelloField.clientProtocolVersion, clientProtocolVersion)
    .text(HelloField.clusterName, clusterName)
    // Without this flag, a node of 0.8.0 strips the fields from errors.
    .number(HelloField.readsErrorFields, 1)
    .number(HelloField.newestLevel, hello.newestLevel);
  if (program !== undefined) {
    const { name, host, pid } = program;
    fields.text(HelloField.name, name).text(HelloField.host, host).number(HelloField.pid, pid);
  }
  return fields.finish();
}

/** Throws `MalformedBytesError`. */
export function decodeClientHello(bytes: Uint8Array): ClientHello {
  const fields = new FieldReader(bytes);
  const hello = {
    clientProtocolVersion: fields.number(HelloField.clientProtocolVersion),
    clusterName: fields.text(HelloField.clusterName),
    newestLevel: fields.number(HelloField.newestLevel),
  };
  if (!fields.has(HelloField.name)) return hello;
  const program = {
    name: oneLine(fields.text(HelloField.name), MAX_PROGRAM_CHARS),
    host: oneLine(fields.text(HelloField.host), MAX_PROGRAM_CHARS),
    pid: fields.number(HelloField.pid),
  };
  return { ...hello, program };
}

export function encodeClientWelcome(welcome: ClientWelcome): Uint8Array {
  const { nodeId, clusterName, clusterId, leaderAddress } = welcome;
  const fields = new FieldWriter()
    .number(WelcomeField.clientProtocolVersion, CLIENT_PROTOCOL_VERSION)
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
export function decodeClientWelcome(bytes: Uint8Array): ClientWelcome {
  const fields = new FieldReader(bytes);
  checkClientProtocol(fields.number(WelcomeField.clientProtocolVersion));
  const welcome = {
    nodeId: oneLine(fields.text(WelcomeField.nodeId)),
    clusterName: oneLine(fields.text(WelcomeField.clusterName)),
    clusterId: oneLine(fields.text(WelcomeField.clusterId)),
    leaderAddress: oneLine(fields.text(WelcomeField.leaderAddress)),
  };
  const { level, members, revision } = WelcomeField;
  return {
    ...welcome,
    ...(fields.has(level) && { level: fields.number(level) }),
    ...(fields.has(members) && { members: readAddresses(fields.text(members)) }),
    ...(fields.has(revision) && { revision: fields.number(revision) }),
  };
}

/** Throws `MalformedBytesError` for any version but the one that both sides have agreed on. */
export function checkClientProtocol(version: number): void {
  if (version === CLIENT_PROTOCOL_VERSION) return;
  const rule = `supported is ${CLIENT_PROTOCOL_VERSION}`;
  throw new MalformedBytesError(`client protocol version ${version}, ${rule}`);
}

/** Returns why this cluster's node rejects the client's hello; undefined if it accepts it. */
export function checkClient(hello: ClientHello, clusterName: string): Rejection | undefined {
  // A hello names no release. That of 0.7.0 passes, since it has the same bytes as that of 0.8.0.
  if (hello.clientProtocolVersion < CLIENT_PROTOCOL_VERSION || hello.newestLevel === 0) {
    return tooOld('the client');
  }
  if (hello.clusterName !== '' && hello.clusterName !== clusterName) {
    const wanted = oneLine(hello.clusterName, MAX_NAME_CHARS);
    const remedy = "check the client's endpoints and cluster name";
    const reason = `this is cluster '${clusterName}', not '${wanted}': ${remedy}`;
    return { code: 'wrong-cluster', reason };
  }
  return undefined;
}
