import type { Socket } from 'node:net';
import { HoldfastError, oneLine } from '../../../base/index.ts';
import { etcdError } from '../api/index.ts';
import type { Client, SharedByClients } from './client.ts';
import type { Visit } from './etcd-node.ts';
import { NodeCalls } from './node-calls.ts';

type Texts = Readonly<Record<string, string | readonly string[] | undefined>>;

/** Users of one connection at a time. Proxies serve many. */
const MAX_CLIENTS = 100;
/** Clients log in again now and then. A token that was forgotten is checked again. */
const MAX_TOKENS = 100;
const MAX_SOFTWARE_CHARS = 100;
/** A login that nobody has. The node refuses whatever takes a right, as after the login's end. */
const ENDED = Number.MAX_SAFE_INTEGER;

/** Everybody who calls over one connection: each call can have the token of another user. */
export class Callers {
  readonly #visit: Visit;
  readonly #common: SharedByClients & Pick<Client, 'address' | 'connection'>;
  /** By their logins; undefined for calls without a token. */
  readonly #clients = new Map<number | undefined, Client>();
  readonly #logins = new Map<string, number>();
  #isClosed = false;

  constructor(
    visit: Visit,
    { remoteAddress: address = 'unknown' }: Socket,
    common: SharedByClients,
  ) {
    this.#visit = visit;
    this.#common = { ...common, address, connection: visit.connection };
  }

  /**
   * Finds out who makes a call, by its token in `token` or `authorization`. A promise only for a
   * token that is new here; it rejects if the node cannot find out.
   *
   * @param headers with lowercase names
   */
  find(headers: Texts): Client | Promise<Client> {
    const token = tokenIn(headers);
    if (token === undefined) return this.#clientFor(undefined, headers);
    const hasEnded = this.#common.node.logins.msLeft(token) <= 0;
    const login = hasEnded ? undefined : this.#logins.get(token);
    return login === undefined ? this.#enter(token, headers) : this.#clientFor(login, headers);
  }

  /** The ms until the token of a call ends, unless its login ends first. */
  msLeft(headers: Texts): number {
    const token = tokenIn(headers);
    return token === undefined ? Infinity : this.#common.node.logins.msLeft(token);
  }

  /** The connection is gone. */
  close(): void {
    this.#isClosed = true;
    for (const { calls } of this.#clients.values()) calls.close();
    this.#clients.clear();
  }

  async #enter(token: string, headers: Texts): Promise<Client> {
    const { address, node } = this.#common;
    try {
      const login = await node.logins.byToken(token, address);
      const [oldest] = this.#logins.keys();
      if (this.#logins.size >= MAX_TOKENS && oldest !== undefined) this.#logins.delete(oldest);
      this.#logins.set(token, login);
      return this.#clientFor(login, headers);
    } catch (error) {
      if (!isRejected(error) && !node.logins.isOpen) throw error;
      return this.#clientFor(ENDED, headers);
    }
  }

  #clientFor(login: number | undefined, headers: Texts): Client {
    const { logins } = this.#common.node;
    // As with etcd, an invalid token is ignored while nobody has to log in.
    const isIgnored = login !== undefined && logins.isOpen && logins.hasEnded(login);
    const acting = isIgnored ? undefined : login;
    return this.#clients.get(acting) ?? this.#add(acting, headers);
  }

  #add(login: number | undefined, headers: Texts): Client {
    if (this.#clients.size >= MAX_CLIENTS) this.#dropIdle();
    const software = softwareIn(headers);
    const visit = this.#visit;
    const { address, authors, node } = this.#common;
    // The users of certificates are known by their connections only.
    const isNamed = login !== undefined || visit.isGuest;
    const key = isNamed ? JSON.stringify([login, address, software]) : visit;
    const author = authors.find(key, { name: software, host: address, pid: 0 });
    const caller = {
      author,
      get isGuest() {
        return login === undefined && visit.isGuest;
      },
    };
    const open = visit.channelsFor(login, software);
    const newCalls = (): NodeCalls => new NodeCalls(open, node.status().id, caller);
    const client: Client = {
      ...this.#common,
      calls: newCalls(),
      software,
      tidyUp: async (work) => {
        const calls = newCalls();
        try {
          return await work({ ...client, calls });
        } finally {
          calls.close();
        }
      },
    };
    // Its token may have been checked for longer than the connection was there.
    if (this.#isClosed) client.calls.close();
    else this.#clients.set(login, client);
    return client;
  }

  #dropIdle(): void {
    for (const [login, { calls }] of this.#clients) {
      if (!calls.isIdle) continue;
      calls.close();
      this.#clients.delete(login);
      return;
    }
    throw etcdError('tooManyRequests');
  }
}

/** Finds the token of a call: the first, since some clients send it twice, joined by a comma. */
function tokenIn({ token, authorization }: Texts): string | undefined {
  const [first = ''] = (textOf(token) ?? textOf(authorization) ?? '').split(',');
  return first.trim().replace(/^Bearer +/i, '') || undefined;
}

/** The first word of the header. Those behind it name the parts of the client's library. */
function softwareIn({ 'user-agent': agent }: Texts): string {
  const [name = ''] = oneLine(textOf(agent) ?? '', MAX_SOFTWARE_CHARS).split(' ');
  return name === '' ? 'etcd client' : `etcd client ${name}`;
}

function textOf(header: Texts[string]): string | undefined {
  return typeof header === 'string' ? header : header?.[0];
}

function isRejected(error: unknown): boolean {
  if (!(error instanceof HoldfastError)) return false;
  return error.code === 'not-logged-in' || error.code === 'invalid-argument';
}
