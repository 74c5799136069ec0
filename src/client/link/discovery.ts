/** Turns the option `discover` into a function that returns addresses. */
import { lookup, Resolver } from 'node:dns/promises';
import { invalid, oneLine } from '../../base/index.ts';
import { formatAddress, hostOf, parseAddress, resolverAt, useDnsServer } from '../../wire/index.ts';
import { isUnknownName, resolvesQuickly, systemLookups } from '../../wire/index.ts';
import type { Discover } from '../api/connect.ts';

export type Discovery = () => Promise<readonly string[]>;

/** `dns:NAME:PORT` or `srv:NAME`, each also with `//SERVER/` after the scheme. */
const DNS_NAME = /^(dns|srv):(?:\/\/([^/]*)\/)?(.+)$/;
const LOCAL_PORTS = /^local:(\d{1,5})-(\d{1,5})$/;
const MAX_LOCAL_PORTS = 100;
const RULE =
  "discover must be 'dns:NAME:PORT', 'srv:NAME', 'local:FIRST-LAST', a list of host:port, or a " +
  'function';

/**
 * Returns the addresses of `local:FIRST-LAST`, and undefined for any other kind of discovery.
 * @throws HoldfastError `invalid-argument`
 */
export function localPortsOf(discover: Discover): readonly string[] | undefined {
  if (typeof discover !== 'string' || !discover.startsWith('local:')) return undefined;
  if (discover.includes('?expect=')) {
    const instead = 'replicas begin their cluster once, with `holdfast init`';
    throw invalid(`discover: ?expect= no longer exists: ${instead}. Remove it`);
  }
  const [, first, last] = LOCAL_PORTS.exec(discover) ?? [];
  const length = Number(last) - Number(first) + 1;
  if (!(length >= 1 && length <= MAX_LOCAL_PORTS)) {
    const rule = `write 'local:7521-7529', with up to ${MAX_LOCAL_PORTS} ports`;
    throw invalid(`discover: ${rule}; not '${oneLine(discover, 100)}'`);
  }
  return checked(Array.from({ length }, (_, i) => `127.0.0.1:${Number(first) + i}`));
}

/** Returns the port of `dns:NAME:PORT`, and undefined for any other kind of discovery. */
export function dnsPortOf(discover: Discover): number | undefined {
  const [, scheme, , name] = (typeof discover === 'string' && DNS_NAME.exec(discover)) || [];
  return scheme === 'dns' ? parseAddress(name!).port : undefined;
}

/** @throws HoldfastError `invalid-argument` */
export function discoveryOf(discover: Discover): Discovery {
  if (typeof discover === 'function') return async () => checked(await discover(), true);
  const local = localPortsOf(discover);
  if (local !== undefined) return discoveryOf(local);
  if (typeof discover !== 'string') {
    const addresses = checked(discover);
    if (addresses.length === 0)
      throw invalid('discover lists no address: give at least one host:port');
    return () => Promise.resolve(addresses);
  }
  const [, scheme, server, name] = DNS_NAME.exec(discover) ?? [];
  if (name === undefined || (hostOf(name) === undefined) === (scheme === 'dns')) {
    throw invalid(`${RULE}; not '${oneLine(discover, 100)}'`);
  }
  const query = dnsQuery(scheme, server, name);
  const isQuick = (): Promise<boolean> => resolvesQuickly(hostOf(name) ?? name);
  // No last good result stands in here: a bootstrap relies on a current list.
  return server ? query : () => systemLookups.run(discover, query, isQuick);
}

/** Call it when a command has ended. Each lookup that still waits could delay its exit by 5 s. */
export function abandonLookups(): void {
  systemLookups.abandon();
}

function dnsQuery(scheme: string | undefined, server: string | undefined, name: string): Discovery {
  const resolver = server ? checkedResolver(server) : undefined;
  if (scheme === 'srv') {
    if (server) useDnsServer(server);
    return async () => {
      const records = await orNone((resolver ?? new Resolver()).resolveSrv(name));
      const targets = records.map((record) => record.name);
      if (server) useDnsServer(server, targets);
      return checked(records.map(({ name: host, port }) => formatAddress({ host, port })));
    };
  }
  const { host, port } = parseAddress(name);
  return async () => {
    // Prefer IPv4, and use IPv6 only as a fallback: a replica listens on just one of its addresses.
    const first = await addressesOf(host, 4, resolver);
    const hosts = first.length > 0 ? first : await addressesOf(host, 6, resolver);
    return checked(hosts.map((one) => formatAddress({ host: one, port })));
  };
}

/**
 * Resolves a host name with `resolver`, or else with the system resolver, which knows search
 * domains and `/etc/hosts`.
 */
async function addressesOf(
  host: string,
  family: 4 | 6,
  resolver: Resolver | undefined,
): Promise<readonly string[]> {
  if (resolver !== undefined) {
    return await orNone(family === 4 ? resolver.resolve4(host) : resolver.resolve6(host));
  }
  const found = await orNone(lookup(host, { all: true, family }));
  return found.map(({ address }) => address);
}

function checkedResolver(server: string): Resolver {
  try {
    return resolverAt(server);
  } catch {
    throw invalid(`discover: the DNS server '${oneLine(server, 100)}' is not IP or IP:PORT`);
  }
}

/** Treats a DNS name without records as an empty list: no replica is registered yet. */
async function orNone<T>(records: Promise<T[]>): Promise<T[]> {
  try {
    return await records;
  } catch (error) {
    if (isUnknownName(error)) return [];
    throw error;
  }
}

function checked(addresses: unknown, isReturned = false): readonly string[] {
  if (isReturned && !Array.isArray(addresses))
    throw invalid(`the discover function returned ${typeof addresses}, not a list of host:port`);
  if (!Array.isArray(addresses)) throw invalid(`${RULE} that returns such a list`);
  for (const address of addresses) {
    const shown = `discover: '${oneLine(String(address), 100)}'`;
    if (typeof address !== 'string' || hostOf(address) === undefined) {
      throw invalid(`${shown} is not host:port`);
    }
    if (parseAddress(address).port === 0) throw invalid(`${shown}: cannot connect to port 0`);
  }
  return [...new Set<string>(addresses)];
}
