/** Bounds the lists in a command while it is decoded, so that a long one costs no work. */
import { MalformedBytesError } from '../../../base/index.ts';
import type { CommandHeader } from '../types.ts';

/** The first level at which `apply` checks the size of a command before anything else. */
export const SIZES_FIRST_LEVEL = 4;

/** The most items in all lists of a command or query, unless a cluster limit bounds them. */
export const MAX_COMMAND_ITEMS = 16_384;

/** The lists that were read so far announce more items than the reader allows. */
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
