/** Turns the options of any start into its `Setup`. It opens nothing. */
import { join } from 'node:path';
import { HoldfastError, MIB } from '../../base/index.ts';
import type { ConnectOptions } from '../../client/index.ts';
import { connectSettings, registrySettings } from '../../client/values/settings.ts';
import type { ConnectSettings } from '../../client/values/settings.ts';
import { projectData } from '../../log-store/project-data.ts';
import type { NodeLogger } from '../../node/index.ts';
import { addressSchema, nodeIdSchema } from '../../protocol/index.ts';
import { resolveOptions, type AddressOptions } from '../../server/lifecycle/server-options.ts';
import type { ServerTls } from '../../server/lifecycle/server-options.ts';
import { provenTls } from '../../transport/index.ts';
import { hostOf, isAnyInterface, parseAddress, secretTls } from '../../wire/index.ts';
import type { ServiceOptions } from './options.ts';
import { resolveBackups } from './backup-options.ts';
import { resolveDiscovery, type DiscoveryOptions, type DiscoverySetup } from './discovery.ts';
import { resolvePorts } from './ports.ts';
import { stageOf, type Host } from './host.ts';
import { checkMachine } from './machine-option.ts';
import type { AnyOptions, RegistryNodeOptions, StateMachineNodeOptions } from './options.ts';
import type { NodeSetup, Setup } from './setup.ts';
import { resolveStorage } from './storage.ts';

/** The options of all entries. Each has checked which of them it takes. */
type Options = ServiceOptions &
  Partial<Pick<RegistryNodeOptions, 'id' | 'peers' | 'clusterName'>> &
  Partial<Pick<StateMachineNodeOptions, 'stateMachine'>>;

export interface Context {
  readonly host: Host;
  /** The name, if it is a service. */
  readonly service?: string;
  /** Gets the warnings about certificates. */
  readonly log: NodeLogger | undefined;
}

type NodeMode = Exclude<Setup['mode'], 'client'>;

const ANY_PORT = '127.0.0.1:0';
const NO_ADDRESS = 'replica.invalid:1';
const LOCAL_ID = 'local';
/** The processes of one machine wait while a new holder replays the log, so that stays short. */
const LOCAL_SNAPSHOTS = { snapshotEveryEntries: 5_000, snapshotEveryBytes: 4 * MIB };

/**
 * @param given for a service, the result of `withVariables`
 * @throws HoldfastError `invalid-argument`
 */
export function resolveSetup(given: AnyOptions | ServiceOptions, context: Context): Setup {
  const options = given as Options;
  const { service } = context;
  if (options.endpoints !== undefined)
    return { mode: 'client', client: clientOf(options, context) };
  if (options.discover === undefined) {
    const { stateMachine } = options;
    if (stateMachine !== undefined) checkMachine(stateMachine);
    const node = resolveNode('fixed', { ...options, ...amongPeers(options) }, context);
    return { mode: 'fixed', ...node, stateMachine };
  }
  if (options.discover === 'local' && service !== undefined) {
    const client = clientOf(options, context);
    const settings = { ...LOCAL_SNAPSHOTS, ...options.settings };
    const node = resolveNode('local', { ...options, ...onOneMachine(options), settings }, context);
    const { data = defaultData(service, context.host) } = node.storage;
    return { mode: 'local', ...node, storage: { ...node.storage, data }, client };
  }
  const discovery = resolveDiscovery(options as DiscoveryOptions, options.tls);
  const { listen = NO_ADDRESS } = options;
  const unplaced = { id: 'a', peers: {}, listen, advertise: NO_ADDRESS };
  const node = resolveNode('replica', { ...options, ...unplaced }, context, discovery);
  return { mode: 'replica', ...node, discovery };
}

