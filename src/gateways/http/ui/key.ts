/** Reads, writes and deletes one key. */
import {
  compare,
  op,
  type Key,
  type Operation,
  type OperationPutOptions,
  type Registry,
} from '../../../client/index.ts';
import { replaceOperation } from '../../../client/transactions/operations.ts';
import { ttlOf } from '../../../client/values/settings.ts';
import type { KeyResponse, KeyWrite, WriteResponse } from '../page/data.ts';
import type { LoginAccess } from '../http-node.ts';
import { HttpError } from '../reply.ts';
import { keyViewOf } from './keys.ts';
import { LOCAL, readAt, type PointInTime } from './point-in-time.ts';
import { bytesOf, keyIn, numberIn, textOf } from './parameters.ts';

/** How long a change may wait for the cluster before the page gets an error. */
export const TIMEOUT = '5s';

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

/** Changes a key, which keeps its session. `body` is an unvalidated `KeyWrite`. */
export async function putKey(registry: Registry, body: unknown): Promise<WriteResponse> {
  // The builders of operations check the types of the other fields.
  const {
    key: name,
    value,
    increment,
    ttl,
    keepTtl,
    persist,
    modRevision,
  } = Object(body) as KeyWrite;
  const key = bytesOf(name, 'key');
  if ('ttlMs' in Object(body)) {
    throw new HttpError(400, 'a change has no field ttlMs: give ttl, such as "60s"');
  }
  if (modRevision !== undefined && typeof modRevision !== 'number') {
    throw new HttpError(400, 'modRevision must be a number');
  }
  if (persist !== undefined && (typeof persist !== 'boolean' || value === undefined)) {
    throw new HttpError(400, 'persist must be true or false, and needs a value');
  }
  const terms = { ...(ttl !== undefined && { ttl }), ...(keepTtl !== undefined && { keepTtl }) };
  if (increment !== undefined) {
    if (value !== undefined) throw new HttpError(400, 'give either value or increment');
    if (keepTtl !== undefined) throw new HttpError(400, 'an increment takes no keepTtl');
    const add = op.increment(key, increment, terms);
    const { revision, result } = await change(registry, key, add, modRevision);
    return { revision, sum: Number(result.text()) };
  }
  if (value === undefined && ttl !== undefined && keepTtl === undefined) {
    const { revision, result } = await change(registry, key, op.expire(key, ttl), modRevision);
    if (!result) throw new HttpError(404, 'there is no such key: to create it, give a value');
    return { revision };
  }
  const bytes = bytesOf(value, 'value');
  const put = await replacement(registry, key, bytes, { ...terms, ...(persist && { persist }) });
  const { revision } = await change(registry, key, put, modRevision);
  return { revision };
}

/** Builds a put that keeps the key's owner, and its TTL if `terms` are empty. */
async function replacement(
  registry: Registry,
  key: Key,
  value: Uint8Array,
  terms: Pick<OperationPutOptions, 'ttl' | 'keepTtl' | 'persist'>,
): Promise<Operation<unknown>> {
  const before = await registry.get(key, { timeout: TIMEOUT });
  const ttlMs = before?.ttlMs;
  // Unlike `keepTtl`, setting the remaining time again works at every cluster level.
  const lasting = ttlMs === undefined ? { persist: true } : { ttl: `${Math.max(1, ttlMs)}ms` };
  const chosen = Object.keys(terms).length === 0 ? lasting : terms;
  // This also checks the terms.
  const put = op.put(key, value, chosen);
  if (before?.session === undefined) return put;
  const kept = terms.keepTtl === true && ({ keepTtl: true } as const);
  return replaceOperation(before, value, { ttlMs: ttlOf(chosen) ?? 0, ...kept });
}

export async function deleteKey(
  registry: Registry,
  query: URLSearchParams,
): Promise<WriteResponse> {
  const key = requireKey(query);
  const { revision } = await change(registry, key, op.delete(key), numberIn(query, 'modRevision'));
  return { revision };
}

/** Changes the key unless it has changed since `modRevision`. */
async function change<Result>(
  registry: Registry,
  key: Key,
  operation: Operation<Result>,
  modRevision: number | undefined,
): Promise<WriteResponse & { readonly result: Result }> {
  const unchanged = modRevision === undefined ? [] : [compare.modRevision(key).equals(modRevision)];
  const { succeeded, revision, results } = await registry
    .txn()
    .if(...unchanged)
    .then(operation)
    .commit({ timeout: TIMEOUT });
  if (succeeded) return { revision, result: results[0] };
  throw new HttpError(409, 'the key has changed since you read it: read it again');
}

function requireKey(query: URLSearchParams): Uint8Array {
  const key = keyIn(query, 'key');
  if (key === undefined) throw new HttpError(400, 'key is missing');
  return key;
}
