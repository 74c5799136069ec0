/** etcd's locks, acquired as its client library does it, and through its server's lock service. */
import { closedLoop, type LoadResult } from '../load/closed-loop.ts';
import type { LoadFigures } from '../load/load-spec.ts';
import { percentiles } from '../measure/statistics.ts';
import {
  claimRequest,
  deleteRequest,
  ETCD_PATHS,
  fieldOf,
  grpcMessage,
  leaseGrantRequest,
  leaseRevokeRequest,
  lockRequest,
  unlockRequest,
} from './etcd-messages.ts';
import { GrpcChannel } from './grpc-channel.ts';

export interface EtcdLockLoad {
  readonly endpoint: string;
  readonly connections: number;
  readonly inFlight: number;
  readonly warmUpMs: number;
  readonly measureMs: number;
}

export interface EtcdLockResult {
  readonly result: LoadResult;
  readonly figures: LoadFigures;
}

interface Worker {
  readonly channel: GrpcChannel;
  readonly lease: number;
}

/**
 * No lease may expire during a run. etcd revokes expired leases in the background, which slows the
 * points that are measured later, and takes processor time from the other contestants.
 */
const LEASE_SECONDS = 86_400;
const CONTENDED = 'contended';

let leases = 0;

async function grant(channel: GrpcChannel): Promise<number> {
  const lease = ++leases;
  await channel.call(ETCD_PATHS.leaseGrant, grpcMessage(leaseGrantRequest(LEASE_SECONDS, lease)));
  return lease;
}

async function claim(channel: GrpcChannel, key: string, lease: number): Promise<void> {
  const request = grpcMessage(claimRequest(key, lease));
  const succeeded = fieldOf(await channel.call(ETCD_PATHS.txn, request), 2);
  if (succeeded !== 1) throw new Error(`${key} is locked by another client`);
}

async function release(channel: GrpcChannel, key: string): Promise<void> {
  await channel.call(ETCD_PATHS.deleteRange, grpcMessage(deleteRequest(key)));
}

/** Each worker locks a separate name. It keeps one lease, as a Holdfast client keeps a session. */
export async function uncontended(load: EtcdLockLoad): Promise<EtcdLockResult> {
  return await withWorkers(load, async (workers) => {
    const result = await closedLoop(load, async (_, worker) => {
      const { channel, lease } = workers[worker]!;
      await claim(channel, `locks/${worker}`, lease);
      await release(channel, `locks/${worker}`);
    });
    return { result, figures: {} };
  });
}

/** Like `uncontended`, with a lease for each lock. Its revocation releases the lock. */
export async function withOwnLease(load: EtcdLockLoad): Promise<EtcdLockResult> {
  return await withWorkers(load, async (workers) => {
    const result = await closedLoop(load, async (_, worker) => {
      const { channel } = workers[worker]!;
      const lease = await grant(channel);
      await claim(channel, `locks/${worker}`, lease);
      await channel.call(ETCD_PATHS.leaseRevoke, grpcMessage(leaseRevokeRequest(lease)));
    });
    return { result, figures: {} };
  });
}

/** All workers want the same name, and wait for it in the server's lock service. */
export async function contended(load: EtcdLockLoad): Promise<EtcdLockResult> {
  return await withWorkers(load, async (workers) => {
    const handOvers: number[] = [];
    let releasedAt = Number.NaN;
    const result = await closedLoop(load, async (_, worker) => {
      const { channel, lease } = workers[worker]!;
      const request = grpcMessage(lockRequest(CONTENDED, lease));
      const key = fieldOf(await channel.call(ETCD_PATHS.lock, request), 2);
      if (!(key instanceof Uint8Array)) throw new Error('etcd gave no lock');
      if (!Number.isNaN(releasedAt)) handOvers.push(performance.now() - releasedAt);
      releasedAt = performance.now();
      await channel.call(ETCD_PATHS.unlock, grpcMessage(unlockRequest(key)));
    });
    const { p50, p99 } = percentiles(handOvers);
    return { result, figures: { handOverP50Ms: p50, handOverP99Ms: p99 } };
  });
}

async function withWorkers(
  { endpoint, connections, inFlight }: EtcdLockLoad,
  work: (workers: readonly Worker[]) => Promise<EtcdLockResult>,
): Promise<EtcdLockResult> {
  const channels = Array.from({ length: connections }, () => new GrpcChannel(endpoint));
  try {
    const workers = Array.from({ length: inFlight }, async (_, i): Promise<Worker> => {
      const channel = channels[i % connections]!;
      return { channel, lease: await grant(channel) };
    });
    return await work(await Promise.all(workers));
  } finally {
    for (const channel of channels) channel.close();
  }
}