function resolveNode(
  mode: NodeMode,
  options: Options & AddressOptions,
  { host, service, log }: Context,
  discovery?: DiscoverySetup,
): NodeSetup {
  const { data, store, secret, restore, mayLoseData = false } = options;
  const server = resolveOptions({ ...options, ...(service && { clusterName: service }) });
  const storage = resolveStorage(mode, { data, store, mayLoseData }, service !== undefined);
  const tls = tlsOf(options, server.peers.size, discovery, log);
  const own = discovery?.own ?? { listen: options.listen, advertise: server.address };
  const ports = resolvePorts(options, own, mode === 'local');
  const backups = resolveBackups(options, { host, secret, restore }, mode === 'local' && { data });
  const start = {
    ...(service && { service }),
    stage: stageOf(host),
    isReplica: server.peers.size !== 1,
    hasBackups: backups !== undefined,
    mayLoseData,
  };
  return {
    host,
    server: { ...server, tls },
    registry: registrySettings(options.registry ?? {}),
    ports,
    storage,
    backups,
    restore,
    start,
    stop: { handOverMs: discovery?.handOverMs, stopTimeoutMs: server.settings.stopTimeoutMs },
  };
}

function clientOf(options: Options, { service: clusterName }: Context): ConnectSettings {
  const { endpoints = [ANY_PORT], registry, secret, user, password, token } = options;
  const { ca, cert, key, serverName } = options.tls ?? {};
  const tls = options.tls && { ca, cert, key, serverName };
  const given = { ...registry, endpoints, clusterName, secret, tls, user, password, token };
  return connectSettings(given as ConnectOptions);
}

/** Reads and proves `tls`, or derives it from `secret`. */
function tlsOf(
  options: Pick<Options, 'secret' | 'tls'>,
  peers: number,
  discovery: DiscoverySetup | undefined,
  log: NodeLogger | undefined,
): ServerTls | undefined {
  const derived = secretTls(options);
  const tls = derived ?? options.tls;
  if (tls === undefined) return undefined;
  // These nodes share one certificate.
  const chosen = (derived ?? discovery) ? ({ ...tls, peerCertificates: 'id' } as const) : tls;
  // Only a list shows in advance that there are other replicas.
  const hasReplicas = Array.isArray(discovery?.discover) && discovery.discover.length > 1;
  const hasPeers = discovery === undefined && peers !== 1;
  const kind = hasReplicas ? 'replica' : hasPeers ? 'member' : 'single';
  const { key, cert, ca } = provenTls(chosen, kind, log);
  return { ...chosen, key, cert, ...(ca !== undefined && { ca }) };
}

/** Fills in the addresses that a node with fixed peers has left out. */
function amongPeers({ id, listen: given, advertise, peers }: Options): AddressOptions {
  if (Array.isArray(peers)) {
    const rule = "an object is expected, like { a: '10.0.0.1:7400', b: '10.0.0.2:7400' }";
    throw new HoldfastError('invalid-argument', `peers: ${rule}`);
  }
  const listen = given ?? peers?.[id!];
  if (listen === undefined) {
    const ids = Object.keys(peers ?? {}).join(', ');
    const lacking = ids === '' ? '' : `; peers lists ${ids}, but not '${id}'`;
    const rule = `set listen to host:port, or give this node an address in peers${lacking}`;
    throw new HoldfastError('invalid-argument', `listen: ${rule}`);
  }
  // Report an invalid address in `peers` only once, not again as an error of `listen`.
  const isOwn = given !== undefined || addressSchema.safeParse(listen).success;
  return {
    id: id!,
    listen: isOwn ? listen : ANY_PORT,
    peers: peers ?? singleNodePeers(id!, advertise ?? listen),
  };
}

/**
 * Returns the `peers` of a single-node cluster. It is empty if the id or address is invalid, so
 * that the mistake is not reported again as an error in `peers`.
 */
function singleNodePeers(id: string, address: string): Readonly<Record<string, string>> {
  const isRight = nodeIdSchema.safeParse(id).success && addressSchema.safeParse(address).success;
  return isRight ? { [id]: address } : {};
}

function onOneMachine({ listen = ANY_PORT, advertise }: Options): AddressOptions {
  // This machine reaches its own port at loopback, if that is open on all addresses.
  const isOnAll = isAnyInterface(hostOf(listen) ?? 'localhost');
  const reached = isOnAll ? `127.0.0.1:${parseAddress(listen).port}` : listen;
  return { id: LOCAL_ID, listen, peers: { [LOCAL_ID]: advertise ?? reached } };
}

function defaultData(service: string, { isTest }: Host): string {
  // Test runners may load the development server's variables, but must not see its jobs.
  return join(projectData(process.argv[1]), isTest ? `${service}.test` : service);
}
