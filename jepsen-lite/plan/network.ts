/**
 * The network between the nodes of a plan. Each node has one address for all others, since programs
 * such as etcd require that all nodes know the same addresses. So the proxy at that address
 * determines which node has connected.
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

  /** @param pidOf the process that leads the group of a node */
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
