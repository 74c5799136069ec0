import { z } from 'zod';
import { FIRST_LEVEL, invalid, LOG_LEVELS, type Logger } from '../../base/index.ts';
import {
  defaultSettings,
  NODE_SETTING_TABLE,
  SKIP_TOKEN,
  type Environment,
  type LogLevel,
  type NodeId,
  type NodeOptions,
  type NodeSettings,
  type PortProtection,
} from '../../node/index.ts';
import {
  addressSchema,
  describeIssues,
  nodeIdSchema,
  optionsSchema,
  plainRules,
  serverNameSchema,
} from '../../protocol/index.ts';
import { limitsAt, resolveLimits, type RegistryLimits } from '../../registry/index.ts';
import type { ClientCertificates, PeerCertificates } from '../../transport/index.ts';
import {
  formatAddress,
  isAnyInterface,
  parseAddress,
  readToken,
  type HostAndPort,
} from '../../wire/index.ts';
import { fitInCommand } from '../requests/command-size.ts';
import { checkMachines, type MachineSource } from './machine-options.ts';
import { protectionOf, type PortOptions } from './port-protection.ts';
import { givenSettings, settingSchema } from './setting-schema.ts';
import { DEFAULT_SERVICE_LIMITS, SERVICE_LIMIT_TABLE, type ServiceLimits } from '../limits.ts';

/** Key and certificates in PEM format. With them the whole port uses TLS, for peers and clients. */
export interface ServerTls {
  readonly key: string;
  readonly cert: string;
  /**
   * Requires a certificate signed by this authority from every node that connects, and from every
   * client unless `clientCertificates` is `optional`.
   */
  readonly ca?: string;
  /** The host name that peers' certificates must contain; by default the host that is dialed. */
  readonly serverName?: string;
  /**
   * Which certificates of the authority may join as a node. Applies only with `ca`.
   *
   * - `id`: a certificate that contains the node's id, as common name or DNS name. The default if
   *   this node's own certificate contains its id.
   * - `address`: a certificate that contains the host of the node's address in the membership.
   *   The default otherwise.
   * - `any`: every certificate, including those of clients.
   *
   * A certificate with the same names as this node's own is accepted too, unless this node has a
   * `joinToken`.
   */
  readonly peerCertificates?: PeerCertificates;
  /**
   * `optional`: with `ca`, clients may connect without a certificate and log in with a password or
   * token. Nodes still need one. `required` by default.
   */
  readonly clientCertificates?: ClientCertificates;
  /**
   * A token from `holdfast member token`, which lets this node join if its certificate alone does
   * not.
   */
  readonly joinToken?: string;
}

export interface ServerOptions {
  /** This node's name: unique in the cluster, and never changed. */
  readonly id: string;
  /** Where to listen, `host:port`; port 0 selects a free port. */
  readonly listen: string;
  /**
   * The address advertised to other nodes and clients. By default it is this node's entry in
   * `peers`, or else `listen`.
   */
  readonly advertise?: string;
  /**
   * All initial members with their addresses, including this node. The list must be the same on
   * each. Leave it empty to join an existing cluster, after this node was added as a member.
   */
  readonly peers: Readonly<Record<string, string>>;
  /**
   * Addresses at which this node reaches its peers, by id, instead of their advertised addresses.
   * For proxies, and for networks in which nodes see each other under different addresses. Each
   * node may have its own.
   */
  readonly routes?: Readonly<Record<string, string>>;
  /** Nodes and clients with another cluster name are rejected. `holdfast` by default. */
  readonly clusterName?: string;
  /** This node's own log store, not opened yet. */
  readonly store: NodeOptions['store'];
  /** Settings that differ from `defaultSettings`. */
  readonly settings?: Partial<NodeSettings>;
  /**
   * Limits that differ from the registry's `defaultLimits`. A new cluster begins with the limits
   * that all its initial members were started with. After that they are cluster state: change them
   * with `registry.limits.set`, or by restarting all nodes with the same new limits. Existing data
   * that exceeds a lowered limit is kept.
   */
  readonly limits?: Partial<RegistryLimits>;
  /** Limits that differ from `DEFAULT_SERVICE_LIMITS`. */
  readonly serviceLimits?: Partial<ServiceLimits>;
  /**
   * Your own state machines, by name, created with `defineStateMachine`. They share the log with
   * the registry, and must be the same on every node.
   */
  readonly machines?: Readonly<Record<string, MachineSource>>;
  readonly tls?: ServerTls;
  /**
   * Keeps the cluster at its level until `raiseLevel` is called, so that its nodes can be
   * downgraded to the previous release. `false` by default.
   */
  readonly holdLevel?: boolean;
  /**
   * The last resort when a log entry stops every node: the tokens of the commands or timers to
   * skip, as printed in the node's error. Every node needs the same tokens. Follow
   * docs/operators/runbooks/failing-entry.md.
   */
  readonly skipEntries?: readonly string[];
  /**
   * A file to which this node appends a line of JSON for each client write: the user, the address,
   * the names and the result, but no values. The file may be renamed while the node runs. Failed
   * logins are logged too. `-` stands for standard output.
   */
  readonly audit?: string;
  /**
   * Receives the lines of the node's log, and the warnings of its jobs and locks. A logger also
   * gets their `LogFields`. Absent: warnings and errors go to standard error.
   */
  readonly log?: ((level: LogLevel, line: string) => void) | Logger;
  /** The lowest log level that `log` receives; `info` by default. */
  readonly logLevel?: LogLevel;
  /** Clock, randomness and timers; by default those of the system. */
  readonly environment?: Environment;
  /** Aborts the start, which then rejects with `aborted`. */
  readonly signal?: AbortSignal;
}

