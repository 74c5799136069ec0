/** Reads, writes and deletes one key. */
import { compare, op, type Key, type Operation, type Registry } from '../../../client/index.ts';
import type { KeyResponse, WriteResponse } from '../page/data.ts';
import type { LoginAccess } from '../http-node.ts';
import { HttpError } from '../reply.ts';
import { keyViewOf } from './keys.ts';
import { LOCAL, readAt, type PointInTime } from './point-in-time.ts';
import { bytesOf, keyIn, numberIn, textOf } from './parameters.ts';

/** How long a change may wait for the cluster before the page gets an error. */
const TIMEOUT = '5s';

export async function keyResponse(
  registry: Registry,
  pointInTime: PointInTime,
  query: URLSearchParams,
  { seesSessions }: Pick<LoginAccess, 'seesSessions'>,
): Promise<KeyResponse> {
  const key = requireKey(query);
  const revision = pointInTime.revision ?? pointInTime.timeline.newest.revision;
  // No key existed at revision 0. Do not query, since the registry reads 0 as the latest revision.
  if (revision === 0) return { revision };
  const record = await registry.get(key, readAt(pointInTime));
  if (record === undefined) return { revision };
  const [author] = seesSessions ? await registry.authors([record.modRevision], LOCAL) : [];
  const client = author?.client;
  const view = { ...keyViewOf(record, pointInTime), value: textOf(record.value) };
  return { revision, record: client === undefined ? view : { ...view, client } };
}

/** Writes a key, and keeps its TTL and session. `body` is an unvalidated `KeyWrite`. */
export async function putKey(registry: Registry, body: unknown): Promise<WriteResponse> {
  const { key: name, value, modRevision } = Object(body) as Record<string, unknown>;
  const [key, bytes] = [bytesOf(name, 'key'), bytesOf(value, 'value')];
  if (modRevision !== undefined && typeof modRevision !== 'number') {
    throw new HttpError(400, 'modRevision must be a number');
  }
  const { ttlMs, session } = (await registry.get(key, { timeout: TIMEOUT })) ?? {};
  const lasting = ttlMs === undefined ? { persist: true } : { ttl: `${Math.max(1, ttlMs)}ms` };
  const put = op.put(key, bytes, { ...lasting, ephemeral: session !== undefined });
  return change(registry, key, put, modRevision, session);
}

export function deleteKey(registry: Registry, query: URLSearchParams): Promise<WriteResponse> {
  const key = requireKey(query);
  return change(registry, key, op.delete(key), numberIn(query, 'modRevision'));
}

/** Changes the key unless it has changed since `modRevision`. */
async function change(
  registry: Registry,
  key: Key,
  operation: Operation<unknown>,
  modRevision: number | undefined,
  session?: number,
): Promise<WriteResponse> {
  const unchanged = modRevision === undefined ? [] : [compare.modRevision(key).equals(modRevision)];
  const { succeeded, revision } = await registry
    .txn()
    .if(...unchanged)
    .then(operation)
    .commit({ timeout: TIMEOUT, ...(session === undefined ? {} : { session }) });
  if (succeeded) return { revision };
  throw new HttpError(409, 'the key has changed since you read it: read it again');
}

function requireKey(query: URLSearchParams): Uint8Array {
  const key = keyIn(query, 'key');
  if (key === undefined) throw new HttpError(400, 'key is missing');
  return key;
}
