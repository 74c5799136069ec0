/**
 * One registry client for each user of the live page, so that each has the permissions of their
 * login, and each change is attributed to its author. Each is made at its first request.
 */
import { hostname } from 'node:os';
import { clientOn, type RoutedClient } from '../../client/client-on-route.ts';
import {
  embeddedRoute,
  openMembers,
  type DialOptions,
  routeAsUser,
  type ActingUser,
} from '../../client/embedded.ts';
import type { Registry } from '../../client/index.ts';
import type { PageRegistry, PageUser } from '../../gateways/http/index.ts';
import type { OpenChannel } from '../../protocol/index.ts';
import type { RunningServer } from '../../server/index.ts';

/** The most clients to keep open. Beyond it, the least recently used one is closed. */
const MAX_OPEN = 100;
const NAME = 'the live page';

interface Opened {
  readonly registry: PageRegistry;
  readonly options: DialOptions;
  readonly user: ActingUser;
  /** A client of the node that led at the last call of `throughLeader`. */
  leader?: { readonly address: string; readonly registry: Registry };
}

export class PageRegistries {
  readonly #server: RunningServer;
  readonly #options: DialOptions;
  readonly #open = new Map<string, Opened>();
  #own: RoutedClient | undefined;

  constructor(server: RunningServer, options: DialOptions) {
    this.#server = server;
    this.#options = options;
  }

  /** The client with the node's own permissions. */
  get own(): RoutedClient {
    const openChannel: OpenChannel = (events) => this.#server.service.openChannel(events);
    return (this.#own ??= this.#clientOver(openChannel, this.#options));
  }

  of(user: PageUser): PageRegistry {
    return this.#openedFor(user).registry;
  }

  /**
   * Returns a client that reaches the leader on behalf of the user, since only the leader knows the
   * remaining TTLs of sessions. If this node leads or knows no leader, it is that of `of`.
   */
  throughLeader(user: PageUser): Registry {
    const opened = this.#openedFor(user);
    const { id, leader, leaderAddress: address } = this.#server.node.status();
    if (leader === undefined || leader === id || address === undefined) return opened.registry;
    if (opened.leader?.address !== address) {
      void opened.leader?.registry.close();
      const { options } = opened;
      const route = routeAsUser(options, address, opened.user);
      const { registry } = clientOn(route, options.environment, options.settings);
      opened.leader = { address, registry };
    }
    return opened.leader.registry;
  }

  close(): void {
    for (const one of this.#open.values()) close(one);
    this.#open.clear();
    void this.#own?.registry.close();
    this.#own = undefined;
  }

  #openedFor(user: PageUser): Opened {
    const { login, host, certificateNames } = user;
    const key = JSON.stringify([login, host, certificateNames]);
    const opened = this.#open.get(key) ?? this.#make(user);
    this.#open.delete(key);
    this.#open.set(key, opened);
    for (const [oldest, unused] of this.#open) {
      if (this.#open.size <= MAX_OPEN) break;
      this.#open.delete(oldest);
      close(unused);
    }
    return opened;
  }

  #make({ login, token, host, certificateNames }: PageUser): Opened {
    const program = { name: NAME, host: hostname(), pid: process.pid };
    const client = { address: undefined, pageAt: host, program, certificateNames };
    const { nodeKeys: _ofNode, settings, ...shared } = this.#options;
    const options = { ...shared, settings: { ...settings, name: `${NAME} at ${host}` } };
    const openChannel: OpenChannel = (events) =>
      this.#server.service.openChannel(events, login, client);
    const { registry } = this.#clientOver(openChannel, options);
    return { registry, options, user: { login, token } };
  }

  #clientOver(openChannel: OpenChannel, options: DialOptions): RoutedClient {
    const { node, address } = this.#server;
    const open = openMembers({ id: node.id, address, openChannel }, options);
    return clientOn(embeddedRoute(open, options), options.environment, options.settings);
  }
}

function close({ registry, leader }: Opened): void {
  void leader?.registry.close();
  void registry.close();
}
