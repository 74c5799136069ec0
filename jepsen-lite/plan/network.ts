/**
 * The network between a plan's nodes. Each node has one proxy address for all its peers, since
 * programs such as etcd require all nodes to know the same addresses. To cut single links, the
 * proxy looks up which node opened each connection.
 */
import { LinkConditions } from '../real/link-conditions.ts';
import { Links } from '../real/links.ts';
import { ProxyPort, type ConditionsOf } from '../real/proxy-port.ts';
import { openerOf } from './sockets.ts';

interface NodePorts {
  readonly id: string;
  readonly port: number;
  readonly peerPort: number;
}

/** Where other nodes reach a node. */
export interface NodeAddresses {
  readonly address: string;
  readonly peerAddress: string;
}

export class PlanNetwork extends Links {
  readonly #ports: ProxyPort[] = [];
  readonly #addresses = new Map<string, NodeAddresses>();

  /** @param pidOf returns the pid of a node's process group leader */
  static async open(
    nodes: readonly NodePorts[],
    random: () => number,
    pidOf: (id: string) => number | undefined,
  ): Promise<PlanNetwork> {
    const ids = nodes.map(({ id }) => id);
    const network = new PlanNetwork(ids);
    const proxy = async (id: string, port: number): Promise<string> => {
      const conditionsOf: ConditionsOf = (near) => {
        const groups = new Map(ids.map((other) => [other, pidOf(other)]));
        const from = openerOf(near, groups);
        const isLink = from !== undefined && from !== id;
        if (!isLink) return { forth: new LinkConditions(), back: new LinkConditions() };
        return { forth: network.conditions(from, id), back: network.conditions(id, from) };
      };
      const opened = await ProxyPort.open(`127.0.0.1:${port}`, random, conditionsOf);
      network.#ports.push(opened);
      return opened.address;
    };
    for (const { id, port, peerPort } of nodes) {
      const address = await proxy(id, port);
      network.#addresses.set(id, { address, peerAddress: await proxy(id, peerPort) });
    }
    return network;
  }

  addresses(id: string): NodeAddresses {
    const found = this.#addresses.get(id);
    if (found === undefined) throw new Error(`there is no node ${id}`);
    return found;
  }

  async close(): Promise<void> {
    await Promise.all(this.#ports.map((port) => port.close()));
  }
}
