/** etcd's Lock service. Its locks are plain keys, independent of the registry's own locks. */
import type { Draft, Message } from '../api/index.ts';
import { StatusCode, StatusError } from '../grpc/index.ts';
import { deleteRange } from '../kv/kv.ts';
import type { CallScope, Client } from '../node/index.ts';
import { unary, waiting, type Service } from '../services/index.ts';
import { acquire } from './acquire.ts';

const ONE_KEY = new Uint8Array(0);
const NO_VALUE = new Uint8Array(0);

export const LOCK: Service = {
  Lock: waiting('LockRequest', 'LockResponse', lock),
  Unlock: unary('UnlockRequest', 'HeaderResponse', unlock),
};

async function lock(
  client: Client,
  { name, lease }: Message<'LockRequest'>,
  gone: AbortSignal,
): Promise<Draft<'LockResponse'>> {
  const lost = new StatusError(StatusCode.unknown, 'mutex: session is expired');
  const { key, header } = await acquire(client, { name, lease, value: NO_VALUE }, lost, gone);
  return { header, key };
}

async function unlock(
  client: Client,
  { key }: Message<'UnlockRequest'>,
  timeoutMs: number,
  scope: CallScope,
): Promise<Draft<'HeaderResponse'>> {
  const request = { key, range_end: ONE_KEY, prev_kv: false };
  const { header } = await deleteRange(client, request, timeoutMs, scope);
  return { header };
}
