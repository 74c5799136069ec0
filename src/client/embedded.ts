import type { OpenChannel, StatusReport } from '../protocol/index.ts';
import { streamBackup } from './backup/backup-stream.ts';
import { knownOptions } from './values/option-names.ts';
import { tcpEndpoints } from './link/tcp-endpoint.ts';
import { RetryingLink } from './link/retrying-link.ts';
import { ClusterPin } from './link/cluster-pin.ts';
import { MAX_TIMEOUT_FACTOR } from './link/connector.ts';
import type { OtherNodes } from './link/detour.ts';
import { SILENCE_MS } from './link/connection.ts';
import { parseDuration } from './values/arguments.ts';
import { programNamed, type ClientEnvironment } from './time/environment.ts';
import type { EndpointEvents, OpenEndpoint } from './link/link.ts';
import { MemberCalls, type OpenMember } from './link/member-calls.ts';
import { credentialsOf, nodeCredentials } from './auth/credentials.ts';
import { withLogin } from './auth/login-channel.ts';
import type { RegistrySettings } from './values/settings.ts';
import { RegistryClient } from './registry-client.ts';
import { ReplicaRepair } from './verify/repair.ts';
import type { BackupOptions } from './api/backup.ts';
import type { ClientTls } from './api/connect.ts';
import type { LoginKeys } from '../wire/index.ts';
import type { Registry } from './api/registry.ts';

/** Shown in messages instead of an address, since an in-process channel has none. */
const THIS_NODE = 'this node';
const CONNECT_TIMEOUT_MS = 1_000;

export interface EmbeddedOptions {
  readonly openChannel: OpenChannel;
  readonly nodeId: string;
  readonly clusterName: string;
  readonly environment: ClientEnvironment;
  readonly settings: RegistrySettings;
  /**
   * TLS settings for connections to the other members. They are read again for each connection,
   * since certificates get renewed.
   */
  readonly tls: ClientTls | undefined;
  /**
   * Returns the keys that authenticate this node to other members; undefined if none are required.
   */
  readonly nodeKeys?: () => LoginKeys | undefined;
  /**
   * The nodes that take the calls while this one is cut off from the leader. They grant a node's
   * permissions, so a registry that acts for a user must not have them.
   */
  readonly others?: OtherNodes;
}

/** A node's cluster, and the addresses at which the node reaches the other members. */
export interface Peers {
  readonly clusterId: string;
  readonly addresses: readonly string[];
}

type DialOptions = Omit<EmbeddedOptions, 'openChannel'>;

/** Returns the option `others` for members on a real network. */
export function othersOverTcp(given: DialOptions, peers: () => Peers | undefined): OtherNodes {
  const options = { ...given, settings: named(given) };
  return {
    addresses: () => peers()?.addresses ?? [],
    open: (address, events) =>
      openAsNode(options, new ClusterPin(peers()?.clusterId ?? ''))(address, events),
  };
}

/** The user on whose behalf a node queries another node. */
export interface ActingUser {
  readonly login: number;
  /**
   * The user's token, if the user logged in with one. Without it this node impersonates the user,
   * which requires that the leader recognizes it as a node.
   */
  readonly token?: string | undefined;
}

/** The client-side APIs of an embedded node: its registry, and the calls for operators. */
export interface EmbeddedParts {
  readonly registry: RegistryClient;
  /** Compares and repairs the replicas of the cluster. */
  readonly replicas: ReplicaRepair;
  /** Asks one member for its status. */
  readonly statusOf: (id: string, timeoutMs: number) => Promise<StatusReport>;
  /**
   * Returns another client of the same cluster, which queries the leader on behalf of a user. Only
   * the leader knows the remaining TTLs of sessions.
   */
  readonly throughLeader: (addresses: readonly string[], user: ActingUser) => Registry;
  /** Returns a backup of the registry, taken from this node. */
  readonly backup: (how?: BackupOptions) => AsyncIterable<Uint8Array>;
  /**
   * Called when the node has stopped because of a failure: current and later calls reject with the
   * reason.
   */
  readonly nodeFailed: (why: string) => void;
}

