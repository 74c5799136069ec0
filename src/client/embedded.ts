/** The routes of a client whose node runs in the same process. */
import type { OpenChannel } from '../protocol/index.ts';
import type { LoginKeys } from '../wire/index.ts';
import type { ClientTls } from './api/connect.ts';
import { credentialsOf, nodeCredentials } from './auth/credentials.ts';
import { withLogin } from './auth/login-channel.ts';
import { ClusterPin } from './link/cluster-pin.ts';
import { SILENCE_MS } from './link/connection.ts';
import { MAX_TIMEOUT_FACTOR } from './link/connector.ts';
import type { OtherNodes } from './link/detour.ts';
import type { BackupEndpoints, OpenEndpoint, Route } from './link/link.ts';
import { RetryingLink } from './link/retrying-link.ts';
import { tcpEndpoints } from './link/tcp-endpoint.ts';
import { programNamed, type ClientEnvironment } from './time/environment.ts';
import type { RegistrySettings } from './values/settings.ts';

/** Shown in messages instead of an address, since an in-process channel has none. */
const THIS_NODE = 'this node';
const CONNECT_TIMEOUT_MS = 1_000;

export interface ClientSide {
  readonly environment: ClientEnvironment;
  readonly settings: RegistrySettings;
}

/** What the client of a node needs to reach the other members. */
export interface DialOptions extends ClientSide {
  readonly clusterName: string;
  /** It is read again for each connection, since certificates get renewed. */
  readonly tls: ClientTls | undefined;
  /** Returns the keys that authenticate this node to other members, if those require any. */
  readonly nodeKeys?: () => LoginKeys | undefined;
}

export interface EmbeddedRoute extends Route {
  readonly link: RetryingLink;
  readonly backupSource: () => BackupEndpoints;
}

/**
 * Returns the route whose link stays with this process's node, which forwards calls to the leader.
 * @param open see `openMembers`
 * @param others the nodes that take the calls while this one is cut off from the leader. They
 * grant a node's permissions, so a registry that acts for a user must not have them.
 */
export function embeddedRoute(
  open: OpenEndpoint,
  { environment, settings }: ClientSide,
  others?: OtherNodes,
): EmbeddedRoute {
  const { maxInFlight } = settings;
  const own = ownEndpoint(open);
  const link = new RetryingLink({ ...own, environment, followLeader: false, others, maxInFlight });
  return { link, open, backupSource: () => own };
}

export function ownEndpoint(open: OpenEndpoint): BackupEndpoints {
  return { endpoints: [THIS_NODE], open, connectTimeoutMs: CONNECT_TIMEOUT_MS, silenceMs: 0 };
}

export interface NodeHere {
  readonly id: string;
  readonly address: string;
  readonly openChannel: OpenChannel;
}

/** Opens an in-process channel to this node, and TCP connections to other members. */
export function openMembers(node: NodeHere, options: DialOptions): OpenEndpoint {
  return (address, events) => {
    if (address !== THIS_NODE && address !== node.address) {
      return openAsNode(options)(address, events);
    }
    const channel = node.openChannel(events);
    events.opened(node.id);
    return channel;
  };
}

/** A node's cluster, and the addresses at which the node reaches the other members. */
export interface Peers {
  readonly clusterId: string;
  readonly addresses: readonly string[];
}

export function othersOverTcp(options: DialOptions, peers: () => Peers): OtherNodes {
  return {
    addresses: () => peers().addresses,
    open: (address, events) =>
      openAsNode(options, new ClusterPin(peers().clusterId))(address, events),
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

/** Returns the route on which this node queries the leader at an address on behalf of a user. */
export function routeAsUser(
  options: DialOptions,
  address: string,
  { login, token }: ActingUser,
): Route {
  const proof = token === undefined ? undefined : credentialsOf({ token });
  const open = withLogin(openOthers(options), proof ?? { method: 'actFor', login });
  const link = new RetryingLink({
    endpoints: [address],
    open,
    environment: options.environment,
    followLeader: true,
    maxInFlight: options.settings.maxInFlight,
    connectTimeoutMs: CONNECT_TIMEOUT_MS,
    silenceMs: SILENCE_MS,
  });
  return { link, open };
}

/** Returns the settings with a default client name, made of the program's name and the node id. */
export function namedForNode({ settings, environment }: ClientSide, id: string): RegistrySettings {
  const { program } = environment;
  if (settings.name !== '' || program === undefined) return settings;
  return { ...settings, name: `${program.name} (node ${id})` };
}

function openAsNode(options: DialOptions, pin?: ClusterPin): OpenEndpoint {
  const open = openOthers(options, pin);
  const keys = options.nodeKeys?.();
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
