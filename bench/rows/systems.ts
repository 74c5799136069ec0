/** Holdfast and etcd behind one interface, for rows that measure the cost of fresh servers. */
import { connect } from '../../src/client/index.ts';
import { BenchCluster } from '../clusters/bench-cluster.ts';
import { cpuMsOfAll } from '../measure/usage.ts';
import type { DurableStore } from '../options.ts';
import { Etcd, type EtcdProgram } from '../peers/etcd.ts';
import { ETCD_PATHS, grpcMessage, putRequest } from '../peers/etcd-messages.ts';
import { GrpcChannel } from '../peers/grpc-channel.ts';
import type { Bench } from './family.ts';

export interface System {
  readonly name: string;
  /** Starts empty servers with default settings. Resolves when they have a leader. */
  start(count: number): Promise<Servers>;
}

export interface Servers {
  readonly endpoints: readonly string[];
  /** Returns the processor time of all servers since they started. Rejects if one has ended. */
  cpuMs(): Promise<number>;
  /** Connects to the leader with the system's own protocol. */
  writer(): Promise<Writer>;
  /** Resolves when all servers have ended. Their data stay. */
  kill(signal: 'SIGKILL' | 'SIGTERM'): Promise<unknown>;
  /** Starts the servers again, without waiting for them. */
  restart(): void;
  stop(): Promise<void>;
}

interface Writer {
  put(key: string, value: Uint8Array): Promise<unknown>;
  close(): Promise<void>;
}

/** The default of 2 GiB is too small for 1 GB of values. */
const ETCD_QUOTA = { 'quota-backend-bytes': '8000000000' };
const REQUEST_TIMEOUT_MS = 30_000;

/** Returns Holdfast with each chosen store, and etcd if the run compares with it. */
export function systemsOf({ options, etcd }: Bench): System[] {
  const all = options.stores.map((store): System => ({
    name: store,
    start: (count) => startOurs(store, count, options.profileDirectory),
  }));
  if (etcd !== undefined) all.push({ name: 'etcd', start: (count) => startEtcd(etcd, count) });
  return all;
}

export function etcdAsPeer(contestant: string): string | undefined {
  return contestant === 'etcd' ? undefined : 'etcd';
}

async function startOurs(
  store: DurableStore,
  nodes: number,
  profileDirectory: string | undefined,
): Promise<Servers> {
  const cluster = await BenchCluster.start({ store, nodes, profileDirectory });
  const { ids, endpoints } = cluster;
  return {
    endpoints,
    cpuMs: () => cpuMsOfAll(cluster.pids),
    writer: async () => {
      const client = await connect({ endpoints, requestTimeout: REQUEST_TIMEOUT_MS });
      return { put: (key, value) => client.registry.put(key, value), close: () => client.close() };
    },
    kill: (signal) =>
      Promise.all(
        ids.map((id) => (signal === 'SIGKILL' ? cluster.kill(id) : cluster.stopNode(id))),
      ),
    restart: () => ids.forEach((id) => cluster.startNode(id)),
    stop: () => cluster.stop(),
  };
}

async function startEtcd(program: EtcdProgram, members: number): Promise<Servers> {
  const etcd = await Etcd.launch(program, { members, flags: ETCD_QUOTA });
  const { endpoints } = etcd;
  await etcd.leader();
  return {
    endpoints,
    cpuMs: () => cpuMsOfAll(etcd.pids),
    writer: async () => {
      const channel = new GrpcChannel(await etcd.leader());
      return {
        put: (key, value) => channel.call(ETCD_PATHS.put, grpcMessage(putRequest(key, value))),
        close: async () => channel.close(),
      };
    },
    kill: (signal) => Promise.all(endpoints.map((endpoint) => etcd.kill(endpoint, signal))),
    restart: () => endpoints.forEach((endpoint) => etcd.restart(endpoint)),
    stop: () => etcd.stop(),
  };
}
