/**
 * The registry clients of a client process. Each is opened when it is first needed, and then kept.
 */
import { RetryingLink } from '../../src/client/link/retrying-link.ts';
import {
  systemClientEnvironment,
  type HoldfastClient,
  type Registry,
} from '../../src/client/index.ts';
import { MemberCalls } from '../../src/client/link/member-calls.ts';
import { RegistryClient } from '../../src/client/registry-client.ts';
import { tcpEndpoints } from '../../src/client/link/tcp-endpoint.ts';
import type { HoldfastNode } from '../../src/index.ts';
import { startReplica } from '../first-deploy.ts';
import { library, LIBRARY_FILE } from './library.ts';
import type { LoadRequest, LoadSpec } from './load-spec.ts';

type Wanted = Pick<LoadSpec, 'endpoints' | 'route' | 'login'> & { readonly connections: number };

const TIMEOUT_MS = 30_000;
const CONNECT_TIMEOUT_MS = 1_000;
const SILENCE_MS = 5_000;

export class Clients {
  readonly #guests: HoldfastClient[] = [];
  readonly #users: HoldfastClient[] = [];
  readonly #staying: RegistryClient[] = [];
  /** The replica that this process embeds, if any. */
  node: HoldfastNode | undefined;

  async embed({ discover, listen, path }: LoadRequest & { type: 'embed' }): Promise<void> {
    const store = new library.FileLogStore({ path });
    const options = { discover, listen, store, log: () => undefined };
    const registry = { requestTimeout: TIMEOUT_MS };
    this.node = await startReplica(LIBRARY_FILE, { ...options, registry }, listen === discover[0]);
  }

  async of({ endpoints, route, login, connections }: Wanted): Promise<Registry[]> {
    if (this.node !== undefined) return [this.node.registry];
    if (route === 'any') return this.#stayingAt(endpoints, connections);
    const following = login === undefined ? this.#guests : this.#users;
    while (following.length < connections) {
      following.push(await library.connect({ endpoints, requestTimeout: TIMEOUT_MS, ...login }));
    }
    return following.slice(0, connections).map(({ registry }) => registry);
  }

  async close(): Promise<void> {
    const all = [...this.#guests, ...this.#users, ...this.#staying];
    await Promise.all(all.map((client) => client.close()));
  }

  #stayingAt(endpoints: readonly string[], connections: number): Registry[] {
    while (this.#staying.length < connections) {
      this.#staying.push(stayingAt(endpoints[this.#staying.length % endpoints.length]!));
    }
    return this.#staying.slice(0, connections);
  }
}

/** A registry client that uses one node only, which forwards the calls that need the leader. */
function stayingAt(endpoint: string): RegistryClient {
  const environment = systemClientEnvironment;
  const shared = {
    environment,
    connectTimeoutMs: CONNECT_TIMEOUT_MS,
    silenceMs: SILENCE_MS,
  };
  const pin = undefined;
  const open = tcpEndpoints({ ...shared, clusterName: '', pin, tls: undefined });
  const link = new RetryingLink({
    ...shared,
    endpoints: [endpoint],
    open,
    followLeader: false,
    maxInFlight: 10_000,
  });
  const members = new MemberCalls(link, {
    ...shared,
    open: ({ address }, events) => open(address, events),
  });
  const settings = {
    name: '',
    requestTimeoutMs: TIMEOUT_MS,
    maxRequestTimeoutMs: TIMEOUT_MS,
    defaultTtlMs: 0,
    sessionTtlMs: 15_000,
    exactlyOnce: true,
    maxInFlight: 10_000,
  };
  return new RegistryClient(link, environment, settings, members);
}
