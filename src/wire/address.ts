import { invalid, oneLine, unlessThrows } from '../base/index.ts';

/** A host and a port. */
export interface HostAndPort {
  readonly host: string;
  readonly port: number;
}

/** The most characters of a malformed address that an error message quotes. */
const MAX_SHOWN_CHARS = 100;
/**
 * Matches `host:port` and `[IPv6]:port`. A host with spaces or control characters does not match,
 * so it is never dialed.
 */
const PATTERN = /^(?:\[([0-9A-Fa-f:.%]+)\]|([^\s\p{C}:[\]/]{1,253})):(\d{1,5})$/u;

/**
 * Parses `host:port` (`[::1]:7400` for IPv6). Throws `HoldfastError` `invalid-argument` if it is
 * malformed. Port 0 means any free port, and is useful only for listening.
 */
export function parseAddress(address: string): HostAndPort {
  const match = PATTERN.exec(address);
  const host = match?.[1] ?? match?.[2];
  const port = Number(match?.[3]);
  if (host === undefined || port > 65_535) {
    throw invalid(`address '${oneLine(address, MAX_SHOWN_CHARS)}' is not host:port`);
  }
  return { host, port };
}

/** Returns the host of `host:port`, or undefined for a malformed address. */
export function hostOf(address: string): string | undefined {
  return unlessThrows(() => parseAddress(address).host);
}

/**
 * The most addresses read from one list, so that a node cannot make a client dial without limit.
 */
const MAX_LISTED = 64;

/** Reads addresses that a node has sent, separated by commas. Malformed ones are left out. */
export function readAddresses(text: string): string[] {
  return text.split(',', MAX_LISTED).filter((address) => hostOf(address) !== undefined);
}

/** The inverse of `parseAddress`. */
export function formatAddress(address: HostAndPort): string {
  const host = address.host.includes(':') ? `[${address.host}]` : address.host;
  return `${host}:${address.port}`;
}

/** Whether an IP address is one that only this machine can reach. */
export function isLoopback(address: string): boolean {
  return address === '::1' || /^(?:::ffff:)?127\./.test(address);
}

/** Whether this is a wildcard host, which listens on all interfaces and cannot be dialed. */
export function isAnyInterface(host: string): boolean {
  return host === '0.0.0.0' || host === '::';
}
