/** The calls of the `Registry` that write one key. */
import { HoldfastError } from '../../base/index.ts';
import type { ByteString } from '../../registry/schema/index.ts';
import type { Key, Value } from '../api/common.ts';
import type { LockRef, PutOptions, RegistryRecord, WriteOptions } from '../api/keys.ts';
import { resultOf } from '../calls/results.ts';
import type { Applied, RegistryCalls } from '../calls/registry-calls.ts';
import {
  encodeKey,
  encodeValue,
  putViewToReadRecord,
  viewToReadRecord,
} from '../values/records.ts';
import { ttlOf } from '../values/settings.ts';

/** Counts the holds of locks. */
interface PutLocks {
  heldByPut(name: ByteString, lock: LockRef): void;
}

export function putKey(
  calls: RegistryCalls,
  key: Key,
  value: Value,
  options: PutOptions,
  locks: PutLocks,
): Promise<RegistryRecord> {
  try {
    const command = {
      type: 'put',
      key: encodeKey(key),
      value: encodeValue(value),
      ttlMs: ttlOf(options) ?? calls.settings.defaultTtlMs,
      ephemeral: options.ephemeral === true,
      lock: options.lock === true,
    } as const;
    const deadline = calls.deadline(options, 'put');
    const needsSession = command.ephemeral || command.lock;
    const { session } = options;
    const read = command.lock ? lockingRecord(command.key, locks) : putRecord;
    return calls.proposeFor(command, session, deadline, needsSession, read);
  } catch (error) {
    return Promise.reject(error);
  }
}

/** Returns the record that a put wrote. */
function putRecord({ result }: Applied): RegistryRecord {
  return putViewToReadRecord(resultOf(result, 'key').view);
}

/** Like `putRecord`, for a put that has taken the key's lock. */
function lockingRecord(key: ByteString, locks: PutLocks): typeof putRecord {
  return (applied) => {
    const record = putRecord(applied);
    if (record.lock !== undefined) locks.heldByPut(key, record.lock);
    return record;
  };
}

/** Deletes a key, or removes its TTL. Resolves to undefined if the key does not exist. */
export async function changeKey(
  calls: RegistryCalls,
  type: 'delete' | 'persist',
  key: Key,
  options: WriteOptions,
): Promise<RegistryRecord | undefined> {
  const command = { type, key: encodeKey(key) } as const;
  const deadline = calls.deadline(options, 'write');
  try {
    const { result } = await calls.propose(command, options.session, deadline, false);
    return viewToReadRecord(resultOf(result, 'key').view);
  } catch (error) {
    if (error instanceof HoldfastError && error.code === 'not-found') return undefined;
    throw error;
  }
}