/** The options that name a node and its peers. */
export type AddressOptions = Pick<ServerOptions, 'id' | 'listen' | 'advertise' | 'peers'>;

export interface NodeAddress {
  readonly id: NodeId;
  readonly listen: HostAndPort;
  readonly address: string;
  readonly peers: ReadonlyMap<NodeId, string>;
}

/** Valid options with all defaults filled in. */
export interface ResolvedOptions extends NodeAddress {
  readonly routes: ReadonlyMap<string, string>;
  readonly clusterName: string;
  readonly settings: NodeSettings;
  /** Those that the program has chosen. Some defaults follow from the store or the memory. */
  readonly chosenSettings: Partial<NodeSettings>;
  readonly limits: Partial<RegistryLimits>;
  readonly serviceLimits: ServiceLimits;
  readonly holdLevel: boolean;
  readonly skipEntries: readonly string[];
  readonly machines: readonly MachineSource[];
  readonly tls: ServerTls | undefined;
  readonly protection: PortProtection;
  readonly audit: string | undefined;
  readonly environment: Environment | undefined;
}

export const DEFAULT_CLUSTER_NAME = 'holdfast';
const MAX_CLUSTER_NAME = 64;
/**
 * The most tokens in `skipEntries`. It is small because every connection handshake between nodes
 * carries them.
 */
const MAX_SKIP_ENTRIES = 32;

const NO_SKIP_TOKEN =
  'a skip token looks like 1207-0-9f3a61c4: copy all of it from the error that stopped the node';
const skipEntriesSchema = z
  .array(z.string().regex(SKIP_TOKEN, NO_SKIP_TOKEN))
  .max(MAX_SKIP_ENTRIES, `at most ${MAX_SKIP_ENTRIES} entries can be skipped in one start`)
  .optional();
const serverOptions = z.object({
  id: nodeIdSchema,
  listen: addressSchema,
  advertise: addressSchema.optional(),
  peers: z.record(nodeIdSchema, addressSchema),
  routes: z.record(nodeIdSchema, addressSchema).optional(),
  clusterName: z
    .string()
    .min(1, 'a cluster name must not be empty')
    .max(MAX_CLUSTER_NAME, `a cluster name must have at most ${MAX_CLUSTER_NAME} characters`)
    .optional(),
  settings: settingSchema(NODE_SETTING_TABLE).optional(),
  serviceLimits: settingSchema(SERVICE_LIMIT_TABLE).optional(),
  holdLevel: z.boolean().optional(),
  skipEntries: skipEntriesSchema,
  audit: z.string().min(1, 'audit must be the path of a file').optional(),
  logLevel: z.enum(LOG_LEVELS, 'logLevel must be debug, info, warn or error').optional(),
  tls: optionsSchema({
    key: z.string(),
    cert: z.string(),
    ca: z.string().optional(),
    serverName: serverNameSchema.optional(),
    peerCertificates: z
      .enum(['id', 'address', 'any'], 'peerCertificates must be id, address or any')
      .optional(),
    clientCertificates: z
      .enum(['required', 'optional'], 'clientCertificates must be required or optional')
      .optional(),
    joinToken: z
      .string()
      .refine((token) => readToken(token) !== undefined, 'joinToken is incomplete: copy all of it')
      .optional(),
  })
    .refine(
      ({ ca, clientCertificates }) => ca !== undefined || clientCertificates === undefined,
      'clientCertificates requires ca',
    )
    .optional(),
});

/**
 * Validates the options and fills in defaults. Throws `HoldfastError` `invalid-argument`, which
 * lists the violated rules.
 */
export function resolveOptions(
  options: Omit<ServerOptions, 'store'> & PortOptions,
): ResolvedOptions {
  const parsed = serverOptions.safeParse(options, plainRules);
  if (!parsed.success) throw invalid(describeIssues(parsed.error));
  const chosenSettings = givenSettings(options.settings);
  const settings = checkSettings({ ...defaultSettings, ...chosenSettings });
  const { historyRevisions } = checkLimits(options.limits, settings);
  return {
    ...resolveAddress(options),
    routes: new Map(Object.entries(options.routes ?? {})),
    clusterName: options.clusterName ?? DEFAULT_CLUSTER_NAME,
    settings,
    chosenSettings,
    tls: options.tls,
    protection: protectionOf(options),
    audit: options.audit,
    environment: options.environment,
    limits: options.limits ?? {},
    holdLevel: options.holdLevel === true,
    skipEntries: [...(options.skipEntries ?? [])],
    machines: checkMachines(options.machines),
    serviceLimits: {
      ...DEFAULT_SERVICE_LIMITS,
      maxCommandBytes: settings.maxCommandBytes,
      maxFrameBytes: Math.max(DEFAULT_SERVICE_LIMITS.maxFrameBytes, 2 * settings.maxCommandBytes),
      watchMarkRevisions: Math.max(1, Math.floor(historyRevisions / 10)),
      ...givenSettings(options.serviceLimits),
    },
  };
}

