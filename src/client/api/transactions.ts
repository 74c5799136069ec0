import type { TxnCommand, TxnCompare, TxnOp, TxnOpResult } from '../../registry/schema/index.ts';
import type { Duration, Key, Value } from './common.ts';
import type { ListOptions, RegistryRecord, WriteOptions } from './keys.ts';
import type { SessionRef } from './sessions.ts';

/**
 * A key, all keys with a prefix, or the keys from `from` (inclusive) to `to` (exclusive; by default
 * to the last key).
 */
export type Keys = Key | { readonly prefix: Key } | { readonly from: Key; readonly to?: Key };

/** A condition of a transaction, made with `compare`. */
export interface Comparison {
  readonly encoded: TxnCompare;
}

/** Builds a condition on one or more keys. With several keys, each must meet it. */
export interface Comparable<Operand> {
  equals(operand: Operand): Comparison;
  notEquals(operand: Operand): Comparison;
  lessThan(operand: Operand): Comparison;
  greaterThan(operand: Operand): Comparison;
}

/**
 * An operation of a transaction, made with `op`. `Result` is the type of its result in the outcome.
 */
export interface Operation<Result> {
  /**
   * Whether the operation ties a key to the transaction's session, as an ephemeral put does. The
   * transaction then cannot be sent without a session.
   */
  readonly needsSession: boolean;
  encode(defaultTtlMs: number, level?: number): TxnOp;
  read(result: TxnOpResult): Result;
}

/** Options of `op.put`. */
export interface OperationPutOptions {
  /** Time until the key expires, counted from the write in cluster time. */
  readonly ttl?: Duration;
  /** Store the key without a TTL, even if the registry has a `defaultTtl`. */
  readonly persist?: boolean;
  /**
   * If the key exists, keep its TTL or its lack of one. `ttl`, `persist` and `defaultTtl` then
   * apply only when the put creates the key. Requires cluster level 7.
   */
  readonly keepTtl?: boolean;
  /** Delete the key when the session of this call ends. */
  readonly ephemeral?: boolean;
  /**
   * Delete the key when this session ends, whichever session makes the call. This lets one
   * transaction put keys for several sessions. Requires cluster level 3.
   */
  readonly owner?: SessionRef;
}
/** The options of `list` that work inside a transaction. */
export type OperationListOptions = Omit<
  ListOptions,
  'after' | 'consistency' | 'timeout' | 'signal'
>;

/** A list of operations. */
export type Operations = readonly Operation<unknown>[];
/** The types of the results of a list of operations. */
export type ResultsOf<Ops extends Operations> = {
  readonly [Position in keyof Ops]: Ops[Position] extends Operation<infer Result> ? Result : never;
};
/** Which branch ran, and the results of its operations in order. */
export type BranchOutcome<Then extends Operations, Else extends Operations> =
  | { readonly succeeded: true; readonly results: ResultsOf<Then> }
  | { readonly succeeded: false; readonly results: ResultsOf<Else> };
/** The result of a transaction: which branch ran, its results, and the revision. */
export type TransactionOutcome<Then extends Operations, Else extends Operations> = BranchOutcome<
  Then,
  Else
> & { readonly revision: number };

/**
 * Conditions and two branches of operations. Objects are immutable: each call returns a new one.
 */
export interface Branches<Then extends Operations, Else extends Operations> {
  /** Adds conditions. The `then` branch runs if all of them hold, or if there are none. */
  if(...comparisons: readonly Comparison[]): Branches<Then, Else>;
  then<More extends Operations>(...operations: More): Branches<[...Then, ...More], Else>;
  else<More extends Operations>(...operations: More): Branches<Then, [...Else, ...More]>;
  readonly needsSession: boolean;
  encode(defaultTtlMs: number, level?: number): TxnCommand;
  read(branch: { succeeded: boolean; results: readonly TxnOpResult[] }): BranchOutcome<Then, Else>;
}

/**
 * A transaction, sent by `commit`. It has a method `then` but is not a promise: awaiting it without
 * calling `commit` is an error.
 */
export interface Transaction<Then extends Operations, Else extends Operations> {
  /** Adds conditions. The `then` branch runs if all of them hold, or if there are none. */
  if(...comparisons: readonly Comparison[]): Transaction<Then, Else>;
  then<More extends Operations>(...operations: More): Transaction<[...Then, ...More], Else>;
  else<More extends Operations>(...operations: More): Transaction<Then, [...Else, ...More]>;
  /**
   * Runs one branch atomically, in one revision. Rejects with `locked` if it would change a key
   * whose lock another session holds, with `too-large` if it exceeds a limit, and with
   * `invalid-argument` if it changes a key twice. It also rejects if a builder that `if`, `then` or
   * `else` returned was neither extended nor committed, since its arguments would be lost.
   */
  commit(options?: WriteOptions): Promise<TransactionOutcome<Then, Else>>;
}

/**
 * The state that `compareAndSwap` expects: a value, a record read before, or undefined for an
 * absent key.
 */
export type Expected =
  | string
  | Uint8Array
  | { readonly modRevision: number }
  | { readonly value: Value | object }
  | undefined;
/**
 * The result of a swap. `record` is the key after the swap; when nothing was swapped, it is the
 * current record that did not match.
 */
export interface SwapOutcome {
  readonly swapped: boolean;
  readonly revision: number;
  readonly record: RegistryRecord | undefined;
}
/** Options of `compareAndSwap` and `putIfAbsent`. */
export type SwapOptions = WriteOptions & OperationPutOptions;
