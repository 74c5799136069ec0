/** The result of a checker. */
import { optionNames, checkKnownOptions } from '../../src/base/index.ts';
import type { Operation } from '../history/operation.ts';
import type { IsolationLevel } from './transactions/anomaly.ts';

export type Verdict =
  /**
   * No violation. `checked` counts the comparisons, so that an empty history does not look like a
   * proof.
   */
  | {
      readonly type: 'ok';
      readonly how: string;
      readonly checked: Readonly<Record<string, number>>;
    }
  | ({
      readonly type: 'illegal';
      /** Contradictions of other kinds, if the checker looks for more than the first. */
      readonly further?: readonly Contradiction[];
    } & Contradiction)
  /**
   * Neither `ok` nor `illegal` could be shown, for the reason in `why`: a time limit, or a history
   * that lacks something the checker needs. `provesNothing` means that the history merely has too
   * few operations to show anything.
   */
  | { readonly type: 'unknown'; readonly why: string; readonly provesNothing?: true };

export interface Contradiction {
  /** The contradiction in one sentence. */
  readonly message: string;
  /** The operations that contradict each other, sorted by call time. */
  readonly operations: readonly Operation[];
  /** The names that `message` uses for the operations, if any. */
  readonly names?: readonly string[];
}

/** The verdict for a history that breaks no rule, but has no operation that could break one. */
export function provesNothing(takes: string): Verdict {
  const why = `nothing in the history could have shown a violation: it needs ${takes}`;
  return { type: 'unknown', why, provesNothing: true };
}

export interface CheckOptions {
  /** How long a search may take, in ms, before it gives up with `unknown`. */
  readonly timeLimitMs?: number;
  /** A monotonic clock in ms; `performance.now` when absent. */
  readonly now?: () => number;
  /**
   * The allowed clock skew, in ms. Two clients may hold conflicting beliefs for this long without a
   * violation. 0 by default.
   */
  readonly skewMs?: number;
  /**
   * The fraction of a duration by which clocks may drift apart. A session may end earlier by this
   * fraction of its TTL, as its holder sees it. 0 by default.
   */
  readonly driftShare?: number;
  /**
   * How much later than its TTL a dead client's lock may become free, in ms: time for an election
   * and for messages. 10 s by default. It is checked only after the history says `healed`.
   */
  readonly marginMs?: number;
  /** The isolation that transactions must have; `strict-serializable` by default. */
  readonly level?: IsolationLevel;
  /** The initial value of each register. None by default: the key is absent. */
  readonly initial?: unknown;
}

const CHECK_NAMES = optionNames<CheckOptions>({
  timeLimitMs: true,
  now: true,
  skewMs: true,
  driftShare: true,
  marginMs: true,
  level: true,
  initial: true,
});

/** @throws HoldfastError `invalid-argument` for an unknown option */
export function knownCheckOptions(options: CheckOptions): void {
  checkKnownOptions('check', options, CHECK_NAMES);
}

export interface Checker {
  /** The name that `--model` takes. */
  readonly name: string;
  /** The guarantee that the checker tests, in one sentence. */
  readonly promise: string;
  check(history: readonly Operation[], options?: CheckOptions): Verdict;
  /** For guarantees about an order: the order that was found, for display. */
  orders?(history: readonly Operation[], options?: CheckOptions): readonly PartOrder[];
}

/** A possible order of the operations in one part of a history. */
export interface PartOrder {
  /** The part's name: a key, or '' for the whole history. */
  readonly part: string;
  /**
   * The operations that were placed, in order. A `whole` order contains every operation that must
   * be placed.
   */
  readonly order: readonly Operation[];
  /**
   * How the search ended. `whole`: with a complete order. `stuck`: no order can be extended
   * further. `gaveUp`: without a result.
   */
  readonly end: 'whole' | 'stuck' | 'gaveUp';
  /** The operation that fits nowhere after `order`. */
  readonly stuck?: Operation;
}
