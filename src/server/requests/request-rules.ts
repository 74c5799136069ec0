/** Checks and conversions of single requests that do not depend on the client. */
import {
  fieldsOf,
  HoldfastError,
  limitFields,
  messageOf,
  type ErrorCode,
  type ErrorFields,
} from '../../base/index.ts';
import type { CallOptions, MembershipChange, NodeId, ReadOptions } from '../../node/index.ts';
import type { Request } from '../../protocol/index.ts';
import { isQuickQuery, isRightsQuery, isTreeQuery } from '../../registry/index.ts';

/**
 * Whether the watch depends on the keys under which lock queue entries are stored: it watches one
 * entry, or requests the cause `broken`, which only these entries have.
 */
export function concernsLockQueues({
  isPlace,
  filter,
}: Extract<Request, { type: 'watch' }>): boolean {
  return isPlace === true || filter.causes.includes('broken');
}

const REJECTED_IN_QUARANTINE: ReadonlySet<Request['type']> = new Set([
  'propose',
  'watch',
  'awaitGrant',
  'backup',
]);

/**
 * A quarantined node rejects reads, writes and watches. It still forwards the requests that the
 * leader serves, so that sessions stay alive and operators can work. Its hash tree stays readable
 * too, since it shows how this node's state differs from the others.
 */
export function rejectedInQuarantine(request: Request): boolean {
  if (request.type === 'query') return !isTreeQuery(request.query);
  return REJECTED_IN_QUARANTINE.has(request.type);
}

/**
 * Whether the client can retry the query at any other node that has caught up. Hash tree queries
 * concern the addressed node only.
 */
export function canMove(request: Request): boolean {
  if (request.type !== 'query' || request.consistency === 'local') return false;
  return !isTreeQuery(request.query);
}

/** Converts a request's timeout to call options. 0 selects the node's default timeout. */
export function callOptions(timeoutMs: number): CallOptions {
  return timeoutMs === 0 ? {} : { timeoutMs };
}

/** Like `callOptions`, for a query. */
export function queryOptions({
  timeoutMs,
  query,
}: Extract<Request, { type: 'query' }>): ReadOptions {
  const isQuick = isQuickQuery(query);
  // Operators need these in any outage. `RightsRecovery` keeps old permissions from being served.
  if (!isQuick && (isTreeQuery(query) || isRightsQuery(query))) {
    return { ...callOptions(timeoutMs), isAsIs: true };
  }
  // Two literals instead of a spread: this runs for every get, and a spread would take longer than
  // the key lookup.
  return timeoutMs === 0 ? { isQuick } : { timeoutMs, isQuick };
}

/**
 * Builds the error for a client that has reached the service limit `name`, which is set to `value`.
 */
export function overloaded(limitText: string, name: string, value: number): HoldfastError {
  const rule = `this client has ${limitText}, the limit (${name})`;
  return new HoldfastError('overloaded', `${rule}: wait until some have ended`, {
    fields: limitFields(name, value),
  });
}

export function tooLarge(
  what: 'command' | 'query',
  bytes: Uint8Array,
  limit: number,
): HoldfastError | undefined {
  if (bytes.length <= limit) return undefined;
  const name = what === 'command' ? 'maxCommandBytes' : 'maxQueryBytes';
  // Mention `maxValueBytes` too, or the user would hit it right after raising `maxCommandBytes`.
  const alsoMet = what === 'command' ? ', and maxValueBytes for one value' : '';
  const message = `${what} of ${bytes.length} bytes: the limit is ${limit} (${name})${alsoMet}`;
  return new HoldfastError('too-large', message, { fields: limitFields(name, limit) });
}

export function named(change: Extract<Request, { type: 'member' }>['change']): MembershipChange {
  if (change.type === 'raiseLevel') return change;
  const id = change.id as NodeId;
  return change.type === 'add' ? { ...change, id } : { type: change.type, id };
}

/** The error for a rejection by the registry. */
export function errorOfRejection(rejection: {
  readonly code: ErrorCode;
  readonly message: string;
  readonly fields?: ErrorFields | undefined;
}): HoldfastError {
  return new HoldfastError(rejection.code, rejection.message, { fields: fieldsOf(rejection) });
}

/** Converts any error to a `HoldfastError`, the only kind that clients receive. */
export function asHoldfast(error: unknown): HoldfastError {
  if (error instanceof HoldfastError) return error;
  const message = messageOf(error);
  return new HoldfastError('internal', message, { outcome: 'unknown', cause: error });
}
