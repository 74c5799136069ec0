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
import { rejectArguments } from './builder-arguments.ts';
import { GrowingList } from './growing-list.ts';

type Branch = GrowingList<Operations[number]>;

/** One call of `if`, `then` or `else`. */
interface Extension {
  readonly method: 'if' | 'then' | 'else';
}

/** What a builder shares with all that were derived from the same empty one. */
interface Origin {
  /** The calls whose builders were not extended, committed or nested yet. */
  readonly unused: Set<Extension>;
  /** The call that returned this builder. */
  readonly extension?: Extension;
}

class BranchBuilder<Then extends Operations, Else extends Operations> implements Branches<
  Then,
  Else
> {
  readonly #comparisons: GrowingList<Comparison>;
  readonly #then: Branch;
  readonly #else: Branch;
  readonly #origin: Origin;

  constructor(
    comparisons: GrowingList<Comparison>,
    then: Branch,
    otherwise: Branch,
    origin: Origin,
  ) {
    this.#origin = origin;
    this.#comparisons = comparisons;
    this.#then = then;
    this.#else = otherwise;
  }

  get needsSession(): boolean {
    const operations = [...this.#then.toArray(), ...this.#else.toArray()];
    return operations.some((operation) => operation.needsSession);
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
    const all = this.#comparisons.concat(comparisons);
    return new BranchBuilder(all, this.#then, this.#else, this.#extendedBy('if'));
  }

  withThen<More extends Operations>(operations: More): BranchBuilder<[...Then, ...More], Else> {
    if (rejectsAwait(operations)) return this as never;
    checkNoPromises(operations);
    const all = this.#then.concat(operations);
    return new BranchBuilder(this.#comparisons, all, this.#else, this.#extendedBy('then'));
  }

  withElse<More extends Operations>(operations: More): BranchBuilder<Then, [...Else, ...More]> {
    checkNoPromises(operations);
    const all = this.#else.concat(operations);
    return new BranchBuilder(this.#comparisons, this.#then, all, this.#extendedBy('else'));
  }

  #extendedBy(method: Extension['method']): Origin {
    this.markUsed();
    const extension = { method };
    return { unused: this.#origin.unused.add(extension), extension };
  }

  markUsed(): void {
    const { unused, extension } = this.#origin;
    if (extension !== undefined) unused.delete(extension);
  }

  encode(defaultTtlMs: number, level?: number): TxnCommand {
    this.markUsed();
    for (const { method } of this.#origin.unused) throw dropped(method);
    return {
      type: 'txn',
      compares: this.#comparisons.toArray().map(({ encoded }) => encoded),
      success: this.#then.toArray().map((operation) => operation.encode(defaultTtlMs, level)),
      failure: this.#else.toArray().map((operation) => operation.encode(defaultTtlMs, level)),
    };
  }

  read({ succeeded, results }: TxnBranchResult): BranchOutcome<Then, Else> {
    const operations = (succeeded ? this.#then : this.#else).toArray();
    const read = results.map((result, position) => operations[position]?.read(result));
    return succeeded
      ? { succeeded, results: read as ResultsOf<Then> }
      : { succeeded, results: read as ResultsOf<Else> };
  }
}

function dropped(method: Extension['method']): HoldfastError {
  const fact = `the result of ${method}() was not used, so this transaction lacks its arguments`;
  const remedy = `each call returns a new builder: write \`txn = txn.${method}(...)\``;
  const several = 'To derive several transactions from one, commit each before you derive the next';
  return new HoldfastError('invalid-argument', `${fact}; ${remedy}. ${several}`);
}

/** Notes that `op.txn` has taken the branches. */
export function markNested(nested: Branches<Operations, Operations>): void {
  if (nested instanceof BranchBuilder) nested.markUsed();
}

/** Rejects an accidental `await` of the builder, which calls `then` with two functions. */
function rejectsAwait(operations: readonly unknown[]): boolean {
  const [resolve, reject] = operations;
  if (typeof resolve !== 'function') return false;
  const error = new HoldfastError(
    'invalid-argument',
    'a transaction is not a promise: send it with commit(), and await that',
  );
  if (typeof reject !== 'function') throw error;
  reject(error);
  return true;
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
    this.#branches.markUsed();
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
export function branches(): Branches<[], []>;
export function branches(...none: readonly never[]): Branches<[], []> {
  rejectArguments('branches', none);
  return emptyBuilder();
}

function emptyBuilder(): BranchBuilder<[], []> {
  const origin: Origin = { unused: new Set() };
  return new BranchBuilder(new GrowingList(), new GrowingList(), new GrowingList(), origin);
}

export function transaction(commit: Commit, rejection?: Rejection): Transaction<[], []> {
  return new SentByCommit(emptyBuilder(), commit, rejection);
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
