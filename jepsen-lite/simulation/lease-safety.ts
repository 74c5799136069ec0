/**
 * Checks that no session expires within its TTL after a confirmed renewal. It sees the renewals of
 * all clients at the nodes, also those in the background, which no history shows.
 */
import { MalformedBytesError } from '../../src/base/index.ts';
import type { CallResult } from '../../src/node/index.ts';
import {
  decodeLeaseQuery,
  decodeLeaseResponse,
  splitLeaseLogin,
} from '../../src/registry/schema/codec/lease.ts';
import { DECLARED_DRIFT } from '../faults/draw-faults.ts';
import { partsOf } from './retry-safety.ts';
import type { Sometimes } from './sometimes.ts';
import type { Violations } from './violations.ts';

/** Allows for small jumps of the leader's clock, and for the rounding of cluster time. */
const SKEW_MS = 5;

interface Renewal {
  readonly node: string;
  /** When the request reached that node. The leader has served it later. */
  readonly atMs: number;
  readonly ttlMs: number;
}

type Done = (result: CallResult) => void;

export class LeaseSafety {
  /** Set if all clocks stay within the declared drift. Otherwise nothing is checked. */
  trustsClocks = false;
  readonly #violations: Violations;
  readonly #sometimes: Sometimes;
  /** By session, the confirmed renewal that was requested last. */
  readonly #renewals = new Map<number, Renewal>();
  /** By session, when the first node applied its expiry. */
  readonly #expiries = new Map<number, number>();

  constructor(violations: Violations, sometimes: Sometimes) {
    this.#violations = violations;
    this.#sometimes = sometimes;
  }

  /** Wraps the callback of a query to the leader, so that it records confirmed renewals. */
  watching(node: string, request: Uint8Array, done: Done): Done {
    if (!this.trustsClocks) return done;
    const query = decoded(() => decodeLeaseQuery(splitLeaseLogin(request).query));
    if (query?.type !== 'keepAlive') return done;
    const atMs = this.#violations.nowMs;
    return (result) => {
      const response =
        result.type === 'ok' ? decoded(() => decodeLeaseResponse(result.payload)) : undefined;
      const ttls = response?.type === 'keepAlive' ? response.ttlMs : [];
      for (const [i, ttlMs] of ttls.entries()) {
        if (ttlMs > 0) this.#renewed(query.sessions[i]!, { node, atMs, ttlMs });
      }
      done(result);
    };
  }

  /** Call it once for each command of the registry, when the first node has applied it. */
  applied(bytes: Uint8Array): void {
    if (!this.trustsClocks) return;
    for (const { command } of decoded(() => partsOf(bytes)) ?? []) {
      if (command.type !== 'expireSessions') continue;
      for (const session of command.sessions) {
        if (this.#expiries.has(session)) continue;
        this.#expiries.set(session, this.#violations.nowMs);
        if (this.#renewals.has(session)) this.#sometimes.met('expiredAfterRenewal');
        this.#check(session);
      }
    }
  }

  #renewed(session: number, renewal: Renewal): void {
    if (renewal.atMs < (this.#renewals.get(session)?.atMs ?? 0)) return;
    this.#renewals.set(session, renewal);
    // The confirmation may arrive after the expiry.
    this.#check(session);
  }

  #check(session: number): void {
    const [renewal, expiredAtMs] = [this.#renewals.get(session), this.#expiries.get(session)];
    if (renewal === undefined || expiredAtMs === undefined) return;
    const { node, atMs, ttlMs } = renewal;
    const livedMs = expiredAtMs - atMs;
    if (livedMs >= ttlMs * (1 - DECLARED_DRIFT) - SKEW_MS) return;
    const text =
      `session ${session} expired ${Math.round(livedMs)} ms after a renewal ` +
      `that ${node} confirmed for ${ttlMs} ms`;
    this.#violations.report('session-ttl', text, [node]);
  }
}

/** Returns undefined for bytes of another format, such as the queries of a user's state machine. */
function decoded<T>(decode: () => T): T | undefined {
  try {
    return decode();
  } catch (error) {
    if (error instanceof MalformedBytesError) return undefined;
    throw error;
  }
}
