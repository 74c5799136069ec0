/** The calls of a state machine beside the registry, from any process. */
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

/** The result of a command, and where it stands. */
export interface Committed<R> extends Applied<R> {
  /** The registry's revision after the command. */
  readonly revision: number;
}

/** An answer, and the moment that it is about. */
export interface Reading<A> {
  readonly answer: A;
  readonly revision: number;
}

/** The typed calls of a state machine that shares a cluster with the registry. */
export interface TypedMachine<I, R, Q, A, V = never, E = unknown> extends BacklogCalls<I, E> {
  /**
   * Carries out one command. It is sent again by itself after a lost connection or a change of the
   * leader, and counts once.
   *
   * @throws HoldfastError `invalid-value` if the schema or JSON refuses the command,
   *   `invalid-command` if `apply` throws, `wrong-version` if the command `needs` a version that is
   *   not in force yet, `state-full` if there is no room for it, and any error of a write
   */
  propose(command: I, options?: WriteOptions): Promise<Committed<R>>;
  /**
   * Returns a command as an operation of a transaction: the machine and the registry change in one
   * step, or not at all. If `apply` throws, the transaction is refused.
   *
   * @throws HoldfastError `invalid-value` if the schema or JSON refuses the command
   * @example
   * await client.registry
   *   .txn()
   *   .if(compare.held(lock))
   *   .then(await orders.op({ type: 'offer', price: 99 }), op.put('audit/7', 'sold'))
   *   .commit();
   */
  op(command: I): Promise<Operation<Applied<R>>>;
  /** Returns what `query` of the definition answers; linearizable by default. */
  query(...request: QueryArguments<Q, ReadOptions>): Promise<A>;
  /** Like `query`, with the revision at which it was answered. */
  read(...request: QueryArguments<Q, ReadOptions>): Promise<Reading<A>>;
  /**
   * Follows the events that `apply` emits, in order, without gaps or repeats, also after lost
   * connections and changes of the leader. Throws `compacted` when history no longer reaches back:
   * then read the state again.
   *
   * @example
   * const { answer, revision } = await orders.read();
   * for await (const { event } of orders.watch({ from: revision + 1 })) show(event);
   */
  watch(options?: MachineWatchOptions): MachineWatch<V>;
  /**
   * For operators: nodes that stopped serving the machine, because it did something else there than
   * when an entry was first applied, serve it again with the state that they have. A program that
   * no longer gets through its start can call this first, for one start.
   */
  accept(options?: CallOptions): Promise<void>;
}

export class MachineCalls<S extends object, I, C, R, Q, A, E, V>
  extends Backlog<I, E>
  implements TypedMachine<I, R, Q, A, V, E>
{
  readonly #definition: StateMachineOptions<S, I, C, R, Q, A, E, V>;
  readonly #machine: RawMachine;

  constructor(definition: StateMachineOptions<S, I, C, R, Q, A, E, V>, machine: RawMachine) {
    // Lists show commands as `apply` gets them, which schemas without transforms leave as they are.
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

  accept(options?: CallOptions): Promise<void> {
    return this.#machine.accept(options);
  }
}
