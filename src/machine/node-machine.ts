/**
 * The calls that a node's own process makes to a state machine that runs alongside the registry.
 */
import type { MessagePort } from 'node:worker_threads';
import { invalid } from '../base/index.ts';
import type { RawMachine } from '../client/index.ts';
import type { EffectLimits, LocalMachine } from '../embed/index.ts';
import type { ListedEffect } from './effects/effect.ts';
import { handleForThread, remoteHandling, type Handling } from './effects/handler-thread.ts';
import {
  handleInPlace,
  handleOnce,
  MANY_EFFECTS,
  type EffectCalls,
} from './effects/node-effects.ts';
import { handlingOf, type EffectHandler, type EffectOptions } from './effects/options.ts';
import { DefinedHostedMachine } from './hosted-machine.ts';
import { CommandKind, decodeQueryResponse, encodeMessage, QueryKind } from './messages.ts';
import type { StateMachineOptions } from './options.ts';
import { MachineCalls, type TypedMachine } from './typed-machine.ts';

/**
 * The typed API that `node.machine` returns: the calls that clients have, plus those for effects.
 */
export interface NodeMachine<I, R, Q, A, E, V = never>
  extends TypedMachine<I, R, Q, A, V, E>, EffectCalls<E> {}

/**
 * The minimum machine version for acknowledgements and failure reports: every version applies them.
 */
const MIN_VERSION = 1;

export class NodeMachineCalls<S extends object, I, C, R, Q, A, E, V>
  extends MachineCalls<S, I, C, R, Q, A, E, V>
  implements NodeMachine<I, R, Q, A, E, V>
{
  readonly #definition: StateMachineOptions<S, I, C, R, Q, A, E, V>;
  readonly #machine: RawMachine;
  readonly #local: LocalMachine;

  constructor(
    definition: StateMachineOptions<S, I, C, R, Q, A, E, V>,
    machine: RawMachine,
    local: LocalMachine,
  ) {
    super(definition, machine);
    this.#definition = definition;
    this.#machine = machine;
    this.#local = local;
  }

  async pendingEffects(limit: number = MANY_EFFECTS): Promise<readonly ListedEffect<E>[]> {
    const { payload } = await this.#machine.query(encodeMessage(QueryKind.pending, limit));
    return decodeQueryResponse(payload) as ListedEffect<E>[];
  }

  async acknowledge(ids: readonly string[]): Promise<void> {
    await this.#report(CommandKind.acknowledgement, ids);
  }

  async effects(handler: EffectHandler<E>, options: EffectOptions<E> = {}): Promise<void> {
    const handling = handlingOf(handler, options);
    const { thread, beforeStop, warn } = this.#local;
    const { name = '' } = this.#definition;
    if (thread === undefined) await this.#handle(handling);
    else await handleForThread(thread, { name, beforeStop, warn }, handling);
  }

  /**
   * On the node's Worker thread: forwards the effects to a handler at the other end of the port.
   */
  forwardEffects(port: MessagePort, limits: EffectLimits): Promise<void> {
    return this.#handle(remoteHandling(port, limits));
  }

  async #handle(handling: Handling<E>): Promise<void> {
    this.#hosted();
    const { leaderships, beforeStop, warn, isServed, timers, status } = this.#local;
    await (this.#local.replacesHandler ? handleInPlace : handleOnce)<E>(this.#local, {
      leaderships,
      beforeStop,
      warn,
      isServed,
      timers,
      ...handling,
      source: () => this.#hosted().stored,
      acknowledge: (ids) => this.acknowledge(ids),
      reportFailures: (failures) => this.#report(CommandKind.failures, failures),
      cluster: { status, count: (counts) => this.#report(CommandKind.calls, counts) },
    });
  }

  async #report(kind: number, items: readonly unknown[]): Promise<void> {
    await this.#machine.propose({ body: encodeMessage(kind, items), needs: MIN_VERSION });
  }

  #hosted(): DefinedHostedMachine<S, I, C, R, Q, A, E, V> {
    const hosted = this.#local.guest();
    if (hosted instanceof DefinedHostedMachine && hosted.options === this.#definition)
      return hosted;
    const remedy = 'give `Holdfast.start` the same definition in `machines`';
    throw invalid(`the node runs a different state machine: ${remedy}`);
  }
}
