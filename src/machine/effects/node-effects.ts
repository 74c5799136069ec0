/**
 * A node's API for effects. It is the same whether the machine replaces the registry or runs
 * alongside it.
 */
import { invalid } from '../../base/index.ts';
import type { Finish } from '../../embed/index.ts';
import type { ListedEffect } from './effect.ts';
import { handleEffects, type HandlingParts } from './handling.ts';
import type { EffectHandler, EffectOptions } from './options.ts';

/** A node's calls for effects: the work outside the state machine that `apply` requests. */
export interface EffectCalls<E> {
  /**
   * Calls the handler for each effect while this node is the leader, so call this on every node.
   * Delivery is at least once: an effect is delivered until the handler has succeeded, and may be
   * delivered again after a leader change. A handler that throws is retried after a delay, until
   * its `attempts` are used up. Resolves when the node has stopped or `signal` has aborted.
   */
  effects(handler: EffectHandler<E>, options?: EffectOptions<E>): Promise<void>;
  /**
   * Returns the first unacknowledged effects, for programs that do not use `effects`: 100 by
   * default, and at most 10,000 or about 4 MiB.
   */
  pendingEffects(limit?: number): Promise<readonly ListedEffect<E>[]>;
  /** Marks the effects with these ids as done. Unknown ids are ignored. */
  acknowledge(ids: readonly string[]): Promise<void>;
}

/** How many effects `pendingEffects` returns by default. */
export const MANY_EFFECTS = 100;

/** The state machine instances that currently have an effect handler. */
const handled = new WeakSet<object>();

/** Runs `handleEffects`, but throws if this state machine instance already has a handler. */
export async function handleOnce<E>(machine: object, parts: HandlingParts<E>): Promise<void> {
  if (handled.has(machine)) {
    throw invalid(
      'this node already has an effect handler: abort its signal first, and await its promise',
    );
  }
  handled.add(machine);
  try {
    await handleEffects(parts);
  } finally {
    handled.delete(machine);
  }
}

/** How long the running effects of a replaced handler may take. */
const REPLACE_MS = 15_000;
/** For each state machine instance, a function that ends its newest handler. */
const enders = new WeakMap<object, () => Promise<void>>();

/** Runs `handleEffects`, after the running effects of the instance's earlier handler have ended. */
export async function handleInPlace<E>(machine: object, parts: HandlingParts<E>): Promise<void> {
  const earlier = enders.get(machine)?.();
  let finish: Finish | undefined;
  enders.set(machine, async () => {
    await earlier;
    await finish?.(REPLACE_MS);
  });
  await earlier;
  await handleEffects({ ...parts, beforeStop: (own) => parts.beforeStop!((finish = own)) });
}
