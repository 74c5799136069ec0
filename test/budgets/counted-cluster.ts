/**
 * Three nodes on virtual time, with a client in the leader's process. It counts messages between
 * nodes, syncs and written bytes. Messages go through their codec, and entries into the blocks of
 * the durable stores, but there is no socket and no file.
 */
import { registryApplication, type Service } from '../../jepsen-lite/simulation/application.ts';
import { simulatedRegistry } from '../../jepsen-lite/simulation/client.ts';
import { SimulatedDisk } from '../../jepsen-lite/simulation/disk.ts';
import { SimulatedProcess } from '../../jepsen-lite/simulation/process-clock.ts';
import { RandomSource } from '../../jepsen-lite/simulation/random.ts';
import { simulatedStore } from '../../jepsen-lite/simulation/stores.ts';
import { World } from '../../jepsen-lite/simulation/world.ts';
import type { Registry } from '../../src/client/index.ts';
import type { BlockChange } from '../../src/log-store/index.ts';
import {
  createNode,
  defaultSettings,
  type NodeId,
  type NodeSettings,
  type RaftNode,
} from '../../src/node/index.ts';
import type { RegistryLimits } from '../../src/registry/index.ts';
import type { PeerMessage } from '../../src/transport/index.ts';
import { MemoryNetwork, MemoryTransport } from '../transport/support/memory-network.ts';
import { totals } from './totals.ts';

const PEERS = new Map(['a', 'b', 'c'].map((id) => [id as NodeId, `${id}:1`]));
const DISK = { minLatencyMs: 0.3, maxLatencyMs: 0.3, isSynchronous: false };
const HOP_MS = 0.05;

export interface ClusterOptions {
  readonly limits?: Partial<RegistryLimits>;
  readonly settings?: Partial<NodeSettings>;
}

export interface CountedCluster {
  readonly world: World;
  readonly registry: Registry;
}

class CountedDisk extends SimulatedDisk {
  override commit(change: BlockChange): void {
    totals.syncs += 1;
    for (const { bytes } of [...change.records, ...change.added]) totals.bytes += bytes.length;
    super.commit(change);
  }

  override putChunk(id: number, position: number, bytes: Uint8Array): void {
    totals.bytes += bytes.length;
    super.putChunk(id, position, bytes);
  }
}

class CountedTransport extends MemoryTransport {
  override send(message: PeerMessage): void {
    totals.messages += 1;
    super.send(message);
  }
}

function start(
  id: NodeId,
  world: World,
  network: MemoryNetwork,
  { limits = {}, settings }: ClusterOptions,
): { node: RaftNode; service: Service; life: SimulatedProcess } {
  const life = new SimulatedProcess(world, id);
  const setTimer = life.setTimer.bind(life);
  Object.assign(life, { logsDebug: false });
  life.setTimer = (delayMs, callback) =>
    setTimer(delayMs, () => {
      totals.timers += 1;
      callback();
    });
  const application = registryApplication(limits);
  const address = PEERS.get(id)!;
  const node = createNode({
    id,
    address,
    clusterName: 'simulated',
    peers: PEERS,
    store: simulatedStore(new CountedDisk(DISK, new RandomSource(() => 0)), life, world),
    transport: new CountedTransport({ network, address }),
    stateMachine: application.stateMachine,
    notes: application.notes!(life),
    environment: life,
    settings: { ...defaultSettings, ...settings },
    stateBudget: { heapBytes: 2 ** 30, totalBytes: 2 ** 31 },
    onApplied: () => service.applied(),
    isObserved: () => service.isObserved(),
    onLeaderChanged: () => service.leaderChanged(),
  });
  const service: Service = application.serve!(node, life, () => undefined);
  void node.start();
  return { node, service, life };
}

export async function startCluster(options: ClusterOptions = {}): Promise<CountedCluster> {
  const world = new World();
  const wire = new SimulatedProcess(world, 'network');
  const network = new MemoryNetwork({
    throughCodec: true,
    environment: {
      defer: (callback) => world.after(HOP_MS, callback),
      setTimer: (delayMs, callback) => wire.setTimer(delayMs, callback),
    },
  });
  const all = Array.from(PEERS.keys(), (id) => start(id, world, network, options));
  await world.run(5_000);
  const { node, service, life } = all.find((one) => one.node.status().role === 'leader')!;
  const registry = simulatedRegistry({
    incarnation: life,
    endpoints: ['this node'],
    open: (_address, events) => {
      const channel = service.openChannel(events);
      events.opened(node.status().id);
      return channel;
    },
    options: {},
    connectTimeoutMs: 1_000,
    silenceMs: 0,
  });
  return { world, registry };
}
