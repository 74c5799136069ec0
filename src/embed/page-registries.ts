/**
 * One registry client for each user of the live page, so that each has the permissions of their
 * login, and each change is attributed to its author.
 */
import { hostname } from 'node:os';
import { embeddedRegistry, type EmbeddedOptions } from '../client/embedded.ts';
import type { Registry } from '../client/index.ts';
import type { PageRegistry, PageUser } from '../gateways/http/index.ts';
import type { RunningServer } from '../server/index.ts';
import { LeaderView } from './leader-view.ts';

/** The most clients to keep open. Beyond it, the least recently used one is closed. */
const MAX_OPEN = 100;
const NAME = 'the live page';

interface Opened {
  readonly registry: PageRegistry;
  readonly leader: LeaderView;
}

export class PageRegistries {
  readonly #server: RunningServer;
  readonly #options: Omit<EmbeddedOptions, 'openChannel'>;
  readonly #open = new Map<string, Opened>();

  constructor(server: RunningServer, options: Omit<EmbeddedOptions, 'openChannel'>) {
    this.#server = server;
    this.#options = options;
  }

  of(user: PageUser): PageRegistry {
    return this.#openedFor(user).registry;
  }

  throughLeader(user: PageUser): Registry {
    return this.#openedFor(user).leader.registry();
  }

  close(): void {
    for (const one of this.#open.values()) close(one);
    this.#open.clear();
  }

  #openedFor(user: PageUser): Opened {
    const { login, host, certificateNames } = user;
    const key = JSON.stringify([login, host, certificateNames]);
    const opened = this.#open.get(key) ?? this.#make(user);
    this.#open.delete(key);
    this.#open.set(key, opened);
    const [[oldest, unused] = []] = this.#open;
    if (this.#open.size > MAX_OPEN && oldest !== undefined) {
      this.#open.delete(oldest);
      if (unused !== undefined) close(unused);
    }
    return opened;
  }

  #make({ login, token, host, certificateNames }: PageUser): Opened {
    const program = { name: NAME, host: hostname(), pid: process.pid };
    const client = { address: undefined, pageAt: host, program, certificateNames };
    const { settings } = this.#options;
    const parts = embeddedRegistry({
      ...this.#options,
      settings: { ...settings, name: `${NAME} at ${host}` },
      openChannel: (events) => this.#server.service.openChannel(events, login, client),
    });
    const { registry } = parts;
    const status = (): ReturnType<RunningServer['node']['status']> => this.#server.node.status();
    return { registry, leader: new LeaderView(parts, status, { login, token }) };
  }
}

function close({ registry, leader }: Opened): void {
  leader.close();
  void registry.close();
}
