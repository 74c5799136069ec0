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
  /** The `next` of the previous page. */
  readonly after?: string | undefined;
  /** Maximum number of items. A page of large items has fewer. */
  readonly limit: number;
}

/** Each page is read from the latest state, so concurrent changes may skip or repeat items. */
export interface Page<Item> {
  readonly items: readonly Item[];
  /** Absent on the last page. */
  readonly next?: string;
}

/** A property in the overview of a state. */
export interface StateProperty {
  readonly name: string;
  readonly type: 'value' | 'StateMap' | 'SortedMap';
  /** Its approximate size as JSON. */
  readonly bytes: number;
  /** The number of entries of a map. */
  readonly entries?: number;
  /** Absent for a map, and for a value that is long or undefined. */
  readonly value?: unknown;
}

/** An entry of a map. A property that is not a map has one item, without a key. */
export interface StateItem {
  readonly key?: string | number | readonly (string | number)[];
  readonly value: unknown;
}

/** An unacknowledged effect. Below cluster level 4 it has no `date`, `attempts` or `error`. */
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
