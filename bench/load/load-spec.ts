/** The requests to a client process, and its replies. */
import type { LoadResult } from './closed-loop.ts';

export type Operation =
  | 'put'
  | 'increment'
  /** An increment that gives a new key a TTL. */
  | 'increment-ttl'
  | 'expire'
  | 'get'
  | 'lease-get'
  | 'local-get'
  /** One put and nine linearizable gets. */
  | 'mixed'
  /** If a key exists: put two keys, read one. */
  | 'transaction'
  /** Lock and unlock, with a separate name for each worker. */
  | 'lock'
  /** The same by `withLock`, which opens and closes a session each time. */
  | 'with-lock'
  /** Lock and unlock the same name, with a separate session for each worker. */
  | 'contended-lock'
  | 'keep-alive';

export interface Login {
  readonly user: string;
  readonly password: string;
}

export interface LoadSpec {
  readonly operation: Operation;
  readonly endpoints: readonly string[];
  /** `any`: clients are spread over the endpoints and stay there, whichever node leads. */
  readonly route: 'leader' | 'any';
  /** The login of the leader's clients; anonymous by default. */
  readonly login?: Login | undefined;
  readonly inFlight: number;
  /** The number of open sessions for keep-alives; by default as many as calls in flight. */
  readonly sessions?: number;
  readonly valueBytes: number;
  /** The number of distinct keys; `KEYS` by default. */
  readonly keys?: number;
  readonly warmUpMs: number;
  readonly measureMs: number;
}

/** To the client process. */
export type LoadRequest =
  | { readonly type: 'load'; readonly spec: LoadSpec }
  | {
      readonly type: 'embed';
      readonly discover: readonly string[];
      readonly listen: string;
      readonly path: string;
    }
  | { readonly type: 'role' }
  /** Puts this many keys. */
  | { readonly type: 'fill'; readonly endpoints: readonly string[]; readonly keys: number };

/** From the client process. */
export type LoadReply =
  /**
   * Sent at the end of the warm-up, and again at the end of the measured time. CPU times are read
   * then.
   */
  | { readonly type: 'begun' }
  | { readonly type: 'over' }
  /** Sent when no call of the load is left. */
  | { readonly type: 'result'; readonly result: LoadResult; readonly figures: LoadFigures }
  | { readonly type: 'role'; readonly role: string | undefined }
  | { readonly type: 'done' }
  | { readonly type: 'failed'; readonly message: string };

/** Figures that only some operations have; latencies in ms. */
export interface LoadFigures {
  /** From a release to the next grant. */
  readonly handOverP50Ms?: number;
  readonly handOverP99Ms?: number;
}

export const KEY_PREFIX = 'bench/';
/** The default number of distinct keys. */
export const KEYS = 10_000;
/** Coprime to every number of keys here, so that consecutive calls do not use neighbouring keys. */
const STRIDE = 7919;

/** The key of a call, out of `keys` keys. */
export function keyOf(sequence: number, keys: number): string {
  return keyAt((sequence * STRIDE) % keys);
}

export function keyAt(number: number): string {
  return `${KEY_PREFIX}${String(number).padStart(8, '0')}`;
}

/** As is usual in fair comparisons, ten connections share the calls in flight. */
export function connectionsFor(inFlight: number): number {
  return Math.min(inFlight, 10);
}
