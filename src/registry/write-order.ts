/** Keeps the writes of one client in order; see docs/internals/decisions/write-order.md. */
import { registryError } from './limit-checks.ts';
import type { CommandHeader, RegistryError } from './schema/types.ts';
import type { RegistryState } from './state.ts';
import type { DedupWindow } from './store/dedup-window.ts';

const OUT_OF_ORDER = { reason: 'out-of-order' } as const;

/**
 * Rejects an ordered command that arrives before its predecessor, or after a later command of its
 * session. Neither rejection is cached. `window` is that of a numbered command's session.
 */
export function checkOrder(
  { store }: RegistryState,
  { session, sequence, after }: CommandHeader,
  window?: DedupWindow,
): RegistryError | undefined {
  if (after === undefined) return undefined;
  if (window !== undefined && sequence <= window.highest) {
    if (sequence <= window.floor || window.has(sequence)) return undefined;
    const message = `sequence ${sequence} arrived after sequence ${window.highest} was executed`;
    return registryError('sequence-too-old', message, OUT_OF_ORDER);
  }
  if (after.sequence === 0) return undefined;
  const isOwn = window !== undefined && after.session === session;
  const earlier = isOwn ? window : store.sessions.get(after.session)?.window;
  if (earlier?.has(after.sequence) === true) return undefined;
  const awaited = `sequence ${after.sequence} of session ${after.session}`;
  const message = `the write follows ${awaited}, which has no result: send that one first`;
  return registryError('overloaded', message, OUT_OF_ORDER);
}
