/** The connections from a node's machine to the other members, which the real `Detour` uses. */
import type { OtherNodes } from '../../../src/client/link/detour.ts';
import type { OpenEndpoint } from '../../../src/client/link/link.ts';
import type { Channel, Request } from '../../../src/protocol/index.ts';
import type { ConnectionHost } from '../client-connection.ts';
import type { SimulatedCluster } from '../cluster.ts';
import type { Situation } from '../sometimes.ts';

export interface SimulatedOthers extends OtherNodes {
  /** The connections that the client has not closed yet. */
  readonly channels: ReadonlySet<Channel>;
  /** Whether their use counts as situations, which show what the random faults have reached. */
  isCounted: boolean;
}

const SITUATIONS: Readonly<Partial<Record<Request['type'], Situation>>> = {
  propose: 'detourWrite',
  leaderQuery: 'detourRenewal',
  watch: 'detourWatch',
};

/** Makes connections share the partitions of the node `id`, and stay within its cluster. */
export function fromNode(
  cluster: SimulatedCluster,
  id: string,
  host: ConnectionHost,
): ConnectionHost {
  const { network } = cluster;
  return {
    ...host,
    isCut: (node, toNode) => (toNode ? network.stops(id, node) : network.stops(node, id)),
    nodeAt: (address) => {
      const node = host.nodeAt(address);
      return node?.raft.status().clusterId === cluster.clusterId ? node : undefined;
    },
  };
}

/** Returns the option `others` of the node `id`, as `othersOverTcp` does on a real network. */
export function othersOf(
  cluster: SimulatedCluster,
  id: string,
  open: OpenEndpoint,
): SimulatedOthers {
  const { sometimes } = cluster;
  const channels = new Set<Channel>();
  const status = () => cluster.hosts.get(id)?.node?.raft.status();
  const others: SimulatedOthers = {
    isCounted: true,
    channels,
    addresses: () =>
      Object.entries(status()?.membership?.members ?? {})
        .filter(([other]) => other !== id)
        .map(([, { address }]) => address),
    open: (address, events) => {
      const channel = open(address, events);
      let wasUsed = false;
      channels.add(channel);
      return {
        send: (request) => {
          const situation = others.isCounted ? SITUATIONS[request.type] : undefined;
          wasUsed ||= situation !== undefined;
          if (situation !== undefined) sometimes.met(situation);
          channel.send(request);
        },
        close: () => {
          if (wasUsed && status()?.leader !== undefined) sometimes.met('detourEnded');
          channels.delete(channel);
          channel.close();
        },
      };
    },
  };
  return others;
}
