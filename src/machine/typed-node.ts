import { HoldfastError, invalid } from '../base/index.ts';
import type {
  LeadershipOptions,
  LeadingNode,
  NodeLeadership,
  QueryOptions,
  WaitOptions,
  EmbeddedNode,
} from '../embed/index.ts';
import type { StateMachine } from '../node/index.ts';
import type { PendingEffect } from './effects/effect.ts';
import { handleOnce, MANY_EFFECTS, type EffectCalls } from './effects/node-effects.ts';
import { handlingOf, type EffectHandler, type EffectOptions } from './effects/options.ts';
import { requestOf } from './command-body.ts';
import type { DefinedHostedMachine } from './hosted-machine.ts';
import { DefinedMachine } from './machine.ts';
import {
  CommandKind,
  decodeQueryResponse,
  decodeApplied,
  encodeMessage,
  QueryKind,
  checkIsJson,
  type Applied,
} from './messages.ts';
import { needsRegistry } from './open-command.ts';
import type { StateMachineOptions } from './options.ts';

/**
 * The methods of a node that typed calls use. The clients of `simulate` have only `propose` and
 * `query`.
 */
export interface MachineHost {
  propose(command: Uint8Array, options?: unknown): Promise<Uint8Array>;
  query(request: Uint8Array, options?: unknown): Promise<Uint8Array>;
  leaderships?(options: LeadershipOptions): AsyncIterable<NodeLeadership>;
  readonly stateMachine?: StateMachine;
  status?(): { readonly machine?: { readonly version: number } };
}

/** The arguments of a query: the request, which is optional if `query` takes none, and options. */
export type QueryArguments<Q, Options = QueryOptions> = undefined extends Q
  ? [request?: Q, options?: Options]
  : [request: Q, options?: Options];

/** The typed API of a node whose state machine replaces the registry. */
export interface TypedNode<I, R, Q, A, E> extends EffectCalls<E> {
  /**
   * Replicates one command. Resolves once it is durable on a majority. It is not retried after an
   * error: if the outcome is `unknown`, your program must decide whether to propose it again.
   *
   * @throws HoldfastError `invalid-value` if the command fails the schema or is not valid JSON,
   * `invalid-command` if `apply` throws, `wrong-version` if the command `needs` a version that is
   * not active yet
   */
  propose(command: I, options?: WaitOptions): Promise<Applied<R>>;
  /** Queries this node's state machine, once it is as current as `consistency` requires. */
  query(...request: QueryArguments<Q>): Promise<A>;
}

export class NodeCalls<S extends object, I, C, R, Q, A, E, V> implements TypedNode<I, R, Q, A, E> {
  readonly #definition: StateMachineOptions<S, I, C, R, Q, A, E, V>;
  readonly #host: MachineHost;

  constructor(definition: StateMachineOptions<S, I, C, R, Q, A, E, V>, host: MachineHost) {
    this.#definition = definition;
    this.#host = host;
  }

  async propose(command: I, options?: WaitOptions): Promise<Applied<R>> {
    const request = requestOf(this.#definition, command);
    const { body, needs } = request instanceof Promise ? await request : request;
    const version = this.#host.status?.().machine?.version ?? 1;
    if (needs > version && this.#host.status !== undefined) {
      const text = `this command needs version ${needs} of the state machine`;
      const remedy = 'start all nodes with the new version, then retry';
      throw new HoldfastError('wrong-version', `${text}, and ${version} is active: ${remedy}`);
    }
    return decodeApplied(await this.#host.propose(body, options));
  }

  async query(...[request, options]: QueryArguments<Q>): Promise<A> {
    if (request !== undefined) checkIsJson(request, 'the query');
    return await this.#ask<A>(QueryKind.own, request, options);
  }

  async pendingEffects(limit: number = MANY_EFFECTS): Promise<readonly PendingEffect<E>[]> {
    return await this.#ask(QueryKind.pending, limit);
  }

  async acknowledge(ids: readonly string[]): Promise<void> {
    await this.#host.propose(encodeMessage(CommandKind.acknowledgement, ids));
  }

  async effects(handler: EffectHandler<E>, options: EffectOptions<E> = {}): Promise<void> {
    const handling = handlingOf(handler, options);
    if (options.attempts !== undefined) throw needsRegistry('attempts');
    const host = this.#host;
    if (host.leaderships === undefined) {
      const text = 'effects need a node from Holdfast.start: pass that node itself to `use`';
      throw invalid(text);
    }
    const hosted = this.#hosted();
    const { terms } = (host as Partial<LeadingNode>).leading ?? {};
    const leaderships = terms?.read.bind(terms) ?? host.leaderships.bind(host);
    const acknowledge = (ids: readonly string[]): Promise<void> => this.acknowledge(ids);
    const parts = { leaderships, source: () => hosted.stored, acknowledge, ...handling };
    const node = host as Partial<Pick<EmbeddedNode, 'log'>>;
    const warn = (text: string): void =>
      typeof node.log === 'function' ? node.log('warn', text) : process.emitWarning(text);
    await handleOnce(hosted, { ...parts, warn });
  }

  #hosted(): DefinedHostedMachine<S, I, C, R, Q, A, E, V> {
    const machine = this.#host.stateMachine;
    if (machine instanceof DefinedMachine && machine.hosted.options === this.#definition) {
      return machine.hosted as DefinedHostedMachine<S, I, C, R, Q, A, E, V>;
    }
    throw invalid('the node runs a different state machine: start it with this definition');
  }

  async #ask<T>(kind: number, request: unknown, options?: QueryOptions): Promise<T> {
    const result = await this.#host.query(encodeMessage(kind, request), options);
    return decodeQueryResponse(result) as T;
  }
}