/** @throws HoldfastError `invalid-argument` if the addresses contradict each other */
export function resolveAddress(options: AddressOptions): NodeAddress {
  const peers = new Map(Object.entries(options.peers)) as Map<NodeId, string>;
  const id = options.id as NodeId;
  const listen = parseAddress(options.listen);
  const address = ownAddress(options, listen, peers.get(id));
  checkPeers(peers, id, listen);
  return { id, listen, address, peers };
}

/** Checks the option `skipEntries` alone, for a replay without a node. */
export function checkSkipEntries(skipEntries: readonly string[] | undefined): readonly string[] {
  const parsed = z
    .object({ skipEntries: skipEntriesSchema })
    .safeParse({ skipEntries }, plainRules);
  if (!parsed.success) throw invalid(describeIssues(parsed.error));
  return skipEntries ?? [];
}

/** Returns the options with `port` instead of port 0, in `listen` and in the node's own address. */
export function withPort(options: ResolvedOptions, port: number): ResolvedOptions {
  const listen = { host: options.listen.host, port };
  const own = parseAddress(options.address);
  const address = own.port === 0 ? formatAddress({ host: own.host, port }) : options.address;
  const peers = new Map(options.peers);
  if (peers.has(options.id)) peers.set(options.id, address);
  return { ...options, listen, address, peers };
}

function ownAddress(
  options: AddressOptions,
  listen: HostAndPort,
  named: string | undefined,
): string {
  const { advertise } = options;
  if (advertise !== undefined && named !== undefined && advertise !== named) {
    throw invalid(
      `advertise is ${advertise}, but peers has ${named} for ${options.id}: make them equal`,
    );
  }
  const address = advertise ?? named ?? options.listen;
  if (isAnyInterface(parseAddress(address).host)) {
    throw invalid(
      `peers cannot connect to ${address}: set advertise to an address of this machine`,
    );
  }
  if (parseAddress(address).port === 0 && listen.port !== 0) {
    const given = `the option ${advertise === undefined ? 'peers' : 'advertise'} has ${address}`;
    throw invalid(`${given}, but no node can connect to port 0: change the port to ${listen.port}`);
  }
  return address;
}

function checkPeers(peers: ReadonlyMap<NodeId, string>, id: NodeId, listen: HostAndPort): void {
  if (peers.size > 0 && !peers.has(id)) {
    const names = [...peers.keys()].join(', ');
    throw invalid(
      `peers must list the initial members, including this node: ${id} is not in ${names}`,
    );
  }
  const owners = new Map<string, NodeId>();
  for (const [peer, address] of peers) {
    const other = owners.get(address);
    if (other !== undefined)
      throw invalid(`peers gives ${address} to both ${other} and ${peer}: give each its own`);
    owners.set(address, peer);
  }
  const owner = owners.get(formatAddress(listen));
  if (owner !== undefined && owner !== id) {
    const rule = `peers gives ${formatAddress(listen)} to ${owner}`;
    throw invalid(`${rule}: start this node with the id ${owner}, or let it listen elsewhere`);
  }
}

function checkSettings(settings: NodeSettings): NodeSettings {
  const { tickMs, heartbeatMs, electionTimeoutMs } = settings;
  if (heartbeatMs < tickMs) {
    throw invalid(`heartbeatMs (${heartbeatMs}) must be at least one tick, tickMs (${tickMs})`);
  }
  if (electionTimeoutMs < 2 * heartbeatMs) {
    const rule = `at least twice heartbeatMs (${heartbeatMs})`;
    throw invalid(
      `electionTimeoutMs (${electionTimeoutMs}) must be ${rule}, or followers start needless ` +
        'elections',
    );
  }
  // With longer ticks a leader's lease would end between two of them.
  return { ...settings, tickMs: Math.min(tickMs, electionTimeoutMs / 4) };
}

export function checkLimits(
  given: Partial<RegistryLimits> | undefined,
  settings: NodeSettings,
): RegistryLimits {
  let limits: RegistryLimits;
  try {
    limits = resolveLimits(given);
  } catch (error) {
    if (error instanceof RangeError) throw invalid(error.message);
    throw error;
  }
  // Only limits that the user set must fit into `maxCommandBytes`. The default limits have grown
  // between releases, and must not make an existing configuration invalid.
  const asked = limitsAt(FIRST_LEVEL, given ?? {});
  if (!fitInCommand(asked, settings.maxCommandBytes)) {
    const command = `settings.maxCommandBytes (${settings.maxCommandBytes})`;
    const value = `a value of maxValueBytes (${limits.maxValueBytes})`;
    throw invalid(`${command} is too small for ${value}: raise the first, or lower the second`);
  }
  return limits;
}
