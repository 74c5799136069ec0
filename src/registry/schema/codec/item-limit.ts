/**
 * Limits the list items in a command while it is decoded, so that oversized lists are never read.
 */
import { MalformedBytesError } from '../../../base/index.ts';
import type { CommandHeader } from '../types.ts';

/** The most items in all lists of a command or query, unless a cluster limit bounds them. */
export const MAX_COMMAND_ITEMS = 16_384;

/** Thrown when the list lengths read so far add up to more than the reader's item limit. */
export class TooManyItemsError extends MalformedBytesError {
  constructor() {
    super('its lists have too many items: send several smaller ones');
  }
}

/** A command with more items than its limit allows. Only its header was decoded. */
export interface OversizedCommand {
  readonly header: CommandHeader;
  readonly isTxn: boolean;
  /** The command has at least this many items. */
  readonly items: number;
  readonly maxItems: number;
}
