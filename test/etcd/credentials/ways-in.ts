/** A client for each entry point of a node, with a connection and a watch that stay open. */
import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { Agent, request } from 'node:https';
import { connect as connectTls } from 'node:tls';
import { HoldfastError } from '../../../src/base/index.ts';
import { StatusError } from '../../../src/gateways/etcd/grpc/index.ts';
import { connect, type HoldfastClient } from '../../../src/index.ts';
import { EtcdClient } from '../support/client.ts';

export interface Credential {
  readonly login?: { readonly user: string; readonly password: string };
  readonly token?: string;
  readonly cookie?: string;
  readonly certificate?: { readonly cert: string; readonly key: string };
}

export interface Target {
  readonly address: string;
  readonly ca: string;
}

/** Each method throws if it fails for another reason than the credential. */
export interface WayIn {
  /** Whether a read succeeds, on the connection of the last one if that is still open. */
  read(): Promise<boolean>;
  /** Resolves once a watch is open, to a function that returns whether it has ended. */
  watch?(): Promise<() => boolean>;
  /** Closes the connection. The next read opens another, and resumes the TLS session if it can. */
  disconnect(): Promise<void> | void;
}

export type WayName = 'native' | 'gRPC' | 'JSON' | 'page';
type Open = (target: Target, credential: Credential) => WayIn;
export const WAYS_IN: Readonly<Record<WayName, Open>> = { native, gRPC: grpc, JSON: json, page };

const KEY = Buffer.from('k');
/** etcd's `InvalidArgument` for a guest, and `Unauthenticated`. */
const REJECTED_CODES: ReadonlySet<unknown> = new Set([3, 16]);

function hasEnded(open: Promise<unknown>): () => boolean {
  let isOver = false;
  const end = (): void => void (isOver = true);
  open.then(end, end);
  return () => isOver;
}

function native({ address, ca }: Target, { login, token, certificate }: Credential): WayIn {
  const options = { endpoints: [address], tls: { ca, ...certificate }, requestTimeout: 10_000 };
  let client: HoldfastClient | undefined;
  return {
    async read() {
      try {
        client ??= await connect({ ...options, ...login, ...(token && { token }) });
        await client.registry.get('k', { consistency: 'local' });
        return true;
      } catch (error) {
        const code = error instanceof HoldfastError ? error.code : '';
        if (code === 'not-logged-in' || code === 'wrong-certificate') return false;
        throw error;
      }
    },
    async watch() {
      const watch = client!.registry.watch({ key: 'k' });
      await watch.started;
      return hasEnded(watch[Symbol.asyncIterator]().next());
    },
    async disconnect() {
      await client?.close();
      client = undefined;
    },
  };
}

function grpc({ address, ca }: Target, { token, certificate }: Credential): WayIn {
  const headers = token === undefined ? {} : { token };
  const where = { host: '127.0.0.1', port: Number(address.split(':')[1]), ALPNProtocols: ['h2'] };
  let session: Buffer | undefined;
  let client: EtcdClient | undefined;
  const open = (): EtcdClient => {
    const socket = connectTls({ ...where, ca, ...certificate, session });
    const opened = new EtcdClient(address, () => socket);
    socket.on('session', (ticket: Buffer) => (session = ticket));
    socket.once('close', () => (client = client === opened ? undefined : client));
    return opened;
  };
  return {
    async read() {
      try {
        await (client ??= open()).call('Range', { key: KEY, serializable: true }, headers);
        return true;
      } catch (error) {
        // HTTP/2 has no form for the rejection of a certificate.
        const isRejected =
          error instanceof StatusError ? REJECTED_CODES.has(error.code) : certificate !== undefined;
        if (isRejected) return false;
        throw error;
      }
    },
    async watch() {
      const stream = client!.open('Watch', headers);
      stream.send({ create_request: { key: KEY } });
      if ((await stream.next()).canceled) throw new Error('the watch was rejected');
      return hasEnded(stream.next());
    },
    disconnect() {
      client?.close();
      client = undefined;
    },
  };
}

interface HttpsClient {
  send(path: string, headers: Record<string, string>, body?: object): Promise<IncomingMessage>;
  disconnect(): Promise<void>;
}

/** An agent keeps its TLS sessions when its sockets are closed. */
export function https({ address, ca }: Target, { certificate }: Credential): HttpsClient {
  const agent = new Agent({ keepAlive: true, ca, ...certificate });
  const send: HttpsClient['send'] = (path, headers, body) =>
    new Promise((resolve, reject) => {
      const method = body === undefined ? 'GET' : 'POST';
      const sent = request(`https://${address}${path}`, { method, agent, headers }, resolve);
      // The node may have closed the idle connection just now.
      sent.on('error', (error) => {
        if (sent.reusedSocket) resolve(send(path, headers, body));
        else reject(error);
      });
      sent.end(body && JSON.stringify(body));
    });
  return {
    send,
    async disconnect(): Promise<void> {
      const pools = [...Object.values(agent.sockets), ...Object.values(agent.freeSockets)];
      const sockets = pools.flatMap((pool) => pool ?? []);
      await Promise.all(sockets.map((socket) => once(socket.destroy(), 'close')));
    },
  };
}

async function isAccepted(sent: Promise<IncomingMessage>): Promise<boolean> {
  const response = await sent;
  const text = Buffer.concat(await response.toArray()).toString();
  if (response.statusCode === 200) return true;
  if ([400, 401, 403].includes(response.statusCode ?? 0)) return false;
  throw new Error(`status ${response.statusCode}: ${text}`);
}

function json(target: Target, credential: Credential): WayIn {
  const client = https(target, credential);
  const headers = credential.token === undefined ? {} : { authorization: credential.token };
  const key = KEY.toString('base64');
  return {
    read: () => isAccepted(client.send('/v3/kv/range', headers, { key, serializable: true })),
    async watch() {
      const response = await client.send('/v3/watch', headers, { create_request: { key } });
      const chunks = response[Symbol.asyncIterator]();
      const first = String((await chunks.next()).value);
      if (!first.includes('"created"') || first.includes('"canceled"')) throw new Error(first);
      return hasEnded(chunks.next());
    },
    disconnect: () => client.disconnect(),
  };
}

function page(target: Target, credential: Credential): WayIn {
  const { login, token, cookie } = credential;
  const client = https(target, credential);
  const headers = {
    ...(login && { authorization: `Basic ${btoa(`${login.user}:${login.password}`)}` }),
    ...(token && { authorization: `Bearer ${token}` }),
    ...(cookie && { cookie }),
  };
  return {
    read: () => isAccepted(client.send('/ui/pulse', headers)),
    disconnect: () => client.disconnect(),
  };
}
