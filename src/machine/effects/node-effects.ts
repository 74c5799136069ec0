/** The calls of a node that hand out effects: the same for each way to run a state machine. */
import { HoldfastError, optionNames, refuseUnknownOptions } from '../../base/index.ts';
import type { PendingEffect } from './effect.ts';
import { handleEffects, type HandlingParts } from './handling.ts';
import type { EffectHandler, EffectOptions } from './runner.ts';

/** The calls of a node for its effects: what `apply` asks for outside of the state machine. */
export interface EffectCalls<E> {
  /**
   * Calls the handler for each effect while this node leads, so call this on every node. An effect
   * is handed out until the handler has succeeded: at least once, and again after a change of the
   * leader. A handler that throws is called again after a pause that grows from 0.1 to 30 s.
   * Resolves when the node has stopped or `signal` has aborted.
   */
  effects(handler: EffectHandler<E>, options?: EffectOptions<E>): Promise<void>;
  /**
   * The first effects that are not acknowledged, for programs that do without `effects`: 100 by
   * default, and at most 10,000 or about 4 MiB.
   */
  pendingEffects(limit?: number): Promise<readonly PendingEffect<E>[]>;
  /** Ends effects, by their ids. Unknown ids are ignored. */
  acknowledge(ids: readonly string[]): Promise<void>;
}

/** How many effects `pendingEffects` returns by default. */
export const MANY_EFFECTS = 100;

const NAMES = optionNames<EffectOptions<unknown>>({
  signal: true,
  concurrency: true,
  onError: true,
});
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

function refuse(rule: string): never {
  throw new HoldfastError('invalid-argument', `effects: ${rule}`);
}

/** @throws HoldfastError `invalid-argument` */
export function checkEffectArguments<E>(
  handler: EffectHandler<E>,
  options: EffectOptions<E>,
): void {
  refuseUnknownOptions('effects', options, NAMES);
  const { signal, concurrency = 1, onError = handler } = options;
  if (typeof handler !== 'function') refuse('the handler is a function');
  if (typeof onError !== 'function') refuse('onError is a function');
  if (signal !== undefined && typeof signal.aborted !== 'boolean') {
    refuse('signal takes an AbortSignal');
  }
  if (!Number.isSafeInteger(concurrency) || concurrency < 1) {
    refuse(`concurrency ${concurrency}: it is a whole number from 1`);
  }
}
