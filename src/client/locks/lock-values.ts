/** Converts lock options and details between the public types and the registry's. */
import { byteStringToBytes, HoldfastError } from '../../base/index.ts';
import type {
  LockInfo,
  LockQueueEntry as StoredEntry,
  LockTerms,
} from '../../registry/schema/index.ts';
import { parseDuration, parseTtl, show, wholeNumber } from '../values/arguments.ts';
import { callTimeoutMs } from '../values/option-names.ts';
import { encodeMetadata, lockRef, textOf } from '../values/records.ts';
import type { CallOptions } from '../api/common.ts';
import type { LockDetails, LockOptions, LockQueueEntry, WithLockOptions } from '../api/locks.ts';
import { withReadableJson } from '../values/readable-json.ts';
import type { OpenedWithLock } from '../calls/acting-session.ts';
import { deadlineIn, type CallDeadline } from '../time/call-deadline.ts';
import type { RegistryCalls } from '../calls/registry-calls.ts';

function termsOf(options: LockOptions): LockTerms {
  const { mode, limit, permits, lockDelay } = options;
  const delayMs = lockDelay === undefined ? 0 : parseDuration(lockDelay, 'lockDelay');
  if (limit === undefined) {
    if (permits !== undefined) throw invalid('permits need a limit: set `limit` to their total');
    const named = mode ?? 'exclusive';
    if (named !== 'exclusive' && named !== 'shared') {
      throw invalid(`mode is ${show(mode)}: use exclusive or shared, or limit for a semaphore`);
    }
    return { mode: named, permits: 0, limit: 0, delayMs };
  }
  if (mode !== undefined) throw invalid('a lock takes mode or limit, not both');
  const wanted = wholeNumber(permits ?? 1, 'permits');
  return { mode: 'semaphore', permits: wanted, limit: wholeNumber(limit, 'limit'), delayMs };
}

function invalid(message: string): HoldfastError {
  return new HoldfastError('invalid-argument', message);
}

/** Converts a lock queue entry. `time` is the cluster time of the response. */
export function lockPlace(entry: StoredEntry, time: number): LockQueueEntry {
  const { terms, held, delayed, metadata, since, remainingMs } = entry;
  return withReadableJson({
    ...lockRef(entry),
    mode: terms.mode,
    permits: terms.permits,
    held,
    delayed,
    // Copied, because the decoded bytes are a view into the whole received message.
    metadata: new Uint8Array(metadata),
    sinceClusterTime: since,
    ageMs: Math.max(0, time - since),
    remainingMs,
  });
}

export function lockDetails(info: LockInfo, time: number): LockDetails {
  const { name, holders, held, permits, waiting } = info;
  const mode = holders[0]?.terms.mode ?? 'exclusive';
  // The list may lack the holders with the highest limit.
  const limit = Math.max(permits, ...holders.map(({ terms }) => terms.limit));
  return withReadableJson({
    name: textOf(name),
    nameBytes: byteStringToBytes(name),
    mode,
    limit,
    permits,
    holders: holders.map((holder) => lockPlace(holder, time)),
    held,
    waiting,
  });
}

/** A request for a lock, validated and encoded before anything is awaited. */
export interface LockRequest {
  /** The response, if the request was sent with the opening of its session. */
  readonly first?: OpenedWithLock['first'];
  readonly options: LockOptions;
  readonly terms: LockTerms;
  readonly metadata: Uint8Array;
  /** The maximum time to wait for the lock; undefined for no limit. */
  readonly waitMs: number | undefined;
  /** The timeout of each request; undefined for the client's default. */
  readonly timeoutMs: number | undefined;
  /** Set if `timeout` limits the whole call, as it does without `wait`. */
  readonly deadline: CallDeadline | undefined;
  /** The part of `waitMs` that has passed in this client, or for the earlier locks of a list. */
  readonly waitedMs?: number;
  /** Whether the wait is neither counted nor warned of, as in an election, where it is normal. */
  readonly isSilent?: boolean;
}

/** @throws HoldfastError `invalid-argument` for invalid options */
export function lockRequest(calls: RegistryCalls, options: WithLockOptions): LockRequest {
  // Beside `session` the TTL has no effect, so only its type is checked.
  const ttl = options.ttl ?? 0;
  if (typeof ttl !== 'number') parseTtl(ttl);
  const metadata = encodeMetadata(options.metadata);
  const terms = termsOf(options);
  const { timeout } = options;
  const timeoutMs = timeout === undefined ? undefined : parseDuration(timeout, 'timeout');
  const isWhole = timeoutMs !== undefined && options.wait === undefined;
  const deadline = isWhole ? deadlineIn(calls, timeoutMs, options.signal) : undefined;
  return { options, terms, metadata, waitMs: waitOf(options, timeoutMs), timeoutMs, deadline };
}

export function waitOf(options: LockOptions, timeoutMs?: number): number | undefined {
  if (options.wait === undefined) return options.try === true ? undefined : timeoutMs;
  if (options.try === true) {
    throw new HoldfastError('invalid-argument', 'a lock takes try or wait, not both');
  }
  return parseDuration(options.wait, 'wait');
}

/** Returns the rejection for invalid options, with which a call must not end its hold. */
export function invalidOptions(options: CallOptions | undefined): Promise<never> | undefined {
  try {
    callTimeoutMs(options);
    return undefined;
  } catch (error) {
    return Promise.reject(error);
  }
}
