/** The calls of the `Registry` that write one key. */
import { HoldfastError } from '../../base/index.ts';
import type { RegistryCommand } from '../../registry/schema/index.ts';
import type { Key, Value } from '../api/common.ts';
import type { PutOptions, RegistryRecord, WriteOptions } from '../api/keys.ts';
import type { SessionRef } from '../api/sessions.ts';
import { resultOf } from '../calls/results.ts';
import type { Applied, RegistryCalls } from '../calls/registry-calls.ts';
import type { CallDeadline } from '../time/call-deadline.ts';
import {
  encodeKey,
  encodeValue,
  putViewToReadRecord,
  viewToReadRecord,
} from '../values/records.ts';
import { ttlOf } from '../values/settings.ts';

export type KeyCommand = Extract<RegistryCommand, { type: 'put' | 'delete' | 'persist' }>;
export type PutCommand = Extract<KeyCommand, { type: 'put' }>;

/** The client's locks, as the writes of keys use them. */
interface KeyLocks {
  readonly fences: {
    ofKey<Command extends KeyCommand>(
      command: Command,
      session: SessionRef | undefined,
    ): Command | Promise<never>;
    rejected(command: KeyCommand, session: SessionRef | undefined, error: unknown): Promise<never>;
  };
  /** Sends a put with `lock`, and counts its hold. */
  put(
    command: PutCommand,
    session: SessionRef | undefined,
    deadline: CallDeadline,
  ): Promise<Applied>;
}

export function putKey(
  calls: RegistryCalls,
  key: Key,
  value: Value | object,
  options: PutOptions,
  locks: KeyLocks,
): Promise<RegistryRecord> {
  try {
    const deadline = calls.deadline(options, 'put');
    const plain = {
      type: 'put',
      key: encodeKey(key),
      value: encodeValue(value),
      ttlMs: ttlOf(options) ?? calls.settings.defaultTtlMs,
      ephemeral: options.ephemeral === true,
      lock: options.lock === true,
    } as const;
    const command: PutCommand = options.keepTtl === true ? { ...plain, keepTtl: true } : plain;
    const { session } = options;
    if (command.lock) return locks.put(command, session, deadline).then(putRecord);
    const fenced = locks.fences.ofKey(command, session);
    if (fenced instanceof Promise) return fenced;
    const put = calls.proposeFor(fenced, session, deadline, command.ephemeral, putRecord);
    if (fenced === command) return put;
    return put.catch((error: unknown) => locks.fences.rejected(fenced, session, error));
  } catch (error) {
    return Promise.reject(error);
  }
}

/** Returns the record that a put wrote. */
function putRecord({ result }: Applied): RegistryRecord {
  return putViewToReadRecord(resultOf(result, 'key').view);
}

/** Deletes a key, or removes its TTL. Resolves to undefined if the key does not exist. */
export async function changeKey(
  calls: RegistryCalls,
  type: 'delete' | 'persist',
  key: Key,
  options: WriteOptions,
  locks: KeyLocks,
): Promise<RegistryRecord | undefined> {
  const command = { type, key: encodeKey(key) } as const;
  const deadline = calls.deadline(options, 'write');
  const fenced = locks.fences.ofKey(command, options.session);
  if (fenced instanceof Promise) return await fenced;
  try {
    const { result } = await calls.propose(fenced, options.session, deadline, false);
    return viewToReadRecord(resultOf(result, 'key').view);
  } catch (error) {
    if (error instanceof HoldfastError && error.code === 'not-found') return undefined;
    return await locks.fences.rejected(fenced, options.session, error);
  }
}
