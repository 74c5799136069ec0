/**
 * Publishes on `node:diagnostics_channel` which effects this node handles. Without a subscriber,
 * that costs one comparison at the start and one at the end of a handler call.
 */
import { channel } from 'node:diagnostics_channel';
import { publishGuarded } from '../../system/index.ts';
import type { PendingEffect } from './effect.ts';

/** What the channels `holdfast:effect:start` and `:end` publish for each call of a handler. */
export interface EffectEvent {
  /** The effect's id: the same each time it is handled, also on other nodes. */
  readonly id: string;
  readonly effect: unknown;
  /** Whether the handler succeeded; absent in the start event. */
  readonly done?: boolean;
}

const start = channel('holdfast:effect:start');
const end = channel('holdfast:effect:end');

export function handlerCalled({ id, effect }: PendingEffect<unknown>): void {
  if (start.hasSubscribers) publishGuarded(start, { id, effect } satisfies EffectEvent);
}

export function handlerEnded({ id, effect }: PendingEffect<unknown>, done: boolean): void {
  if (end.hasSubscribers) publishGuarded(end, { id, effect, done } satisfies EffectEvent);
}
