/** Converts errors from the wire to `HoldfastError`. */
import {
  awaitsMember,
  fieldsOf,
  HoldfastError,
  knownErrorCode,
  MalformedBytesError,
  needsLevel,
  oneLine,
  type Outcome,
} from '../../base/index.ts';
import type { Response } from '../../protocol/index.ts';
import { levelForCommand } from '../../registry/schema/index.ts';
import { MAX_REASON_CHARS } from '../../wire/index.ts';
import { withRemedy } from './limit-remedy.ts';
import type { StopSignal } from '../time/waiting.ts';
import { faultsOf, withFaults } from './dial-faults.ts';

/**
 * Converts an error response to a `HoldfastError`. A code that this release does not know becomes
 * `internal`, and is included in the message.
 */
export function errorFromWire(response: Extract<Response, { type: 'error' }>): HoldfastError {
  const { code, message, outcome, leader } = response;
  const known = knownErrorCode(code);
  const fields = fieldsOf(response);
  const shown = withRemedy(oneLine(message, MAX_REASON_CHARS), fields);
  const text = known === code ? shown : `${oneLine(code, MAX_REASON_CHARS)}: ${shown}`;
  return new HoldfastError(
    known ?? 'internal',
    text,
    leader === '' ? { outcome, fields } : { outcome, fields, leader },
  );
}

/**
 * Rewords the rejection of a command that is beyond the cluster's level. A node of an older release
 * does not know that level, and calls the command malformed.
 */
export function withLevel(error: HoldfastError, command: Uint8Array, level: number): HoldfastError {
  const needed = levelForCommand(command);
  if (error.code !== 'invalid-command' || level === 0 || needed <= level) return error;
  return new HoldfastError(error.code, needsLevel(needed, level), { outcome: error.outcome });
}

/** Returns the error for a call whose signal aborted while it was in progress. */
export function abortedBy(signal: StopSignal, outcome: Outcome = 'not-applied'): HoldfastError {
  const cause: unknown = signal.reason;
  return new HoldfastError('aborted', 'the wait was aborted by its signal', { cause, outcome });
}

/** Copies an error, for another caller or with another outcome. */
export function copyOf(error: HoldfastError, outcome: Outcome = error.outcome): HoldfastError {
  const { code, message, leader, fields, cause } = error;
  const known = { outcome, fields, cause, ...(leader === undefined ? {} : { leader }) };
  return withFaults(new HoldfastError(code, message, known), faultsOf(error));
}

/**
 * Rethrows an error with the outcome `unknown` instead of `not-applied`. For calls with several
 * steps: the failed step had no effect, but an earlier write of the same call did.
 */
export function throwAsUnknown(error: unknown): never {
  throw asUnknown(error);
}

export function asUnknown(error: unknown): unknown {
  const isUntrue = error instanceof HoldfastError && error.outcome === 'not-applied';
  return isUntrue ? copyOf(error, 'unknown') : error;
}

/**
 * Decodes a node's response. Throws `wrong-version` if it is malformed.
 * @param outcome the outcome of the call if its response is malformed
 */
export function readResponse<T, Sent>(
  decode: (bytes: Uint8Array, sent?: Sent) => T,
  payload: Uint8Array,
  outcome: Outcome = 'not-applied',
  sent?: Sent,
): T {
  try {
    return decode(payload, sent);
  } catch (error) {
    if (!(error instanceof MalformedBytesError)) throw error;
    const message =
      `the node's response is malformed: ${error.message}; check that client and node run ` +
      'compatible releases';
    throw new HoldfastError('wrong-version', message, { outcome, cause: error });
  }
}

/**
 * Errors of a node that knows no leader with a quorum, or no longer belongs to the cluster. Another
 * node may be able to serve the request.
 */
export const NO_LEADER_CODES: ReadonlySet<string> = new Set([
  'no-leader',
  'no-quorum',
  'not-leader',
  'removed-node',
  'wiped-node',
]);

/** Transient errors: the same request may succeed later. */
export const TRANSIENT_CODES: ReadonlySet<string> = new Set([
  ...NO_LEADER_CODES,
  'quarantined',
  'transferring',
  'stopped',
  'closed',
  'connection-lost',
  'timeout',
]);

/** Whether the cluster has rejected a call only because of the hold after a recovery. */
export function isHeldBack(error: unknown): boolean {
  if (!(error instanceof HoldfastError) || error.fields?.reason !== 'recovering') return false;
  return error.code === 'overloaded' && error.outcome === 'not-applied';
}

/** Whether the leader was too busy for a request, so that its parts would fare no better. */
export function isShed({ code, fields }: HoldfastError): boolean {
  if (code !== 'overloaded' || fields?.retryAfterMs === undefined) return false;
  return fields.limit === undefined && !awaitsMember(fields);
}

export function registryClosed(): HoldfastError {
  return new HoldfastError('closed', 'the registry is closed: use a new client');
}
