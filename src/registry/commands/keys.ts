import { type Act, type CommandOf, refuseIfLocked, viewOf } from '../execution-context.ts';
import { conflictOf, joinQueue } from './locks.ts';
import { EXCLUSIVE, NO_METADATA } from '../store/lock-terms.ts';
import { checkKey, checkKnownKey, checkTtl, checkValue, refuse } from '../limit-checks.ts';
import { refusePutBeyondQuota } from './quotas.ts';
import type { KeyVersion } from '../store/key-version.ts';
import type { PutRequest, RegistryRefusal, RegistryResult } from '../schema/types.ts';
import { NO_SESSION } from '../schema/basics.ts';

export function put(act: Act, command: CommandOf<'put'>): RegistryResult {
  const { state } = act;
  const { store } = state;
  const { key } = command;
  const refusal =
    checkPut(act, command, command.lock) ??
    refuseIfLocked(act, key) ??
    refusePutBeyondQuota(store, key, command.value.length);
  if (refusal !== undefined) return refusal;
  if (command.lock && store.locks.holder(key) === undefined) {
    const conflict = conflictOf(act, key, EXCLUSIVE);
    if (conflict !== undefined) return conflict;
    joinQueue(act, key, EXCLUSIVE, NO_METADATA);
  }
  const record = putKey(act, command);
  const revision = state.commit();
  return { type: 'key', revision, view: { record, lock: store.locks.holder(key) } };
}

/**
 * Returns a refusal for what is wrong with a put whatever the stored keys. `lock`: the put also
 * takes the key's lock.
 */
export function checkPut(
  { state, session }: Act,
  { key, value, ttlMs, ephemeral }: PutRequest,
  lock: boolean,
): RegistryRefusal | undefined {
  const { limits } = state;
  const refusal = checkKey(key, state) ?? checkValue(value, limits) ?? checkTtl(ttlMs, limits);
  if (refusal !== undefined || session !== 0 || (!ephemeral && !lock)) return refusal;
  const option = lock ? 'lock' : 'ephemeral';
  return refuse('invalid-argument', `put with "${option}" needs a session to act for`);
}

/** Writes the key as part of the revision under way, and decides its expiry and its owner. */
export function putKey(
  { state: { store }, session, node }: Act,
  { key, value, ttlMs, ephemeral }: PutRequest,
): KeyVersion {
  return store.put({
    key,
    stored: store.values.store(value),
    session: ephemeral ? session : NO_SESSION,
    expiresAt: ttlMs === 0 ? undefined : store.time + ttlMs,
    node,
  });
}

/**
 * Deletes a key and returns it as it was before. Deleting an absent key succeeds and changes
 * nothing.
 */
export function remove(act: Act, command: CommandOf<'delete'>): RegistryResult {
  const { state, node } = act;
  const { key } = command;
  const entry = state.store.find(key);
  const isThere = entry?.live !== undefined;
  const refusal = checkKnownKey(key, state, isThere) ?? refuseIfLocked(act, key);
  if (refusal !== undefined) return refusal;
  const view = viewOf(act, key);
  if (isThere) state.store.remove(entry, 'request', node);
  return { type: 'key', revision: state.commit(), view };
}

/** Removes a key's TTL. Without a TTL, or without the key, this succeeds and changes nothing. */
export function persist(act: Act, command: CommandOf<'persist'>): RegistryResult {
  const { state, node } = act;
  const { key } = command;
  const record = state.store.find(key)?.live;
  const refusal = checkKnownKey(key, state, record !== undefined) ?? refuseIfLocked(act, key);
  if (refusal !== undefined) return refusal;
  if (record?.expiresAt !== undefined) {
    const { session } = record;
    // The value is stored again, because two versions must not share a place in a slab.
    const stored = state.store.values.store(record.value);
    state.store.put({ key, stored, session, expiresAt: undefined, node });
  }
  const revision = state.commit();
  return { type: 'key', revision, view: viewOf(act, key) };
}
