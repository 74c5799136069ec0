/**
 * Resolves the host names of nodes. The targets of `srv://SERVER/NAME` are often known only to that
 * server. They stay names in addresses, so that TLS verifies them, and reach every connection
 * through redirects and lists of members. So the servers are kept for the whole thread.
 */
import type { LookupAddress } from 'node:dns';
import { lookup, Resolver } from 'node:dns/promises';
import { isIP, type LookupFunction } from 'node:net';
import { clearTimeout, setTimeout } from '../system/index.ts';

/** How long a slow DNS server may delay the system resolver. It is well below a connect timeout. */
const HEAD_START_MS = 250;

interface DnsServer {
  readonly resolver: Resolver;
  /** The targets in its latest SRV records. */
  readonly targets: readonly string[];
}

const servers = new Map<string, DnsServer>();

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

/** Resolves to at least one address of a host, or rejects with the system resolver's error. */
export async function lookupHost(host: string): Promise<LookupAddress[]> {
  const bySystem = (): Promise<LookupAddress[]> => lookup(host, { all: true });
  if (servers.size === 0 || isIP(host) !== 0 || isLocalhost(host)) return await bySystem();
  const all = [...servers.values()];
  const listing = all.filter(({ targets }) => targets.includes(host));
  const byServer = Promise.any((listing.length > 0 ? listing : all).map((one) => at(one, host)));
  const early = await new Promise<LookupAddress[] | undefined>((resolve) => {
    const timer = setTimeout(() => resolve(undefined), HEAD_START_MS);
    void byServer.then(resolve, () => resolve(undefined)).finally(() => clearTimeout(timer));
  });
  if (early !== undefined) return early;
  const fallback = bySystem();
  return await Promise.any([byServer, fallback]).catch(() => fallback);
}

async function at({ resolver }: DnsServer, host: string): Promise<LookupAddress[]> {
  const found = await resolver.resolve4(host).catch(() => resolver.resolve6(host));
  if (found.length === 0) throw new Error(`${host} has no address`);
  return found.map((address) => ({ address, family: isIP(address) }));
}

const socketLookup: LookupFunction = (host, { all = false }, reply) => {
  lookupHost(host).then(
    (found) => (all ? reply(null, found) : reply(null, found[0]!.address, found[0]!.family)),
    (error: NodeJS.ErrnoException) => reply(error, []),
  );
};

/** The options that make a socket use `lookupHost`; none while it equals the default. */
export function lookupOptions(): { lookup?: LookupFunction } {
  return servers.size === 0 ? {} : { lookup: socketLookup };
}
