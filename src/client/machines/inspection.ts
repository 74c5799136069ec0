/** Queries and responses by which a client inspects a state machine without its definition. */
import type { ErrorCode, ValueIssue } from '../../base/index.ts';

/** An inspection response: exactly one of `result` and `error` is set. */
export interface Inspected<T> {
  readonly result?: T;
  readonly error?: {
    readonly code: ErrorCode;
    readonly message: string;
    readonly issues?: readonly ValueIssue[] | undefined;
  };
}

export interface PageRequest {
  /** The cursor to continue from: `next` of the previous page. */
  readonly after?: string | undefined;
  /** Maximum number of items. A page of large items has fewer. */
  readonly limit: number;
}

/**
 * One page of a list. Each page is read from the latest state, so concurrent changes may cause
 * items to be skipped or repeated.
 */
export interface Page<Item> {
  readonly items: readonly Item[];
  /** The cursor for the next page; absent on the last page. */
  readonly next?: string;
}

/** A summary of one top-level property of a state machine's state. */
export interface StateProperty {
  readonly name: string;
  readonly type: 'value' | 'StateMap' | 'SortedMap';
  /** The property's approximate size as JSON, in bytes. */
  readonly bytes: number;
  /** The number of entries, if the property is a map. */
  readonly entries?: number;
  /** The property's value. Absent for a map, and for a value that is large or undefined. */
  readonly value?: unknown;
}

/**
 * One item in a listing of a state machine's property: an entry, if the property is a map, and
 * otherwise the whole value, without a key.
 */
export interface StateItem {
  readonly key?: string | number | readonly (string | number)[];
  readonly value: unknown;
}

/**
 * An effect that no handler has completed yet. Below cluster level 4 it has no `date`, `attempts`
 * or `error`.
 */
export interface EffectItem {
  readonly id: string;
  readonly effect: unknown;
  readonly date?: number;
  readonly attempts?: number;
  readonly error?: string;
}

export interface EncodedCommand {
  readonly base64: string;
  readonly needs: number;
}
