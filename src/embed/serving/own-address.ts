/** Makes a node reachable at its advertised address, with fixed peers and as a replica. */
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { isIP } from 'node:net';
import { networkInterfaces } from 'node:os';
import { systemClientEnvironment } from '../../client/index.ts';
import { pause, WaitEnd } from '../../client/time/waiting.ts';
import type { OpenPort } from '../../connections/index.ts';
import type { NodeLogger } from '../../node/index.ts';
import { checkNotAborted, startError } from '../../server/lifecycle/start-error.ts';
import { setTimeout } from '../../system/index.ts';
import { isLocalhost, isLoopback, lookupHost, parseAddress } from '../../wire/index.ts';

/** Debian and Ubuntu map a machine's own name to this address, without anybody asking for it. */
const DEBIAN_OWN_IP = '127.0.1.1';
const PRIVATE_IP = /^(?:10\.|192\.168\.|172\.(?:1[6-9]|2\d|3[01])\.|f[cd][\da-f]{2}:)/;
const CONTAINER_BRIDGE = /^(?:docker|br-|virbr|cni|podman|lx[cd]br)/;
const MAX_RETRY_MS = 10_000;
const DNS_RETRY_MS = 1_000;

export interface OwnAddress {
  readonly listen: string;
  readonly advertise: string;
  /** Whether the node waits to be added to a cluster, and so knows no other node. */
  readonly isJoining?: boolean;
}

/** Waits while DNS does not respond for a host to listen on. Listening reports any other error. */
export async function awaitOwnName(
  host: string,
  signal: AbortSignal | undefined,
  log: NodeLogger['write'],
): Promise<void> {
  for (let failures = 0; isIP(host) === 0; failures++) {
    checkNotAborted(signal);
    const end = new WaitEnd().onAbortOf(signal, () => startError(undefined, signal));
    const outcome = lookupHost(host).catch(({ code }: NodeJS.ErrnoException) => code);
    if ((await end.race(outcome).finally(() => end.dispose())) !== 'EAI_AGAIN') return;
    const remedy = 'check the name servers, or set listen to an IP address';
    if (failures === 0) log('warn', `this node waits until DNS responds for ${host}: ${remedy}`);
    await pause(DNS_RETRY_MS, systemClientEnvironment, signal);
  }
}

/**
 * Adds to an open port the addresses that other nodes need, or warns that they cannot reach it.
 * It retries in the background, so that the start waits for none of the names in `nodes`.
 */
export function listenAtOwnAddress(
  port: OpenPort,
  own: OwnAddress,
  nodes: () => Promise<readonly string[]>,
  log: NodeLogger['write'],
): void {
  const listen = parseAddress(own.listen);
  const advertised = parseAddress(own.advertise).host;
  const isName = isIP(listen.host) === 0 && !isLocalhost(listen.host);
  const isHidden = isName && [...port.hosts].every(isLoopback);
  if (!isHidden && listen.host !== '0.0.0.0') return;
  const isDebian = port.hosts.has(DEBIAN_OWN_IP) && listen.host === advertised;
  const why = isHidden
    ? `has its host name ${listen.host} on the loopback address ${[...port.hosts][0]}`
    : `listens on IPv4 only, but advertises ${own.advertise} on IPv6`;
  const alternative = ` and advertise to ${own.advertise}, or correct /etc/hosts`;
  const remedy = `Set listen to [::]:${listen.port}${isHidden ? alternative : ''}`;
  let hasWarned = false;
  const warn = (): void => {
    if (!hasWarned) log('warn', `this node ${why}, which other machines cannot reach. ${remedy}`);
    hasWarned = true;
  };
  const add = async (ip: string): Promise<void> => {
    if (await port.add(ip).catch(warn)) log('info', `this node ${why}: it also listens on ${ip}`);
  };
  const openFor = async (address: string): Promise<void> => {
    const ip = await preferredIp(parseAddress(address).host);
    if (!isHidden) return isIP(ip) === 6 ? await add(ip) : undefined;
    const local = isLoopback(ip) ? ip : await localIpTowards(ip);
    if (local === ip) return;
    return isDebian ? await add(local) : warn();
  };
  const attempt = async (retryMs: number): Promise<void> => {
    if (port.isStopped) return;
    const others = isHidden ? (await nodes().catch(() => [])).filter(isOther) : [own.advertise];
    const results = await Promise.allSettled(others.map(openFor));
    if (others.length === 0) warn();
    else if (results.every(({ status }) => status === 'fulfilled')) return;
    setTimeout(() => void attempt(Math.min(2 * retryMs, MAX_RETRY_MS)), retryMs).unref();
  };
  const isOther = (address: string): boolean => address !== own.advertise;
  const sole = isDebian && own.isJoining === true ? solePrivateIp() : undefined;
  void (sole === undefined ? attempt(250) : add(sole));
}

/** The address that this machine's name must stand for. A public one is never opened by a guess. */
function solePrivateIp(): string | undefined {
  const all = Object.entries(networkInterfaces())
    .flatMap(([name, found = []]) => (CONTAINER_BRIDGE.test(name) ? [] : found))
    .filter(({ internal, scopeid }) => !internal && !scopeid);
  const ipv4 = all.filter(({ family }) => family === 'IPv4');
  const [first, second] = ipv4.length > 0 ? ipv4 : all;
  return first && !second && PRIVATE_IP.test(first.address) ? first.address : undefined;
}

/** Prefers IPv4, since a firewall may not cover an IPv6 address that nobody meant to use. */
async function preferredIp(host: string): Promise<string> {
  const found = await lookupHost(host);
  return (found.find(({ family }) => family === 4) ?? found[0]!).address;
}

/** Returns the source address of the route to `ip`. Connecting a UDP socket sends no packet. */
async function localIpTowards(ip: string): Promise<string> {
  const socket = createSocket(isIP(ip) === 6 ? 'udp6' : 'udp4');
  socket.connect(1, ip);
  const local = once(socket, 'connect').then(() => socket.address().address);
  return await local.finally(() => socket.close());
}
