/**
 * Resolves the host names of nodes. The targets of `srv://SERVER/NAME` are often known only to that
 * server. They stay names in addresses, so that TLS verifies them, and reach every connection
 * through redirects and lists of members. So the servers are kept for the whole thread.
 */
import type { LookupAddress } from 'node:dns';
import { lookup, Resolver } from 'node:dns/promises';
import { readFile } from 'node:fs/promises';
import { isIP } from 'node:net';
import { messageOf } from '../base/index.ts';
import { systemTimers } from '../system/index.ts';
import { hostOf } from './address.ts';
import { HostCache, isUnknownName } from './host-cache.ts';
import { LookupQueue } from './lookup-queue.ts';

/** How long a slow DNS server may delay the system resolver. It is well below a connect timeout. */
const HEAD_START_MS = 250;
/** A lookup in flight delays the end of its process, so a short command should prefetch nothing. */
const PREFETCH_DELAY_MS = 500;

interface DnsServer {
  readonly resolver: Resolver;
  /** The targets in its latest SRV records. */
  readonly targets: readonly string[];
}

const servers = new Map<string, DnsServer>();
const timers = systemTimers;
/** All lookups of this thread that use the name servers of the system. */
export const systemLookups: LookupQueue<readonly string[]> = new LookupQueue(timers);
const hosts = new HostCache(query, timers);

/** Returns a resolver that queries one DNS server. Throws if `server` is no IP address. */
export function resolverAt(server: string): Resolver {
  const resolver = new Resolver({ timeout: 1_000, tries: 2 });
  resolver.setServers([server]);
  return resolver;
}

/** From now on, host names are resolved at this server first, and then by the system resolver. */
export function useDnsServer(server: string, targets: readonly string[] = []): void {
  servers.set(server, { resolver: servers.get(server)?.resolver ?? resolverAt(server), targets });
}

/** The addresses that were passed to `useDnsServer`. */
export function dnsServersInUse(): string[] {
  return [...servers.keys()];
}

export function isLocalhost(host: string): boolean {
  return /(?:^|\.)localhost\.?$/i.test(host);
}

/**
 * Resolves to at least one address of a host: the last good ones while DNS is slow or fails.
 * Rejects with the system resolver's error.
 */
export async function lookupHost(host: string): Promise<LookupAddress[]> {
  const found = isIP(host) === 0 ? await hosts.resolve(host) : [host];
  return found.map((address) => ({ address, family: isIP(address) }));
}

/** Whether `host:port` is dialed at addresses that DNS no longer confirms. */
export function isStaleAddress(address: string): boolean {
  return hosts.isStale(hostOf(address) ?? '');
}

/** Looks the new names in these addresses up, one by one: DNS may be down when they are needed. */
export function prefetchHosts(addresses: readonly string[]): void {
  const names = addresses.flatMap((address) => hostOf(address) ?? []);
  const name = names.find((one) => isIP(one) === 0 && !hosts.has(one));
  if (name === undefined) return;
  const goOn = (): void => prefetchHosts(addresses);
  timers.setDeadline(PREFETCH_DELAY_MS, () => void hosts.resolve(name).then(goOn, goOn));
}

/**
 * Whether the hosts file has this name, or the first name server responds for it at once. Neither
 * takes a thread for lookups. Only the system resolver knows all rules, so it still decides.
 */
export async function resolvesQuickly(host: string): Promise<boolean> {
  const file = await readFile('/etc/hosts', 'latin1').catch(() => '');
  if (file.replaceAll(/#.*/g, '').split(/\s+/).includes(host)) return true;
  try {
    const resolver = new Resolver({ timeout: HEAD_START_MS, tries: 1 });
    resolver.setServers(resolver.getServers().slice(0, 1));
    timers.setDeadline(HEAD_START_MS, () => resolver.cancel());
    await resolver.resolve4(host);
    return true;
  } catch (error) {
    return isUnknownName(error);
  }
}

async function query(host: string): Promise<readonly string[]> {
  const ask = async (): Promise<string[]> =>
    (await lookup(host, { all: true })).map(({ address }) => address);
  const bySystem = (): Promise<readonly string[]> =>
    systemLookups.run(host, ask, () => resolvesQuickly(host));
  if (isLocalhost(host)) return await ask();
  if (servers.size === 0) return await bySystem();
  const all = [...servers.values()];
  const listing = all.filter(({ targets }) => targets.includes(host));
  const byServer = Promise.any((listing.length > 0 ? listing : all).map((one) => at(one, host)));
  const early = await new Promise<string[] | undefined>((resolve) => {
    const cancel = timers.setDeadline(HEAD_START_MS, () => resolve(undefined));
    void byServer.then(resolve, () => resolve(undefined)).finally(cancel);
  });
  if (early !== undefined) return early;
  return await Promise.any([byServer, bySystem()]).catch(({ errors }: AggregateError) => {
    const [ofServers, ofSystem] = errors as [AggregateError, Error];
    // The name is unknown only if the servers say so too.
    throw ofServers.errors.every(isUnknownName) ? ofSystem : new Error(messageOf(ofSystem));
  });
}

async function at({ resolver }: DnsServer, host: string): Promise<string[]> {
  const both = [resolver.resolve4(host), resolver.resolve6(host)];
  const found = (await Promise.all(both.map((one) => one.catch(() => [])))).flat();
  if (found.length > 0) return found;
  await Promise.all(both);
  throw new Error(`${host} has no address`);
}
