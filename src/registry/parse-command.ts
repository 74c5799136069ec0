/** Decodes a command for `apply`, and rejects commands that cannot be executed. */
import { limitFields, MalformedBytesError, NewerFormatError, supports } from '../base/index.ts';
import {
  decodeWithin,
  type DecodedCommand,
  hasHeader,
  isBatchable,
  levelForCommand,
} from './schema/codec/command.ts';
import { type OversizedCommand } from './schema/codec/item-limit.ts';
import type { CommandHeader, RegistryError } from './schema/types.ts';
import { registryError } from './limit-checks.ts';
import type { RegistryState } from './state.ts';

/**
 * A command that is rejected without decoding its body. Its header is still used to deduplicate: a
 * retry gets the cached result, which may be a success from before a limit was lowered.
 */
export interface RejectedCommand {
  readonly header: CommandHeader;
  readonly command?: undefined;
  readonly rejection: RegistryError;
}

/**
 * The result of `parseCommand`. A bare `RegistryError` means that the bytes are no valid command.
 */
export type ParsedCommand = DecodedCommand | RejectedCommand | RegistryError;

/**
 * Decodes a command, or returns why it is rejected. At level 1, commands of later levels are
 * rejected exactly as release 0.1.0 rejects them. Throws `NewerFormatError` for a command that only
 * a newer release can read: a replica that skipped it would diverge from the replicas that execute
 * it.
 */
export function parseCommand(
  { level, limits }: RegistryState,
  bytes: Uint8Array,
  loginOfBatch?: number,
): ParsedCommand {
  const needed = levelForCommand(bytes);
  if (needed > level) {
    const why = `it takes a cluster of level ${needed}, this one is at ${level}`;
    return registryError('invalid-command', `the command cannot be carried out yet: ${why}`);
  }
  try {
    const read = decodeWithin(
      bytes,
      supports(level, 'itemLimitFirst') ? limits : undefined,
      loginOfBatch,
    );
    return 'command' in read ? read : { header: read.header, rejection: tooManyItems(read) };
  } catch (error) {
    if (!(error instanceof MalformedBytesError)) throw error;
    // Bytes without a readable header are just malformed: every release uses the same header.
    if (error instanceof NewerFormatError && hasHeader(bytes)) throw error;
    return registryError('invalid-command', `the command cannot be read: ${error.message}`);
  }
}

/** Like `parseCommand`, for a command in a batch, which inherits the batch's login. */
export function parsePart(state: RegistryState, bytes: Uint8Array, login: number): ParsedCommand {
  const read = parseCommand(state, bytes, login);
  if ('code' in read || read.command === undefined || isBatchable(read.command)) return read;
  return registryError(
    'invalid-command',
    `a command of type ${read.command.type} is not joined to others`,
  );
}

/**
 * Returns a rejection for a command whose lists are too long to enter the log. A retry of an
 * executed command passes, since its result is cached.
 */
export function checkItems(state: RegistryState, bytes: Uint8Array): RegistryError | undefined {
  try {
    const read = decodeWithin(bytes, state.limits);
    return 'command' in read || state.hasResultFor(read.header) ? undefined : tooManyItems(read);
  } catch (error) {
    if (error instanceof MalformedBytesError) return undefined;
    throw error;
  }
}

function tooManyItems({ isTxn, items, maxItems }: OversizedCommand): RegistryError {
  if (!isTxn) {
    const rule = `the limit is ${maxItems}; send several commands`;
    return registryError('too-large', `command with lists of at least ${items} items: ${rule}`);
  }
  const rule = `the limit is ${maxItems} (maxTxnOps)`;
  return registryError(
    'too-large',
    `transaction of at least ${items} compares and operations: ${rule}`,
    limitFields('maxTxnOps', maxItems),
  );
}