/** Creates the registry of an embedded node, which reaches the node over an in-process channel. */
export function embeddedRegistry(given: EmbeddedOptions): EmbeddedParts {
  const options = { ...given, settings: named(given) };
  const { openChannel, nodeId, environment, settings } = options;
  const openHere: OpenEndpoint = (_address, events) => {
    const channel = openChannel(events);
    events.opened(nodeId);
    return channel;
  };
  const link = new RetryingLink({
    endpoints: [THIS_NODE],
    open: openHere,
    environment,
    followLeader: false,
    others: options.others,
    maxInFlight: settings.maxInFlight,
    connectTimeoutMs: CONNECT_TIMEOUT_MS,
    silenceMs: 0,
  });
  const members = new MemberCalls(link, {
    open: openMembers(options, openHere),
    environment,
    connectTimeoutMs: CONNECT_TIMEOUT_MS,
    silenceMs: SILENCE_MS,
  });
  const registry = new RegistryClient(link, environment, settings, members);
  registry.jobs.worker.node = nodeId;
  return {
    registry,
    replicas: new ReplicaRepair(registry, members, settings),
    statusOf: (id, timeoutMs) => {
      const deadline = { deadlineMs: environment.now() + timeoutMs, signal: undefined };
      return members.status(id, deadline);
    },
    throughLeader: (addresses, user) => throughLeader(options, addresses, user),
    backup: (how = {}) => backupFromNode(options, openHere, how),
    nodeFailed: (why) => {
      link.giveUp(`its node stopped: ${why}`);
      void registry.jobs.stop({ drain: 0 });
    },
  };
}

function throughLeader(
  options: EmbeddedOptions,
  endpoints: readonly string[],
  { login, token }: ActingUser,
): Registry {
  const { environment, settings } = options;
  const proof = token === undefined ? undefined : credentialsOf({ token });
  const open = withLogin(openOthers(options), proof ?? { method: 'actFor', login });
  const link = new RetryingLink({
    endpoints,
    open,
    environment,
    followLeader: true,
    maxInFlight: settings.maxInFlight,
    connectTimeoutMs: CONNECT_TIMEOUT_MS,
    silenceMs: SILENCE_MS,
  });
  const members = new MemberCalls(link, {
    open: ({ address }, events) => open(address, events),
    environment,
    connectTimeoutMs: CONNECT_TIMEOUT_MS,
    silenceMs: SILENCE_MS,
  });
  return new RegistryClient(link, environment, settings, members);
}

/** Returns the settings with a default client name, made of the program's name and the node id. */
function named({ settings, environment, nodeId }: DialOptions): RegistrySettings {
  const { program } = environment;
  if (settings.name !== '' || program === undefined) return settings;
  return { ...settings, name: `${program.name} (node ${nodeId})` };
}

function backupFromNode(
  { environment, settings }: EmbeddedOptions,
  openHere: OpenEndpoint,
  how: BackupOptions,
): AsyncIterable<Uint8Array> {
  knownOptions('backup', how);
  const { timeout } = how;
  const startTimeoutMs =
    timeout === undefined ? settings.requestTimeoutMs : parseDuration(timeout, 'timeout');
  const source = {
    endpoints: [THIS_NODE],
    open: openHere,
    environment,
    connectTimeoutMs: CONNECT_TIMEOUT_MS,
    startTimeoutMs,
    silenceMs: 0,
  };
  return streamBackup(source, how);
}

/**
 * Opens an in-process channel to this node, and TCP connections to other members at their addresses
 * in the membership.
 */
function openMembers(options: EmbeddedOptions, openHere: OpenEndpoint): OpenMember {
  return ({ id, address }, events: EndpointEvents) =>
    (id === options.nodeId ? openHere : openAsNode(options))(address, events);
}

function openAsNode(options: DialOptions, pin?: ClusterPin): OpenEndpoint {
  const [open, keys] = [openOthers(options, pin), options.nodeKeys?.()];
  return keys === undefined ? open : withLogin(open, nodeCredentials(keys));
}

/**
 * Connects to members by TCP, with the certificate of this node. A pin must not outlast one
 * connection, since the node's cluster may change when it is reinstalled.
 */
function openOthers(options: DialOptions, pin?: ClusterPin): OpenEndpoint {
  const { clusterName, environment, settings, tls } = options;
  return tcpEndpoints({
    clusterName,
    pin,
    connectTimeoutMs: MAX_TIMEOUT_FACTOR * CONNECT_TIMEOUT_MS,
    environment,
    program: programNamed(settings.name, environment),
    tls,
  });
}
