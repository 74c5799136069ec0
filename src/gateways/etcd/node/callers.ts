import type { Socket } from 'node:net';
import { HoldfastError, oneLine } from '../../../base/index.ts';
import { etcdError } from '../api/index.ts';
import type { Client, SharedByClients } from './client.ts';
import type { AdmittedConnection } from './etcd-node.ts';
import { NodeCalls } from './node-calls.ts';

type Texts = Readonly<Record<string, string | readonly string[] | undefined>>;

/** The maximum number of concurrent logins on one connection. Proxies serve many users. */
const MAX_CLIENTS = 100;
/**
 * The most tokens cached per connection. They accumulate when a client logs in again. An evicted
 * token is verified again on its next use.
 */
const MAX_TOKENS = 100;
const MAX_SOFTWARE_CHARS = 100;
/**
 * A login id that never exists, used for invalid tokens. The node treats it as an ended login, and
 * rejects every request that requires a permission.
 */
const ENDED = Number.MAX_SAFE_INTEGER;

/** The callers on one connection. Each call can carry the token of a different user. */
export class Callers {
  readonly #admitted: AdmittedConnection;
  readonly #common: SharedByClients & Pick<Client, 'address' | 'connection'>;
  /** The clients by login id. The key undefined stands for calls without a token. */
  readonly #clients = new Map<number | undefined, Client>();
  readonly #logins = new Map<string, number>();
  #isClosed = false;

  constructor(
    admitted: AdmittedConnection,
    { remoteAddress: address = 'unknown' }: Socket,
    common: SharedByClients,
  ) {
    this.#admitted = admitted;
    this.#common = { ...common, address, connection: admitted.connection };
  }

  /**
   * Authenticates a call by the token in its header `token` or `authorization`. Returns a promise
   * only for an uncached token. The promise rejects if the node cannot verify the token.
   * @param headers with lowercase names
   */
  find(headers: Texts): Client | Promise<Client> {
    const token = tokenIn(headers);
    if (token === undefined) return this.#clientFor(undefined, headers);
    const hasEnded = this.#common.node.logins.msLeft(token) <= 0;
    const login = hasEnded ? undefined : this.#logins.get(token);
    return login === undefined ? this.#enter(token, headers) : this.#clientFor(login, headers);
  }

  /** Returns the milliseconds until a call's token expires. Its login may end earlier. */
  msLeft(headers: Texts): number {
    const token = tokenIn(headers);
    return token === undefined ? Infinity : this.#common.node.logins.msLeft(token);
  }

  /** Closes all clients, once the connection is gone. */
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
    // As in etcd, an invalid token is ignored while authentication is disabled.
    const isIgnored = login !== undefined && logins.isOpen && logins.hasEnded(login);
    const acting = isIgnored ? undefined : login;
    return this.#clients.get(acting) ?? this.#add(acting, headers);
  }

  #add(login: number | undefined, headers: Texts): Client {
    if (this.#clients.size >= MAX_CLIENTS) this.#dropIdle();
    const software = softwareIn(headers);
    const admitted = this.#admitted;
    const { address, authors, environment, node } = this.#common;
    // Choose the key by which connections share an `Author`. A user identified by certificate has
    // no `login` here, so its connection is the key.
    const isNamed = login !== undefined || admitted.isGuest;
    const key = isNamed ? JSON.stringify([login, address, software]) : admitted;
    const author = authors.find(key, { name: software, host: address, pid: 0 });
    const caller = {
      author,
      get isGuest() {
        return login === undefined && admitted.isGuest;
      },
    };
    const open = admitted.channelsFor(login, software);
    const newCalls = (): NodeCalls => new NodeCalls(open, node.status().id, environment, caller);
    const client: Client = {
      ...this.#common,
      calls: newCalls(),
      software,
      cleanUp: async (work) => {
        const calls = newCalls();
        try {
          return await work({ ...client, calls });
        } finally {
          calls.close();
        }
      },
    };
    // The connection may have closed while the token was being verified.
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

/**
 * Returns the token of a call. Some clients send it twice, separated by a comma: the first counts.
 */
function tokenIn({ token, authorization }: Texts): string | undefined {
  const [first = ''] = (textOf(token) ?? textOf(authorization) ?? '').split(',');
  return first.trim().replace(/^Bearer +/i, '') || undefined;
}

/**
 * Names the client's software by the first word of `user-agent`. The other words only name
 * components of its library.
 */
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
