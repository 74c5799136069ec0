/**
 * The Unix socket of a store's holder. Containers that share the data directory do not share
 * loopback, so the holder forwards this socket to its port. Processes in its network use the port.
 */
import { once } from 'node:events';
import { chmodSync, existsSync, renameSync, rmSync } from 'node:fs';
import { createServer, type Server, type Socket } from 'node:net';
import { holderSocket, type Holder } from '../../../log-store/lock/holder-file.ts';
import { isOfThisMachine, NETWORK } from '../../../log-store/lock/network-id.ts';
import { openSocket, whenOpen, withShortPath, type DialTarget } from '../../../wire/index.ts';

/** Only Linux has network namespaces. */
const IS_LINUX = process.platform === 'linux';

/** Resolves to undefined where no socket can be created. The caller has the lock. */
export async function serveSocket(data: string, port: DialTarget): Promise<Server | undefined> {
  if (!IS_LINUX) return undefined;
  // Closing deletes the name that was bound, and the final name may be a successor's by then.
  const bound = `${holderSocket(data)}.new`;
  const server = createServer((client) => forward(client, port)).unref();
  // A client that could not be accepted dials again.
  server.on('error', () => undefined);
  try {
    rmSync(bound, { force: true });
    withShortPath(bound, (path) => server.listen({ path, exclusive: true }));
    await once(server, 'listening');
    // The socket needs no key.
    chmodSync(bound, 0o600);
    renameSync(bound, holderSocket(data));
    return server;
  } catch {
    server.close();
    return undefined;
  }
}

function forward(client: Socket, port: DialTarget): void {
  const node = openSocket(port, undefined);
  endTogether(client, node);
  endTogether(node, client);
  whenOpen(node, () => client.pipe(node).pipe(client));
}

function endTogether(from: Socket, to: Socket): void {
  from.on('error', () => to.destroy());
  from.on('close', () => to.destroySoon());
  from.unref();
}

/** Names what may keep this process from reaching a holder that works, with the remedy. */
export function obstacleTo(data: string, { network }: Holder): string | undefined {
  if (!IS_LINUX || network === NETWORK) return undefined;
  if (network === undefined) {
    return 'Is it blocked? It runs 0.6.0, which other containers cannot reach: then stop it first';
  }
  if (!isOfThisMachine(network)) return 'It seems to run on another machine: use replicas';
  if (existsSync(holderSocket(data))) return undefined;
  return (
    'It runs in another container, and could not create a Unix socket in that folder: ' +
    'use a volume on a local file system, or stop one container before the next starts'
  );
}
