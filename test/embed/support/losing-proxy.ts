import { connect, createServer, type Server, type Socket } from 'node:net';
import { freeAddresses } from '../../support/ports.ts';
import { startCluster, type TestCluster } from './cluster.ts';
import type { RegistryNodeOptions } from '../../../src/index.ts';

interface ProxiedCluster extends TestCluster {
  /** Makes each node's proxy close a client connection instead of relaying the next response. */
  loseResponses(): void;
  readonly lost: number;
}

/** Three nodes that clients reach through proxies only, and each other directly. */
export async function startBehindProxies(
  options: Partial<RegistryNodeOptions>,
): Promise<ProxiedCluster> {
  const ids = ['a', 'b', 'c'];
  const [shown, direct] = [await freeAddresses(3), await freeAddresses(3)];
  const proxies = shown.map((address, i) => new LosingProxy(address, direct[i]!));
  const addresses = (of: readonly string[]) => Object.fromEntries(ids.map((id, i) => [id, of[i]!]));
  const [peers, routes] = [addresses(shown), addresses(direct)];
  const cluster = await startCluster((id) => ({ ...options, peers, routes, listen: routes[id]! }));
  return {
    ...cluster,
    endpoints: shown,
    loseResponses: () => {
      for (const proxy of proxies) proxy.toLose = 1;
    },
    get lost() {
      return proxies.reduce((sum, { lost }) => sum + lost, 0);
    },
    [Symbol.asyncDispose]: async () => {
      await cluster[Symbol.asyncDispose]();
      for (const proxy of proxies) proxy.close();
    },
  };
}

/** A proxy between clients and one node, on loopback, that drops responses on request. */
class LosingProxy {
  /** The number of connections to close instead of relaying the node's next bytes. */
  toLose = 0;
  lost = 0;
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();

  /** Both addresses are `127.0.0.1:port`. */
  constructor(listen: string, target: string) {
    this.#server = createServer((client) =>
      this.#join(client, connect(portOf(target), '127.0.0.1')),
    );
    this.#server.listen(portOf(listen), '127.0.0.1');
  }

  #join(client: Socket, node: Socket): void {
    const end = (): void => {
      client.destroy();
      node.destroy();
    };
    let sent = 0;
    for (const socket of [client, node]) {
      this.#sockets.add(socket);
      socket.on('error', end);
      socket.on('close', () => {
        this.#sockets.delete(socket);
        end();
      });
    }
    client.on('data', (bytes) => {
      sent++;
      node.write(bytes);
    });
    node.on('data', (bytes) => {
      // The first messages open the connection.
      if (sent < 3 || this.toLose === 0) {
        client.write(bytes);
        return;
      }
      this.toLose--;
      this.lost++;
      end();
    });
  }

  close(): void {
    this.#server.close();
    for (const socket of this.#sockets) socket.destroy();
  }
}

function portOf(address: string): number {
  return Number(address.split(':')[1]);
}
