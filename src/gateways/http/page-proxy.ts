/** Serves a node's live page on loopback, for a browser, which cannot present a secret. */
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { createServer, request } from 'node:http';
import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import { pipeline } from 'node:stream/promises';
import { messageOf } from '../../base/index.ts';
import {
  openSocket,
  parseAddress,
  whenOpen,
  type TlsInput,
  isSameToken,
} from '../../wire/index.ts';
import { HttpError } from './reply.ts';
import { authorizeRequest } from './rights.ts';

/** Undefined for the holder of a service's store, whose key `openSocket` knows. */
type Tls = (TlsInput & { readonly serverName?: string }) | undefined;

const CONNECT_TIMEOUT_MS = 5_000;

/**
 * Resolves to the server and the page's address, whose path is a random token. A cookie would not
 * do: browsers send it to all ports of a host, including those of other users.
 *
 * @param findNode returns a member's address. It is called again when that member fails.
 */
export async function openPageProxy(
  port: number,
  tls: Tls,
  findNode: () => Promise<string>,
): Promise<{ readonly server: Server; readonly url: string }> {
  const prefix = `/${randomBytes(24).toString('hex')}/`;
  let node: string | undefined = await findNode();
  const handle = async (asked: IncomingMessage, response: ServerResponse): Promise<void> => {
    try {
      // The node trusts whatever comes with the certificate, so its checks have to run here.
      authorizeRequest(asked, 'change', []);
      const path = pathAfter(prefix, asked);
      const reply = await forward(asked, path, (node ??= await findNode()), tls);
      // The member may have become a spare.
      if (reply.statusCode === 403) node = undefined;
      await pipeline(reply, response.writeHead(reply.statusCode!, reply.headers));
    } catch (error) {
      if (response.headersSent) return;
      if (!(error instanceof HttpError)) node = undefined;
      const status = error instanceof HttpError ? error.status : 502;
      response.writeHead(status, { 'content-type': 'text/plain' }).end(`${messageOf(error)}\n`);
    }
  };
  const server = createServer((asked, response) => void handle(asked, response));
  await once(server.listen(port, '127.0.0.1'), 'listening');
  return { server, url: `http://127.0.0.1:${port}${prefix}` };
}

/** Returns the path to request from the node. */
function pathAfter(prefix: string, { url = '' }: IncomingMessage): string {
  if (isSameToken(url.slice(0, prefix.length), prefix)) return `/${url.slice(prefix.length)}`;
  const remedy = 'open the whole address that `holdfast page` has printed. Each run has a new one';
  throw new HttpError(403, `this address lacks the page's token: ${remedy}`);
}

function forward(
  asked: IncomingMessage,
  path: string,
  node: string,
  tls: Tls,
): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    const socket = openSocket(parseAddress(node), tls, tls?.serverName).on('error', reject);
    socket.setTimeout(CONNECT_TIMEOUT_MS, () => socket.destroy(new Error(`${node} is silent`)));
    const { method, headers } = asked;
    whenOpen(socket, () => {
      const remedy = 'check that it has HTTP turned on (HOLDFAST_HTTP, or the option http)';
      const failed = ({ message }: Error): void =>
        reject(new Error(`${node}: ${message}: ${remedy}`));
      const options = { method, path, headers, createConnection: () => socket.setTimeout(0) };
      asked.pipe(request(options, resolve).on('error', failed));
    });
  });
}
