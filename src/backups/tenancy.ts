/**
 * Distinguishes the holder of a store on one machine from a process on a copy of that store. Both
 * have the owner's cluster and log. Only the copy sees the former holder go on after its own start.
 */
import { isHeldElsewhere, type Log, type Look } from './standing.ts';

/** The first text, a heartbeat that was still under way at the takeover, and a later one. */
const TEXTS_OF_LIVING_HOLDER = 3;

export type Tenancy =
  /** `texts` has each text of another holder's record that this process has seen. */
  | { readonly type: 'unproved'; readonly texts: readonly string[] }
  /** Both are final. An `owner` has sent heartbeats itself. */
  | { readonly type: 'owner' | 'copy' };

export const UNPROVED: Tenancy = { type: 'unproved', texts: [] };

export function tenancyAfter(tenancy: Tenancy, look: Look, log: Log): Tenancy {
  if (tenancy.type !== 'unproved' || !isHeldElsewhere(look, log)) return tenancy;
  const texts = [...new Set([...tenancy.texts, look.text])];
  return texts.length < TEXTS_OF_LIVING_HOLDER ? { type: 'unproved', texts } : { type: 'copy' };
}
