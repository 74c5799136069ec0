/** A client of etcd for real processes. It speaks JSON over HTTP/1.1. */
import { HoldfastError, messageOf } from '../../src/base/index.ts';
import type { Status } from '../../src/gateways/etcd/grpc/index.ts';
import { jsonCodec } from '../../src/gateways/etcd/json/index.ts';
import { errorOf, EtcdClient, METHODS, type EtcdMethod } from '../etcd/calls.ts';
import type { ProcessCluster } from './process-cluster.ts';

/**
 * Creates an etcd client that bypasses the client proxies: they flip bits, which HTTP would not
 * detect.
 * @param pause waits before a retry on the next node
 */
export function realEtcd(
  cluster: ProcessCluster,
  nodes: readonly string[],
  { timeoutMs, pause }: { readonly timeoutMs: number; readonly pause: () => Promise<void> },
): EtcdClient {
  return new EtcdClient(() => nodes, 0, {
    ask: (id, name, request) => ask(cluster.endpoint(id), name, request, timeoutMs),
    pause,
  });
}

async function ask(
  address: string,
  name: EtcdMethod,
  request: object,
  timeoutMs: number,
): Promise<object> {
  const [path, asked, responseName] = METHODS[name];
  const body = Buffer.from(jsonCodec.encode(asked, request)).toString();
  const signal = AbortSignal.timeout(timeoutMs);
  let status: number;
  let text: string;
  try {
    const response = await fetch(`http://${address}${path}`, { method: 'POST', body, signal });
    status = response.status;
    text = await response.text();
  } catch (error) {
    const { cause } = error as { readonly cause?: { readonly code?: string } };
    const outcome = cause?.code === 'ECONNREFUSED' ? 'not-applied' : 'unknown';
    throw new HoldfastError('connection-lost', messageOf(error), { outcome });
  }
  if (status !== 200) throw errorOf(JSON.parse(text) as Status);
  return jsonCodec.decode(responseName, Buffer.from(text)) as object;
}
