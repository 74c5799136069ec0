import type { ErrorFields } from './error-fields.ts';
import { oneLine } from './printable.ts';
import { REPORT_BUG } from './unreachable.ts';
import { recognizeInAllCopies } from './copies.ts';

/**
 * What is known about a write when its call fails.
 * - `not-applied`: it certainly has no effect, now or later; retrying is safe.
 * - `unknown`: it may have been applied, or may still be.
 */
export type Outcome = 'not-applied' | 'unknown';

const ERROR_CODES = [
  // Codes for a call that the cluster cannot serve now.
  'no-quorum',
  'not-leader',
  'no-leader',
  'overloaded',
  'transferring',
  'stopped',
  'timeout',
  'aborted',
  'connection-lost',
  'disk-failed',
  'disk-full',
  'state-full',
  // Codes for a request that the current state rejects.
  'locked',
  'lock-conflict',
  'not-held',
  'not-built',
  'not-found',
  'session-expired',
  'lease-taken',
  'compacted',
  'overrun',
  'sequence-too-old',
  'membership-refused',
  'quarantined',
  'lock-timeout',
  'no-such-table',
  'no-such-map',
  'no-such-machine',
  'map-conflict',
  'denied',
  'not-logged-in',
  'rights-changed',
  // Codes for a request that is invalid in itself.
  'invalid-argument',
  'invalid-key',
  'invalid-value',
  'invalid-command',
  'too-large',
  // Codes for a problem with the installation: its configuration, its data or the program.
  'wrong-cluster',
  'wrong-version',
  'wrong-certificate',
  'configuration-mismatch',
  'address-in-use',
  'wrong-driver',
  'data-directory',
  'data-in-use',
  'corrupt-data',
  'wiped-node',
  'removed-node',
  'closed',
  'internal',
] as const;

/** Every code of a `HoldfastError`. Codes are stable; messages are for people and may change. */
export type ErrorCode = (typeof ERROR_CODES)[number];

/** Returns the code if this release knows it. */
export function knownErrorCode(code: string): ErrorCode | undefined {
  return ERROR_CODES.find((known) => known === code);
}

/** One rule that a value breaks. The issues of zod have these fields, among others. */
export interface ValueIssue {
  /** Where in the value: names and positions, outermost first; empty for the whole value. */
  readonly path: readonly PropertyKey[];
  readonly message: string;
}

export interface HoldfastErrorOptions {
  /** Defaults to `not-applied`. */
  readonly outcome?: Outcome;
  /** Address or id of the leader, if known. */
  readonly leader?: string;
  /** The first revision at which a new watch can start, after `compacted` or `overrun`. */
  readonly resumeFrom?: number;
  /** Every rule that a value breaks, after `invalid-value`. */
  readonly issues?: readonly ValueIssue[];
  /** Machine-readable details, such as the limit that rejected the call. */
  readonly fields?: ErrorFields | undefined;
  readonly cause?: unknown;
}

/** The only error type of the public API. `message` names the broken rule and what to do. */
export class HoldfastError extends Error {
  /** The error's code, for programs. */
  readonly code: ErrorCode;
  /** Whether a write may have been applied. */
  readonly outcome: Outcome;
  /** Address or id of the leader, if known. */
  declare readonly leader: string | undefined;
  /** The first revision at which a new watch can start, after `compacted` or `overrun`. */
  declare readonly resumeFrom: number | undefined;
  /** Every rule that a value breaks, after `invalid-value`. */
  declare readonly issues: readonly ValueIssue[] | undefined;
  /** Machine-readable details, such as the limit that rejected the call. Undefined without any. */
  declare readonly fields: ErrorFields | undefined;

  constructor(code: ErrorCode, message: string, options: HoldfastErrorOptions = {}) {
    super(oneLine(message), options.cause === undefined ? undefined : { cause: options.cause });
    this.name = 'HoldfastError';
    this.code = code;
    this.outcome = options.outcome ?? 'not-applied';
    // Set only the fields that have a value: Node.js prints undefined ones of an uncaught error
    // too.
    const { leader, resumeFrom, issues, fields } = options;
    if (leader !== undefined) this.leader = oneLine(leader);
    if (resumeFrom !== undefined) this.resumeFrom = resumeFrom;
    if (issues !== undefined) this.issues = issues;
    if (fields !== undefined && Object.keys(fields).length > 0) this.fields = fields;
  }
}
recognizeInAllCopies(HoldfastError, 'HoldfastError');

/** The remedy for a node whose stored data is damaged. */
export const REPLACE_STORE: string =
  "If a majority of the voters is healthy, move this node's data aside, and start it with an " +
  'empty store and all members in `peers` (no peers if it uses `discover`). It ' +
  'resyncs, and need not be removed first. Otherwise see docs/operators/runbooks/lost-nodes.md';

/** Returns the `internal` error for something that only a bug can cause. */
export function bugError(what: string, options?: HoldfastErrorOptions): HoldfastError {
  return new HoldfastError('internal', `${what}; ${REPORT_BUG}`, options);
}

/** Returns the error for an invalid argument or option. */
export function invalid(message: string): HoldfastError {
  return new HoldfastError('invalid-argument', message);
}
