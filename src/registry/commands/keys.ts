import { supports } from '../../base/index.ts';
import {
  type ExecutionContext,
  type CommandOf,
  checkNotLocked,
  viewOf,
} from '../execution-context.ts';
import { conflictOf, joinQueue } from './locks.ts';
import { EXCLUSIVE, NO_METADATA } from '../store/lock-queue-entry.ts';
import { checkKey, checkKnownKey, checkTtl, checkValue, registryError } from '../limit-checks.ts';
import { checkPutQuota } from './quotas.ts';
import { heapOfResults } from '../store/dedup-window.ts';
import type { KeyVersion } from '../store/key-version.ts';
import type { MvccStore } from '../store/mvcc-store.ts';
import type { KeyTtl, PutRequest } from '../schema/put-types.ts';
import type { RegistryError, RegistryResult } from '../schema/types.ts';
import { NO_SESSION, type ByteString } from '../schema/basics.ts';

export function put(context: ExecutionContext, command: CommandOf<'put'>): RegistryResult {
  const { state } = context;
  const { store } = state;
  const { key } = command;
  const rejection =
    checkPut(context, command, command.lock) ??
    checkNotLocked(context, key, command.fence) ??
    checkPutQuota(store, key, command.value.length);
  if (rejection !== undefined) return rejection;
  if (command.lock && store.locks.holder(key) === undefined) {
    const conflict = conflictOf(context, key, EXCLUSIVE);
    if (conflict !== undefined) return conflict;
    joinQueue(context, key, EXCLUSIVE, NO_METADATA);
  }
  const record = putKey(context, command);
  const revision = state.commit();
  return { type: 'key', revision, view: { record, lock: store.locks.holder(key) } };
}

/**
 * Validates a put independently of the stored keys. `lock` is true if the put also takes the key's
 * lock.
 */
export function checkPut(
  { state, session }: ExecutionContext,
  { key, value, ttlMs, ephemeral }: PutRequest,
  lock: boolean,
): RegistryError | undefined {
  const { limits } = state;
  const rejection = checkKey(key, state) ?? checkValue(value, limits) ?? checkTtl(ttlMs, limits);
  if (rejection !== undefined || session !== 0 || (!ephemeral && !lock)) return rejection;
  const option = lock ? 'lock' : 'ephemeral';
  return registryError('invalid-argument', `put with "${option}" needs a session to act for`);
}

/** Writes the key as part of the pending revision, and sets its expiry time and its owner. */
export function putKey(
  { state: { store }, session, node }: ExecutionContext,
  request: PutRequest,
): KeyVersion {
  const { key, value, ephemeral } = request;
  return store.put({
    key,
    stored: store.values.store(value),
    session: ephemeral ? session : NO_SESSION,
    expiresAt: expiryAfter(store, request),
    node,
  });
}

/** Returns when a key will expire after a write; undefined for never. */
export function expiryAfter(
  store: MvccStore,
  { key, ttlMs, keepTtl }: KeyTtl & { readonly key: ByteString },
): number | undefined {
  const kept = keepTtl === true ? store.find(key)?.live : undefined;
  if (kept !== undefined) return kept.expiresAt;
  return ttlMs === 0 ? undefined : store.time + ttlMs;
}

/** Writes a version of the key that has another expiry time, as part of the pending revision. */
export function setExpiry(
  { state: { store }, node }: ExecutionContext,
  { key, value, session }: KeyVersion,
  expiresAt: number | undefined,
): void {
  // The value is stored again, because two versions must not share memory in a slab.
  store.put({ key, stored: store.values.store(value), session, expiresAt, node });
}

/**
 * Deletes a key and returns it as it was before. Deleting an absent key succeeds and changes
 * nothing.
 */
export function remove(context: ExecutionContext, command: CommandOf<'delete'>): RegistryResult {
  const { state, node } = context;
  const { key } = command;
  const entry = state.store.find(key);
  const exists = entry?.live !== undefined;
  const rejection =
    checkKnownKey(key, state, exists) ?? checkNotLocked(context, key, command.fence);
  if (rejection !== undefined) return rejection;
  const view = viewOf(context, key);
  if (exists) state.store.remove(entry, 'request', node);
  return { type: 'key', revision: state.commit(), view };
}

/** Removes a key's TTL. If the key is absent or has no TTL, this succeeds and changes nothing. */
export function persist(context: ExecutionContext, command: CommandOf<'persist'>): RegistryResult {
  const { state } = context;
  const { key } = command;
  const record = state.store.find(key)?.live;
  const rejection =
    checkKnownKey(key, state, record !== undefined) ??
    checkNotLocked(context, key, command.fence) ??
    checkCachedRecord(context, record);
  if (rejection !== undefined) return rejection;
  if (record?.expiresAt !== undefined) setExpiry(context, record, undefined);
  const revision = state.commit();
  return { type: 'key', revision, view: viewOf(context, key) };
}

/** Returns an error if the memory for cached results has no capacity for one with this record. */
function checkCachedRecord(
  { state, keepsResult }: ExecutionContext,
  record: KeyVersion | undefined,
): RegistryError | undefined {
  if (record === undefined || !keepsResult) return undefined;
  if (!supports(state.level, 'persistGrowth')) return undefined;
  return state.budget.checkResult(heapOfResults(record.valueLength, 1));
}
