/** Renews a client's sessions in batches. */
import { bugError } from '../../base/index.ts';
import {
  decodeLeaseResponse,
  encodeLeaseQuery,
  leaseWith,
  type LeaseResponse,
  type LeaseQuery,
  type SessionId,
} from '../../registry/schema/index.ts';
import type { RegistryCalls } from '../calls/registry-calls.ts';
import { readResponse } from '../link/errors.ts';
import { fixedDeadline, type CallDeadline } from '../time/call-deadline.ts';

/** Maximum number of sessions per renewal request. It keeps requests far below `maxQueryBytes`. */
const MAX_BATCH = 512;
/**
 * A fraction of the TTL. A session whose renewal is due within that time is renewed early, so that
 * it can share a request with other sessions.
 */
const EARLY_SHARE = 1 / 12;

/** A session that is renewed in the background. */
export interface Renewable {
  readonly id: SessionId;
  readonly ttlMs: number;
  readonly deadlineMs: number;
  /**
   * When the next renewal is due, in ms of the monotonic clock; `Infinity` while none is scheduled.
   */
  readonly renewAtMs: number;
  /** Called when a renewal request that includes this session is sent. */
  renewing(request: RenewalRequest): void;
  /** Called with the result of a renewal, and the time at which its request was sent. */
  renewed(isOpen: boolean, sentAtMs: number): void;
  notRenewed(): void;
}

/** Batches session renewals, since each request counts towards the client's calls in flight. */
export class Renewals {
  readonly #calls: RegistryCalls;
  readonly #sessions: () => Iterable<Renewable>;
  #due = new Set<Renewable>();

  /** `sessions` returns all live sessions of the client. */
  constructor(calls: RegistryCalls, sessions: () => Iterable<Renewable>) {
    this.#calls = calls;
    this.#sessions = sessions;
  }

  /** Renews a session, batched with other sessions that are due now or soon. */
  renew(session: Renewable): void {
    if (this.#due.size === 0) queueMicrotask(() => this.#send());
    this.#due.add(session);
  }

  #send(): void {
    const due = this.#due;
    this.#due = new Set();
    const now = this.#calls.environment.now();
    // Group by TTL: the deadlines in a group are close together, so one timeout suits them all.
    const byTtl = new Map([...due].map(({ ttlMs }) => [ttlMs, new Set<Renewable>()]));
    for (const session of due) byTtl.get(session.ttlMs)?.add(session);
    for (const session of this.#sessions()) {
      const isSoon = session.renewAtMs <= now + session.ttlMs * EARLY_SHARE;
      if (isSoon) byTtl.get(session.ttlMs)?.add(session);
    }
    for (const sessions of byTtl.values()) {
      const all = [...sessions];
      for (let at = 0; at < all.length; at += MAX_BATCH) {
        void new RenewalRequest(all.slice(at, at + MAX_BATCH)).send(this.#calls);
      }
    }
  }
}

/** One renewal request for a batch of sessions. It is aborted when all of them have ended. */
export class RenewalRequest {
  readonly #sessions: readonly Renewable[];
  readonly #controller = new AbortController();
  #live: number;

  constructor(sessions: readonly Renewable[]) {
    this.#sessions = sessions;
    this.#live = sessions.length;
  }

  /**
   * Called when one of the sessions in this request has ended. Aborts the request after the last
   * one.
   */
  ended(): void {
    if (--this.#live === 0) this.#controller.abort();
  }

  async send(calls: RegistryCalls): Promise<void> {
    const sessions = this.#sessions;
    for (const session of sessions) session.renewing(this);
    const deadlineMs = sessions.reduce((last, one) => Math.max(last, one.deadlineMs), 0);
    const ids = sessions.map(({ id }) => id);
    const [{ link, environment }, { ttlMs }] = [calls, sessions[0]!];
    const leftMs = deadlineMs - environment.now();
    let offlineAtMs: number | undefined;
    const cancel =
      link.renewOffline &&
      environment.setTimer(leftMs / 2, () => {
        const nowMs = environment.now();
        if (link.renewOffline?.(ids, ttlMs) !== true) return;
        offlineAtMs = nowMs;
        this.#controller.abort();
      });
    try {
      const deadline = fixedDeadline(environment, leftMs, this.#controller.signal);
      const { areOpen, sentAtMs } = await renewLeases(calls, ids, deadline);
      sessions.forEach((session, i) => session.renewed(areOpen[i] === true, sentAtMs));
    } catch {
      for (const session of sessions) {
        if (offlineAtMs === undefined) session.notRenewed();
        else session.renewed(true, offlineAtMs);
      }
    }
    cancel?.();
  }
}

/**
 * Asks the leader to renew sessions. Resolves to whether each session is still open, and the time
 * at which the request was sent.
 */
export async function renewLeases(
  calls: RegistryCalls,
  sessions: readonly SessionId[],
  deadline: CallDeadline,
): Promise<{ readonly areOpen: readonly boolean[]; readonly sentAtMs: number }> {
  const asked = await askLeader(calls, { type: 'keepAlive', sessions }, deadline);
  const { result, sentAtMs } = asked;
  const ttlMs = result.type === 'keepAlive' ? result.ttlMs : [];
  if (ttlMs.length !== sessions.length) {
    const counts = `${ttlMs.length} of ${sessions.length} sessions`;
    throw bugError(`the response to a renewal covers ${counts}`);
  }
  return { areOpen: ttlMs.map((ms) => ms > 0), sentAtMs };
}

/**
 * Asks the leader for a session's remaining TTL, without renewing it. Resolves to undefined if the
 * session has ended.
 */
export async function timeLeft(
  calls: RegistryCalls,
  session: SessionId,
  deadline: CallDeadline,
): Promise<{ readonly remainingMs: number } | undefined> {
  const leases = [leaseWith(session)];
  const query = { type: 'leases', renew: false, areSessions: true, leases } as const;
  const { result } = await askLeader(calls, query, deadline);
  const lease = result.type === 'leases' ? result.leases[0] : undefined;
  if (lease === undefined) throw bugError('the response to a lease query has no lease');
  return lease.ttlMs === 0 ? undefined : { remainingMs: lease.remainingMs };
}

async function askLeader(
  { link }: RegistryCalls,
  query: LeaseQuery,
  deadline: CallDeadline,
): Promise<{ readonly result: LeaseResponse; readonly sentAtMs: number }> {
  const { response, sentAtMs } = await link.call({
    request: { type: 'leaderQuery', query: encodeLeaseQuery(query) },
    repeatable: true,
    deadline,
  });
  if (response.type !== 'ok') {
    throw bugError(`unexpected response to a lease query: ${response.type}`);
  }
  return { result: readResponse(decodeLeaseResponse, response.payload), sentAtMs };
}
