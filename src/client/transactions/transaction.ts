import { HoldfastError } from '../../base/index.ts';
import {
  MAX_TXN_DEPTH,
  type TxnBranchResult,
  type TxnCommand,
  type TxnOp,
} from '../../registry/schema/index.ts';
import { knownOptions } from '../values/option-names.ts';
import type { CallDeadline } from '../time/call-deadline.ts';
import type { WriteOptions } from '../api/keys.ts';
import type {
  BranchOutcome,
  Branches,
  Comparison,
  Operations,
  ResultsOf,
  Transaction,
  TransactionOutcome,
} from '../api/transactions.ts';

class BranchBuilder<Then extends Operations, Else extends Operations> implements Branches<
  Then,
  Else
> {
  readonly #comparisons: readonly Comparison[];
  readonly #then: Then;
  readonly #else: Else;

  constructor(comparisons: readonly Comparison[], then: Then, otherwise: Else) {
    this.#comparisons = comparisons;
    this.#then = then;
    this.#else = otherwise;
  }

  get needsSession(): boolean {
    return [...this.#then, ...this.#else].some((operation) => operation.needsSession);
  }

  if(...comparisons: readonly Comparison[]): BranchBuilder<Then, Else> {
    return this.withIf(comparisons);
  }

  // oxlint-disable-next-line unicorn/no-thenable -- the usual name; awaiting is rejected
  then<More extends Operations>(...operations: More): BranchBuilder<[...Then, ...More], Else> {
    return this.withThen(operations);
  }

  else<More extends Operations>(...operations: More): BranchBuilder<Then, [...Else, ...More]> {
    return this.withElse(operations);
  }

  /** Like `if`, but takes an array, since spreading 100,000 arguments overflows the stack. */
  withIf(comparisons: readonly Comparison[]): BranchBuilder<Then, Else> {
    return new BranchBuilder([...this.#comparisons, ...comparisons], this.#then, this.#else);
  }

  withThen<More extends Operations>(operations: More): BranchBuilder<[...Then, ...More], Else> {
    checkNoAwait(operations);
    checkNoPromises(operations);
    return new BranchBuilder(this.#comparisons, [...this.#then, ...operations], this.#else);
  }

  withElse<More extends Operations>(operations: More): BranchBuilder<Then, [...Else, ...More]> {
    checkNoPromises(operations);
    return new BranchBuilder(this.#comparisons, this.#then, [...this.#else, ...operations]);
  }

  encode(defaultTtlMs: number, level?: number): TxnCommand {
    return {
      type: 'txn',
      compares: this.#comparisons.map(({ encoded }) => encoded),
      success: this.#then.map((operation) => operation.encode(defaultTtlMs, level)),
      failure: this.#else.map((operation) => operation.encode(defaultTtlMs, level)),
    };
  }

  read({ succeeded, results }: TxnBranchResult): BranchOutcome<Then, Else> {
    const operations: Operations = succeeded ? this.#then : this.#else;
    const read = results.map((result, position) => operations[position]?.read(result));
    return succeeded
      ? { succeeded, results: read as ResultsOf<Then> }
      : { succeeded, results: read as ResultsOf<Else> };
  }
}

/** Rejects an accidental `await` of the builder, which calls `then` with two functions. */
function checkNoAwait(operations: readonly unknown[]): void {
  const [resolve, reject] = operations;
  if (typeof resolve !== 'function') return;
  const error = new HoldfastError(
    'invalid-argument',
    'a transaction is not a promise: send it with commit(), and await that',
  );
  if (typeof reject !== 'function') throw error;
  reject(error);
}

function checkNoPromises(operations: readonly unknown[]): void {
  const promises = operations.filter((one) => one instanceof Promise);
  if (promises.length === 0) return;
  // Mark promises that were passed by mistake as handled: they are never awaited, and an unhandled
  // rejection would end the process.
  for (const promise of promises) promise.catch(() => undefined);
  const text = 'an operation of the transaction is a promise: write `await machine.op(command)`';
  throw new HoldfastError('invalid-argument', text);
}

/** Sends an encoded transaction for the session in the options. */
export type Commit = (
  encode: (defaultTtlMs: number, level: number) => TxnCommand,
  needsSession: boolean,
  options: WriteOptions,
  deadline?: CallDeadline,
) => Promise<TxnBranchResult & { readonly revision: number }>;

/** See `RegistryCalls.rejection`. */
type Rejection = (options: WriteOptions) => Promise<never> | undefined;

class SentByCommit<Then extends Operations, Else extends Operations> implements Transaction<
  Then,
  Else
> {
  readonly #branches: BranchBuilder<Then, Else>;
  readonly #commit: Commit;
  readonly #rejection: Rejection | undefined;

  constructor(builder: BranchBuilder<Then, Else>, commit: Commit, rejection?: Rejection) {
    this.#branches = builder;
    this.#commit = commit;
    this.#rejection = rejection;
  }

  if(...comparisons: readonly Comparison[]): SentByCommit<Then, Else> {
    return new SentByCommit(this.#branches.withIf(comparisons), this.#commit, this.#rejection);
  }

  // oxlint-disable-next-line unicorn/no-thenable -- the usual name; awaiting is rejected
  then<More extends Operations>(...operations: More): SentByCommit<[...Then, ...More], Else> {
    return new SentByCommit(this.#branches.withThen(operations), this.#commit, this.#rejection);
  }

  else<More extends Operations>(...operations: More): SentByCommit<Then, [...Else, ...More]> {
    return new SentByCommit(this.#branches.withElse(operations), this.#commit, this.#rejection);
  }

  commit(options: WriteOptions = {}): Promise<TransactionOutcome<Then, Else>> {
    return this.#rejection?.(options) ?? this.#send(options);
  }

  async #send(options: WriteOptions): Promise<TransactionOutcome<Then, Else>> {
    knownOptions('write', options);
    const builder = this.#branches;
    const encode = (defaultTtlMs: number, level: number): TxnCommand => {
      const command = builder.encode(defaultTtlMs, level);
      if (isTooDeep(command)) throw tooDeep();
      return command;
    };
    try {
      const result = await this.#commit(encode, builder.needsSession, options);
      return { ...builder.read(result), revision: result.revision };
    } catch (error) {
      // A `RangeError` is a stack overflow from encoding a transaction nested thousands of levels
      // deep.
      if (!(error instanceof RangeError)) throw error;
      const rule =
        'far beyond the limits maxTxnOps and maxTxnDepth, which `holdfast limits list` shows';
      throw new HoldfastError('too-large', `transaction ${rule}: split it`, { cause: error });
    }
  }
}

/**
 * Returns empty branches, to nest in a transaction by `op.txn`.
 * @example
 * op.txn(branches().if(compare.absent('b')).then(op.put('b', '1')))
 */
export function branches(): Branches<[], []> {
  return new BranchBuilder<[], []>([], [], []);
}

export function transaction(commit: Commit, rejection?: Rejection): Transaction<[], []> {
  return new SentByCommit(new BranchBuilder<[], []>([], [], []), commit, rejection);
}

/**
 * Whether a transaction is nested more than `levels` deep. The client checks this because a node
 * cannot decode such a transaction, so its error could not name the limit.
 */
function isTooDeep({ success, failure }: TxnCommand, levels = MAX_TXN_DEPTH): boolean {
  if (levels === 0) return true;
  const isDeeper = (op: TxnOp): boolean => op.type === 'txn' && isTooDeep(op, levels - 1);
  return success.some(isDeeper) || failure.some(isDeeper);
}

function tooDeep(): HoldfastError {
  const rule = `maxTxnDepth cannot be raised above ${MAX_TXN_DEPTH}`;
  const text = `transactions nested more than ${MAX_TXN_DEPTH} deep: ${rule}`;
  return new HoldfastError('too-large', `${text}; send the inner ones separately`);
}
