/** The calls that any process can make to a state machine that runs alongside the registry. */
import type {
  CallOptions,
  MachineWatch,
  MachineWatchOptions,
  Operation,
  RawMachine,
  ReadOptions,
  WriteOptions,
} from '../client/index.ts';
import { Backlog, type BacklogCalls } from '../client/machines/backlog.ts';
import { requestOf } from './command-body.ts';
import {
  decodeQueryResponse,
  decodeApplied,
  encodeMessage,
  QueryKind,
  checkIsJson,
  type Applied,
  type CommandCodec,
} from './messages.ts';
import type { StateMachineOptions } from './options.ts';
import type { QueryArguments } from './typed-node.ts';

/** The result of a command, with its log position and revision. */
export interface Committed<R> extends Applied<R> {
  /** The registry's revision after the command. */
  readonly revision: number;
}

/** The result of a query, and the revision at which it was read. */
export interface Reading<A> {
  readonly answer: A;
  readonly revision: number;
}

/** The typed calls of a state machine that shares a cluster with the registry. */
export interface TypedMachine<I, R, Q, A, V = never, E = unknown> extends BacklogCalls<I, E> {
  /**
   * Proposes one command, and resolves to its result. The command is retried automatically after a
   * lost connection or a leader change, and is applied only once.
   *
   * @throws HoldfastError `invalid-value` if the command fails the schema or is not valid JSON,
   * `invalid-command` if `apply` throws, `wrong-version` if the command `needs` a version that is
   * not active yet, `state-full` if the state has no capacity for it, and any error of a write
   */
  propose(command: I, options?: WriteOptions): Promise<Committed<R>>;
  /**
   * Returns a command as an operation of a transaction, so that the machine and the registry change
   * atomically. If `apply` throws, the transaction is rejected.
   *
   * @throws HoldfastError `invalid-value` if the command fails the schema or is not valid JSON
   * @example
   * await client.registry
   *   .txn()
   *   .if(compare.held(lock))
   *   .then(await orders.op({ type: 'offer', price: 99 }), op.put('audit/7', 'sold'))
   *   .commit();
   */
  op(command: I): Promise<Operation<Applied<R>>>;
  /** Returns the result of the definition's `query`. The read is linearizable by default. */
  query(...request: QueryArguments<Q, ReadOptions>): Promise<A>;
  /** Like `query`, but also returns the revision at which the state was read. */
  read(...request: QueryArguments<Q, ReadOptions>): Promise<Reading<A>>;
  /**
   * Yields the events that `apply` emits, in order, without gaps or repeats, also across reconnects
   * and leader changes. Throws `compacted` if the history no longer reaches back far enough: then
   * read the state again.
   *
   * @example
   * const reading = await orders.read();
   * for await (const { event } of orders.watch({ from: reading.revision + 1 })) show(event);
   */
  watch(options?: MachineWatchOptions): MachineWatch<V>;
  /**
   * For operators: accepts a divergence. A node stops serving the machine when its `apply` gives a
   * different result for a log entry than when that entry was first applied. After this call, such
   * nodes serve the machine again, with the state that they have. If the divergence prevents a
   * program from starting, call this first in its startup, for one start only. From level 5 on,
   * later revisions and fencing tokens are above `revision`. From level 6 on they are above all
   * earlier ones: if the leader rejects keys, they follow from the date, and history is compacted.
   */
  accept(options?: CallOptions, revision?: number): Promise<void>;
}

export class MachineCalls<S extends object, I, C, R, Q, A, E, V>
  extends Backlog<I, E>
  implements TypedMachine<I, R, Q, A, V, E>
{
  readonly #definition: StateMachineOptions<S, I, C, R, Q, A, E, V>;
  readonly #machine: RawMachine;

  constructor(definition: StateMachineOptions<S, I, C, R, Q, A, E, V>, machine: RawMachine) {
    // The base class lists stored commands, which the codec decodes to `C`, the type that `apply`
    // gets. The cast to the proposed type `I` is right unless the schema transforms commands.
    super(machine, definition.codec as CommandCodec<I> | undefined);
    this.#definition = definition;
    this.#machine = machine;
  }

  async propose(command: I, options?: WriteOptions): Promise<Committed<R>> {
    const request = requestOf(this.#definition, command);
    const sent = request instanceof Promise ? await request : request;
    const { payload, revision } = await this.#machine.propose(sent, options);
    const { result, index } = decodeApplied<R>(payload);
    return { result, index, revision };
  }

  async op(command: I): Promise<Operation<Applied<R>>> {
    const operation = this.#machine.operation(await requestOf(this.#definition, command));
    return { ...operation, read: (result) => decodeApplied<R>(operation.read(result)) };
  }

  async query(...request: QueryArguments<Q, ReadOptions>): Promise<A> {
    return (await this.read(...request)).answer;
  }

  async read(...[request, options]: QueryArguments<Q, ReadOptions>): Promise<Reading<A>> {
    if (request !== undefined) checkIsJson(request, 'the query');
    const body = encodeMessage(QueryKind.own, request);
    const { payload, revision } = await this.#machine.query(body, options);
    return { answer: decodeQueryResponse(payload) as A, revision };
  }

  watch(options?: MachineWatchOptions): MachineWatch<V> {
    return this.#machine.watch(options) as MachineWatch<V>;
  }

  accept(options?: CallOptions, revision?: number): Promise<void> {
    return this.#machine.accept(options, revision);
  }
}
