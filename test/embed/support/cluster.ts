import {
  Holdfast,
  MemoryLogStore,
  type HoldfastNode,
  type RegistryNodeOptions,
} from '../../../src/index.ts';
import { until } from '../../support/until.ts';
import { freeAddresses } from '../../support/ports.ts';

/** Quick elections, so that tests are quick. */
export const SETTINGS = { tickMs: 10, heartbeatMs: 30, electionTimeoutMs: 200 };

export interface TestCluster extends AsyncDisposable {
  readonly nodes: readonly HoldfastNode[];
  readonly endpoints: readonly string[];
  leader(): Promise<HoldfastNode>;
}

/**
 * Three nodes in this process that share nothing but loopback. `optionsOf` gets a node's id. Given
 * the addresses and stores of an earlier cluster, they restart that cluster.
 */
export async function startCluster(
  optionsOf: (id: string) => Partial<RegistryNodeOptions> = () => ({}),
  earlier?: readonly string[],
): Promise<TestCluster> {
  const endpoints = earlier ?? (await freeAddresses(3));
  const ids = ['a', 'b', 'c'];
  const peers = Object.fromEntries(ids.map((id, i) => [id, endpoints[i] ?? '']));
  const nodes = await Promise.all(
    ids.map((id) =>
      Holdfast.start({
        id,
        listen: peers[id] ?? '',
        peers,
        store: new MemoryLogStore(),
        settings: SETTINGS,
        // Many tests enable authentication without certificates.
        insecure: true,
        ...optionsOf(id),
      }),
    ),
  );
  return {
    nodes,
    endpoints,
    leader: async () => {
      let found: HoldfastNode | undefined;
      await until('a leader', () => {
        found = nodes.find((node) => node.status().role === 'leader');
        return found !== undefined;
      });
      if (found === undefined) throw new Error('no leader');
      return found;
    },
    [Symbol.asyncDispose]: async () => {
      await Promise.all(nodes.map((node) => node.stop()));
    },
  };
}
