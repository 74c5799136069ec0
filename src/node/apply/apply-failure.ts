/** The errors of a node whose state machine fails. */
import {
  HoldfastError,
  isPromise,
  messageOf,
  NewerFormatError,
  oneLine,
  WrongProgramError,
} from '../../base/index.ts';

/**
 * The maximum length of the cause in an error message, so that the `--skip-entry` token after it
 * survives the truncation of log lines.
 */
const MAX_CAUSE_CHARS = 1000;

/** Describes what `apply` returned instead of bytes, and the remedy. */
export function describeResult(result: unknown): string {
  if (isPromise(result)) {
    // A promise that rejects without a listener would end the process.
    Promise.resolve(result).catch(() => {});
    return (
      '`apply` is asynchronous: it returned a promise. It must finish before it returns, ' +
      'because the next command is applied immediately. Return the result itself, as a ' +
      'Uint8Array'
    );
  }
  return `\`apply\` returned ${kindOf(result)}. Return a Uint8Array, which may be empty`;
}

/** Describes a value that should have been bytes. */
export function kindOf(result: unknown): string {
  if (result === undefined) return 'nothing';
  if (result === null) return 'null';
  return typeof result === 'object' ? 'an object' : `a ${typeof result}`;
}

/**
 * Returns the error that stops the node at this entry, with the remedy. `tokens` are the values for
 * `skipEntries` that skip the failing part of the entry. They are undefined when a batch has
 * failed, since any of its entries may be the cause.
 */
export function applyFailure(
  index: number,
  error: unknown,
  tokens: readonly string[] | undefined,
): Error {
  // Do not suggest a skip if the command is from a newer or different program: the other replicas
  // apply it, so this one would diverge.
  if (error instanceof NewerFormatError || error instanceof WrongProgramError) return error;
  const skip =
    tokens === undefined
      ? 'start with the log level debug, which logs the value for --skip-entry (skipEntries)'
      : `the last resort is --skip-entry ${tokens.join(',')} ` +
        '(HOLDFAST_SKIP_ENTRY, or the option skipEntries)';
  const why = oneLine(messageOf(error), MAX_CAUSE_CHARS);
  const text =
    `the state machine could not apply log index ${index}: ${why}. Nothing is lost: start the ` +
    'node again, and it applies the entry from its log. If it stops there again, give it more ' +
    `memory, or fix the state machine. If every node stops there, ${skip}: see ` +
    'docs/operators/runbooks/failing-entry.md';
  return new HoldfastError('internal', text, { outcome: 'unknown', cause: error });
}
