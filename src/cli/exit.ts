/** Exit codes, and errors as one line on stderr, for people or for scripts. */
import { constants } from 'node:os';
import { HoldfastError, messageOf, oneLine, printableJson, type ErrorCode } from '../base/index.ts';
import { faultsOf } from '../client/link/dial-faults.ts';

/** Exit codes that scripts may rely on. */
export const EXIT = {
  ok: 0,
  /**
   * The cluster rejected the command, or its state did not allow it: locked, not found, no quorum.
   */
  rejected: 1,
  /** The command line is wrong. */
  usage: 2,
  /** The write may have been applied, or may still be. */
  unknown: 3,
  /** The cluster works, but a member is down or has failed a request. */
  incomplete: 4,
  /** The command to run under a lock exists, but is not executable. Shells use the same code. */
  notExecutable: 126,
  /** The command to run under a lock was not found. */
  notFound: 127,
} as const;

/** The exit code that shells report for a process that a signal has ended. */
export function exitCodeOfSignal(signal: NodeJS.Signals): number {
  return 128 + constants.signals[signal];
}

/** Ends the command with this exit code; `message`, when there is one, goes to stderr. */
export class ExitError extends Error {
  readonly exitCode: number;
  /** Names the reason for scripts, as the codes of `HoldfastError` do; '' when no code fits. */
  readonly code: string;
  constructor(exitCode: number, message = '', code = '', options?: ErrorOptions) {
    super(message, options);
    this.name = 'ExitError';
    this.exitCode = exitCode;
    this.code = code;
  }
}

/** Returns the error for a mistake on the command line (exit code 2). */
export function usageError(message: string): ExitError {
  return new ExitError(EXIT.usage, message, USAGE);
}

/** Returns the error for a command that was rejected or could not be carried out (exit code 1). */
export function rejected(code: string, message: string): ExitError {
  return new ExitError(EXIT.rejected, message, code);
}

/** Wraps an error so that the command ends with `exitCode`. */
export function withExitCode(exitCode: number, error: HoldfastError): ExitError {
  return new ExitError(exitCode, error.message, error.code, { cause: error });
}

/** Unwraps an error made by `withExitCode`. Returns any other error unchanged. */
function originalOf(error: unknown): unknown {
  const isWrapped = error instanceof ExitError && error.cause instanceof HoldfastError;
  return isWrapped ? error.cause : error;
}

/** The error code for a mistake on the command line. Only JSON output shows it. */
const USAGE = 'usage';

const USAGE_CODES: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  'invalid-argument',
  'invalid-key',
  'too-large',
]);

export const CHECK_NODES = 'check the endpoints, and that the nodes run';
const DEFAULT_ADDRESSES: ReadonlySet<string> = new Set(['127.0.0.1:7400', 'localhost:7400']);
const FIND_SERVICE = 'to reach a service, set its HOLDFAST_DATA or HOLDFAST_DISCOVER here too';

/** Advice appended to an error's message, by error code. */
const ADVICE: Partial<Record<ErrorCode, string>> = {
  'no-quorum':
    'start the missing nodes, or wait until all have started; `holdfast status` shows them',
  'no-leader': 'wait for the election, or check `holdfast status`',
  'connection-lost': CHECK_NODES,
  'wrong-certificate': "--tls-ca gives the cluster's CA, --tls-cert and --tls-key your certificate",
  locked:
    'to wait for it, use `holdfast lock NAME --wait 10s`; ' +
    'to change the key as the holder, add --session to `put`, `delete` or `txn`',
  'lock-conflict': '`holdfast locks` shows in which mode it is held',
  'no-such-table': 'open it with `holdfast table open`',
  'no-such-map': 'see `holdfast map list`, or create it with `holdfast map create`',
  'not-held': '`holdfast locks NAME` shows the session and token of the holder',
  'session-expired': '`holdfast session list` shows those that are open',
  'address-in-use': 'stop what listens there, or choose another port',
  overloaded: 'reduce the load, then retry',
  denied: '`holdfast whoami` shows your permissions',
};

const EXPIRED = 'renew the certificate, or replace the CA, that has expired';
const OWN_DATA = 'or give this node a directory of its own with --data';

function adviceFor(error: HoldfastError, command?: string): string | undefined {
  const { code, fields } = error;
  const isAboutSecret = faultsOf(error)?.some(({ fault }) => fault === 'secret') === true;
  if (code === 'wrong-certificate' && isAboutSecret) return undefined;
  if (code === 'data-in-use' && command === 'serve') return OWN_DATA;
  // Add no advice for a client that has not logged in: the error's message already says to log in.
  if (fields?.reason === 'anonymous') return undefined;
  return fields?.reason === 'certificate-expired' ? EXPIRED : ADVICE[code];
}

export function exitCodeOf(error: unknown): number {
  if (error instanceof ExitError) return error.exitCode;
  if (error instanceof HoldfastError) {
    if (error.outcome === 'unknown') return EXIT.unknown;
    return USAGE_CODES.has(error.code) ? EXIT.usage : EXIT.rejected;
  }
  return EXIT.rejected;
}

/**
 * An error as `-w json` prints it, one line on stderr; undefined when there is nothing to print.
 */
export function errorJson(thrown: unknown, exitCode: number, command?: string): string | undefined {
  const error = originalOf(thrown);
  if (error instanceof HoldfastError) {
    const { code, message, outcome, issues, fields } = error;
    const advice = adviceFor(error, command);
    return printableJson(
      JSON.stringify({ error: { code, message, outcome, exitCode, advice, issues, fields } }),
    );
  }
  const message = messageOf(error);
  if (message === '') return undefined;
  const code = error instanceof ExitError ? error.code : '';
  return errorCodeJson(code === '' ? 'failed' : code, message, exitCode);
}

/** Formats an error code and a message as the JSON line for stderr. */
export function errorCodeJson(code: string, message: string, exitCode: number): string {
  return printableJson(JSON.stringify({ error: { code, message, exitCode } }));
}

/** One line that says what was wrong and what to do; '' when there is nothing to print. */
export function errorLine(error: unknown, command?: string): string {
  return oneLine(wordsOf(originalOf(error), command).replaceAll(/\s*\n\s*/g, ' '));
}

function wordsOf(error: unknown, command?: string): string {
  if (error instanceof ExitError) {
    const named = error.code !== '' && error.code !== USAGE;
    return named ? `${error.code}: ${error.message}` : error.message;
  }
  if (!(error instanceof HoldfastError)) return messageOf(error);
  const parts = [`${error.code}: ${error.message.replaceAll('`timeout`', '--timeout')}`];
  if (error.outcome === 'unknown') {
    parts.push('the write may have been applied, or may still be: retry only if it is idempotent');
  }
  const advice = adviceFor(error, command);
  const faults = faultsOf(error);
  // The client library ends this message with a remedy that fits its faults.
  const hasRemedy = error.code === 'connection-lost' && faults !== undefined;
  if (advice !== undefined && !hasRemedy && !error.message.endsWith(advice)) parts.push(advice);
  if (
    faults?.some(({ address, fault }) => fault === 'no-listener' && DEFAULT_ADDRESSES.has(address))
  )
    parts.push(FIND_SERVICE);
  return parts.map((part) => part.replace(/[\s.]+$/, '')).join('; ');
}
