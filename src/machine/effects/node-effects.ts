/** The calls of a node that hand out effects: the same for each way to run a state machine. */
import { HoldfastError } from '../../base/index.ts';
import type { ListedEffect } from './effect.ts';
import { handleEffects, type HandlingParts } from './handling.ts';
import type { EffectHandler, EffectOptions } from './options.ts';

/** The calls of a node for its effects: what `apply` asks for outside of the state machine. */
export interface EffectCalls<E> {
  /**
   * Calls the handler for each effect while this node leads, so call this on every node. An effect
   * is handed out until the handler has succeeded: at least once, and again after a change of the
   * leader. A handler that throws is called again after a pause, until its `attempts` are used up.
   * Resolves when the node has stopped or `signal` has aborted.
   */
  effects(handler: EffectHandler<E>, options?: EffectOptions<E>): Promise<void>;
  /**
   * The first effects that are not acknowledged, for programs that do without `effects`: 100 by
   * default, and at most 10,000 or about 4 MiB.
   */
  pendingEffects(limit?: number): Promise<readonly ListedEffect<E>[]>;
  /** Ends effects, by their ids. Unknown ids are ignored. */
  acknowledge(ids: readonly string[]): Promise<void>;
}

/** How many effects `pendingEffects` returns by default. */
export const MANY_EFFECTS = 100;

/** The state machines of nodes whose effects have a handler now. */
const handled = new WeakSet<object>();

/** @param machine the state machine of one node, which has one handler at a time */
export async function handleOnce<E>(machine: object, parts: HandlingParts<E>): Promise<void> {
  if (handled.has(machine)) {
    throw new HoldfastError('invalid-argument', 'this node already has a handler of effects');
  }
  handled.add(machine);
  try {
    await handleEffects(parts);
  } finally {
    handled.delete(machine);
  }
}
