/**
 * What a connector dials. It follows one attempt at a time, the candidate. An attempt that it has
 * given up may still open, and then becomes the main connection.
 *
 *     idle ──dial────> connecting ──adopted, failed───────────────────> idle
 *     idle ──search──> searching ───adopted, searchFailed, mainLost───> idle
 *
 * `close` leads from every phase to `closed`.
 */
import { unreachable } from '../../base/index.ts';

/** How often in a round a load balancer is dialed again because it has chosen a spare. */
const MAX_SPARES = 16;

/**
 * `connecting` dials an endpoint of a round, or the leader. `searching` looks for another node than
 * that of the main connection, and has not yet tried the addresses in `left`.
 */
type Phase<C> =
  | { readonly type: 'idle' | 'closed'; readonly candidate?: undefined }
  | { readonly type: 'connecting'; readonly candidate: C }
  | { readonly type: 'searching'; readonly candidate: C; readonly left: readonly string[] };

/** `C` is a connection, of which only the identity matters here. */
export interface Dial<C> {
  readonly phase: Phase<C>;
  readonly sparesMet: number;
  /** The searches that have found no alternative to the present main connection. */
  readonly searches: { readonly failures: number; readonly notBeforeMs: number };
}

export type DialEvent<C> =
  | { readonly type: 'dial'; readonly candidate: C }
  | { readonly type: 'search'; readonly candidate: C; readonly left: readonly string[] }
  | { readonly type: 'adopted'; readonly main: C }
  | { readonly type: 'searchFailed'; readonly notBeforeMs: number }
  | { readonly type: 'failed' | 'spareMet' | 'roundFailed' | 'mainLost' | 'close' };

const IDLE = { type: 'idle' } as const;
const NO_SEARCHES = { failures: 0, notBeforeMs: -Infinity };
export const FIRST_DIAL: Dial<never> = { phase: IDLE, sparesMet: 0, searches: NO_SEARCHES };

export function nextDial<C>(dial: Dial<C>, event: DialEvent<C>): Dial<C> {
  const { phase } = dial;
  if (phase.type === 'closed') return dial;
  switch (event.type) {
    case 'dial': {
      const { candidate } = event;
      // A search goes on if a redirect or a second attempt fails.
      if (phase.type === 'searching') return { ...dial, phase: { ...phase, candidate } };
      return { ...dial, phase: { type: 'connecting', candidate } };
    }
    case 'search':
      return { ...dial, phase: { ...event, type: 'searching' } };
    case 'adopted': {
      const { candidate } = phase;
      if (candidate === undefined || candidate === event.main) return FIRST_DIAL;
      return { ...FIRST_DIAL, phase: { type: 'connecting', candidate } };
    }
    case 'failed':
      return { ...dial, phase: IDLE };
    case 'spareMet':
      return { ...dial, sparesMet: dial.sparesMet + 1 };
    case 'roundFailed':
      return { ...dial, sparesMet: 0 };
    case 'searchFailed': {
      const searches = { failures: dial.searches.failures + 1, notBeforeMs: event.notBeforeMs };
      return { ...dial, phase: IDLE, searches };
    }
    case 'mainLost':
      // A search may be waiting for a frozen node, which must not hold the next round up.
      return { ...dial, phase: phase.type === 'searching' ? IDLE : phase, searches: NO_SEARCHES };
    case 'close':
      return { ...dial, phase: { type: 'closed' } };
    default:
      return unreachable(event);
  }
}

export interface DialFailure {
  readonly hasMain: boolean;
  /** A load balancer has chosen a spare, which names a leader that the client cannot reach. */
  readonly isDeadEnd: boolean;
}

export type DialStep =
  | { readonly type: 'redial' | 'continueRound' | 'keepMain' }
  | { readonly type: 'continueSearch'; readonly left: readonly string[] };

/** Decides what follows when the candidate has failed. */
export function stepAfterFailure<C>({ phase, sparesMet }: Dial<C>, failure: DialFailure): DialStep {
  if (failure.isDeadEnd && sparesMet < MAX_SPARES) return { type: 'redial' };
  if (!failure.hasMain) return { type: 'continueRound' };
  if (phase.type === 'searching') return { type: 'continueSearch', left: phase.left };
  return { type: 'keepMain' };
}
