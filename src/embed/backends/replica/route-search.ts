/**
 * Finds the address of a replica that discovery does not list, as where DNS has only healthy
 * instances. It is the local end of a connection to another replica. If none is listed, as in a
 * first deploy, it is the only address of this host.
 */
import { connect } from 'node:net';
import { networkInterfaces } from 'node:os';
import type { AutoBackups } from '../../../backups/index.ts';
import type { Environment } from '../../../node/index.ts';
import { formatAddress, isLoopback, lookupHost, parseAddress } from '../../../wire/index.ts';

/** Discovery gets this long to list the replica, under a name that may suit it better. */
const FIRST_MS = 2_000;
/** By then a first replica is listed, unless discovery waits until it is ready. */
const ALONE_MS = 7_000;
const AGAIN_MS = 5_000;
const CONNECT_MS = 2_000;
/** A search tries at most this many listed addresses, and as many recorded ones. */
const MAX_TRIED = 5;
const LINK_LOCAL = /^(?:169\.254\.|fe80:)/;

interface Ports {
  /** That of the option `listen`. Without it, all replicas have the same. */
  readonly port: number | undefined;
  /** That of `dns:NAME:PORT`. */
  readonly dnsPort: number | undefined;
}

export class RouteSearch {
  readonly #ports: Ports;
  readonly #aloneFromMs: number;
  readonly #backups: AutoBackups | undefined;
  readonly #environment: Environment;
  #found: readonly string[] = [];
  /** Infinity during a search. */
  #searchesAtMs: number;

  constructor(ports: Ports, backups: AutoBackups | undefined, environment: Environment) {
    this.#ports = ports;
    this.#aloneFromMs = environment.now() + ALONE_MS;
    this.#backups = backups;
    this.#environment = environment;
    this.#searchesAtMs = environment.now() + FIRST_MS;
  }

  /** Returns the result of the last search, and begins another if that is due. */
  ownAddresses(listed: readonly string[]): readonly string[] {
    if (this.#environment.now() >= this.#searchesAtMs) void this.#search(listed);
    const port = this.#ports.port ?? this.#ports.dnsPort;
    const isAlone = listed.length === 0 && this.#environment.now() >= this.#aloneFromMs;
    return this.#found.length === 0 && isAlone && port ? soleAddress(port) : this.#found;
  }

  async #search(listed: readonly string[]): Promise<void> {
    this.#searchesAtMs = Infinity;
    this.#found = await this.#towards(listed);
    if (this.#found.length === 0) {
      this.#found = await this.#towards((await this.#backups?.recordedAddresses()) ?? []);
    }
    this.#searchesAtMs = this.#environment.now() + AGAIN_MS;
  }

  async #towards(others: readonly string[]): Promise<string[]> {
    const { port } = this.#ports;
    const tries = others.slice(0, MAX_TRIED).map((other) => ownAddressTowards(other, port));
    return await Promise.any(tries).then(
      (own) => [own],
      () => [],
    );
  }
}

/** Returns nothing if the others might reach this host at another address. */
function soleAddress(port: number): string[] {
  const hosts = Object.values(networkInterfaces())
    .flatMap((addresses) => addresses ?? [])
    .filter(({ internal, address }) => !internal && !LINK_LOCAL.test(address));
  return hosts.length === 1 ? [formatAddress({ host: hosts[0]!.address, port })] : [];
}

async function ownAddressTowards(other: string, ownPort: number | undefined): Promise<string> {
  const { host, port } = parseAddress(other);
  const [first] = await lookupHost(host);
  const socket = connect({ host: first!.address, port, timeout: CONNECT_MS }).unref();
  try {
    await new Promise((resolve, reject) => {
      socket.once('connect', resolve).once('timeout', reject).on('error', reject);
    });
    const own = socket.localAddress!;
    // All processes of a machine have that address, so only their ports can differ.
    if (isLoopback(own) && ownPort === undefined) throw new Error('no port of its own');
    return formatAddress({ host: own, port: ownPort ?? port });
  } finally {
    socket.destroy();
  }
}
