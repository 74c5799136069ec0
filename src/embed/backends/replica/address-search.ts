/** Finds the address of this replica among those that discovery lists, or by its route to one. */
import { isIP } from 'node:net';
import { HoldfastError, messageOf } from '../../../base/index.ts';
import { systemClientEnvironment } from '../../../client/index.ts';
import { discoveryOf, dnsPortOf, type Discovery } from '../../../client/link/discovery.ts';
import { pause, WaitEnd } from '../../../client/time/waiting.ts';
import type { Environment } from '../../../node/index.ts';
import { checkNotAborted, startError } from '../../../server/lifecycle/start-error.ts';
import { formatAddress, isAnyInterface, isLoopback } from '../../../wire/index.ts';
import { listenError, lookupHost, parseAddress } from '../../../wire/index.ts';
import { listenAtOwnAddress, type OwnAddress } from '../../serving/own-address.ts';
import type { Listeners } from '../../serving/served-registry.ts';
import type { ReplicaSetup } from '../../setup/setup.ts';
import { RouteSearch } from './route-search.ts';

const RETRY_MS = 500;
const DISCOVERY_TIMEOUT_MS = 10_000;
const FIRST_WARNING_MS = 8_000;
/** A taken port is reported sooner: before the first call of a script times out. */
const TAKEN_SOONER_MS = 6_000;
const NEXT_WARNING_MS = 30_000;
const NO_ADDRESS = 'does not know its address';
const NOT_LISTED =
  'discovery lists no address at which it can listen. Discovery must list every replica, ' +
  'ready or not: in Kubernetes, use a headless service with publishNotReadyAddresses. Or set ' +
  'advertise';
/** The remedy for a second process with a replica's variables. */
const BESIDE_REPLICA =
  'Each replica needs its own address and data. Run a script or further workers as clients: for ' +
  "Holdfast.service, set HOLDFAST_ENDPOINTS to a replica's address";

interface AddressSearch {
  readonly environment: Environment;
  /** The readiness probe reports why the search still lasts. */
  readonly listeners: Listeners;
  readonly signal: AbortSignal;
}

/**
 * Calls `open` with this replica's address. If the options name none, waits until discovery lists
 * an address at which this process can listen, and tries the next if another process binds it
 * first.
 */
export async function openAtOwnAddress<T>(
  setup: ReplicaSetup,
  search: AddressSearch,
  open: (own: OwnAddress) => Promise<T>,
): Promise<T> {
  const {
    listeners: { http },
    environment,
  } = search;
  const { listen, advertise } = setup.discovery.own;
  const discovery = discoveryOf(setup.discovery.discover);
  const log = environment.log.bind(environment);
  const openAt = async (own: OwnAddress): Promise<T> => {
    http.foundAddress(own.listen, own.advertise);
    const named = { ...own, listen: listen ?? own.advertise };
    http.connections.onPortOpen = (port) => listenAtOwnAddress(port, named, discovery, log);
    // A name stands for all its addresses, unless it is one of loopback.
    return await open(isLoopback(parseAddress(own.listen).host) ? own : named);
  };
  const where = listen === undefined ? undefined : parseAddress(listen);
  if (advertise !== undefined || (where !== undefined && !isAnyInterface(where.host))) {
    const own = { listen: listen ?? advertise!, advertise: advertise ?? listen! };
    // If the name does not resolve, `open` reports that.
    return await openAt({ ...own, listen: await resolved(own.listen).catch(() => own.listen) });
  }
  const interim = where && (await http.openInterimPort(where));
  try {
    return await openWhenListed(setup, { ...search, discovery }, (own) => {
      interim?.close();
      return openAt(own);
    });
  } finally {
    interim?.close();
  }
}

async function openWhenListed<T>(
  { discovery: { discover, own: given }, ports }: ReplicaSetup,
  { discovery, environment, listeners, signal }: AddressSearch & { readonly discovery: Discovery },
  open: (own: OwnAddress) => Promise<T>,
): Promise<T> {
  const { http, backups } = listeners;
  const { listen } = given;
  const port = listen === undefined ? undefined : parseAddress(listen).port;
  let warnAtMs = environment.now() + FIRST_WARNING_MS;
  const listedPorts = { port, dnsPort: dnsPortOf(discover) };
  // Without a secret, no leader would accept a replica that its discovery does not list.
  const routes = ports.hasSecret ? new RouteSearch(listedPorts, backups, environment) : undefined;
  http.starting(() => `${NO_ADDRESS}: discovery has no result yet`);
  for (;;) {
    let why = NOT_LISTED;
    let soonerMs = 0;
    const listed = await discoverInTime(discovery, signal).catch((error: unknown) => {
      if (error instanceof HoldfastError && error.code === 'invalid-argument') throw error;
      why = `discovery fails: ${messageOf(error)}. It retries; check \`discover\` and DNS`;
      return [];
    });
    checkNotAborted(signal);
    for (const address of [...listed, ...(routes?.ownAddresses(listed) ?? [])]) {
      if (port !== undefined && parseAddress(address).port !== port) continue;
      const local = await resolved(address).catch((error: unknown) => {
        why = `${address} does not resolve (${messageOf(error)}). Apart from that, ${NOT_LISTED}`;
      });
      if (local === undefined) continue;
      const fault = await listenError(local);
      const isInUse = fault?.code === 'EADDRINUSE';
      if (isInUse) {
        soonerMs = TAKEN_SOONER_MS;
        why = `another process listens at ${address}, so this one waits. ${BESIDE_REPLICA}`;
      }
      // Skip an address at which this process cannot listen. But with the option `listen` the port
      // is fixed, so let `open` report that it is in use.
      if (fault !== undefined && (listen === undefined || !isInUse)) continue;
      try {
        return await open({ listen: listen ?? local, advertise: address });
      } catch (error) {
        const isTaken = error instanceof HoldfastError && error.code === 'address-in-use';
        // The port may be free again by now: another replica may only have tried it.
        if (listen !== undefined || !isTaken) throw error;
      }
    }
    http.starting(() => `${NO_ADDRESS}: ${why}`);
    if (environment.now() >= warnAtMs - soonerMs) {
      warnAtMs = environment.now() + NEXT_WARNING_MS;
      environment.log('warn', `this replica ${NO_ADDRESS}: ${why}`);
    }
    await pause(RETRY_MS, systemClientEnvironment, signal);
    checkNotAborted(signal);
  }
}

/** Replaces the host of an address by its first IP address, at which a server would listen. */
async function resolved(address: string): Promise<string> {
  const { host, port } = parseAddress(address);
  if (isIP(host) !== 0) return address;
  const [first] = await lookupHost(host);
  return formatAddress({ host: first!.address, port });
}

/** Runs discovery with a timeout, since a user's function may never settle. */
async function discoverInTime(
  discovery: Discovery,
  signal: AbortSignal | undefined,
): Promise<readonly string[]> {
  const text = `no result in ${DISCOVERY_TIMEOUT_MS} ms`;
  const end = new WaitEnd()
    .onAbortOf(signal, () => startError(undefined, signal))
    .after(DISCOVERY_TIMEOUT_MS, systemClientEnvironment, () => new HoldfastError('timeout', text));
  return await end.race(discovery()).finally(() => end.dispose());
}

export function withRemedyForScripts(error: HoldfastError): never {
  if (error.code !== 'address-in-use' && error.code !== 'data-in-use') throw error;
  throw new HoldfastError(error.code, `${error.message}. ${BESIDE_REPLICA}`, { cause: error });
}
