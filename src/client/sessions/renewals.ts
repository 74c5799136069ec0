/** Renews the sessions of a client, many with one request. */
import { HoldfastError } from '../../base/index.ts';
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
import type { CallDeadline } from '../time/call-deadline.ts';

/** Sessions in one request, which stays far below the nodes' limit `maxQueryBytes`. */
const MAX_TOGETHER = 512;
/** A session joins the renewal of others when its own is due within this part of its TTL. */
const EARLY_SHARE = 1 / 12;

/** A session that is renewed in the background. */
export interface Renewable {
  readonly id: SessionId;
  readonly ttlMs: number;
  readonly deadlineMs: number;
  /** When its next renewal is due; `Infinity` while there is none to come. */
  readonly renewAtMs: number;
  /** Called when a request to renew it is sent. */
  renewing(request: RenewalRequest): void;
  /** Called with the answer, and when the request was sent that it answers. */
  renewed(isOpen: boolean, sentAtMs: number): void;
  notRenewed(): void;
}

/** Renews sessions together, since each request takes a place among the calls of its client. */
export class Renewals {
  readonly #calls: RegistryCalls;
  readonly #sessions: () => Iterable<Renewable>;
  #due = new Set<Renewable>();

  /** `sessions` returns all live sessions of the client. */
  constructor(calls: RegistryCalls, sessions: () => Iterable<Renewable>) {
    this.#calls = calls;
    this.#sessions = sessions;
  }

  /** Renews a session, together with others that are due now or soon. */
  renew(session: Renewable): void {
    if (this.#due.size === 0) queueMicrotask(() => this.#send());
    this.#due.add(session);
  }

  #send(): void {
    const due = this.#due;
    this.#due = new Set();
    const now = this.#calls.environment.now();
    // With one TTL all deadlines are close to each other, and one request can wait for all.
    const byTtl = new Map([...due].map(({ ttlMs }) => [ttlMs, new Set<Renewable>()]));
    for (const session of due) byTtl.get(session.ttlMs)?.add(session);
    for (const session of this.#sessions()) {
      const isSoon = session.renewAtMs <= now + session.ttlMs * EARLY_SHARE;
      if (isSoon) byTtl.get(session.ttlMs)?.add(session);
    }
    for (const sessions of byTtl.values()) {
      const all = [...sessions];
      for (let at = 0; at < all.length; at += MAX_TOGETHER) {
        void new RenewalRequest(all.slice(at, at + MAX_TOGETHER)).send(this.#calls);
      }
    }
  }
}

/** One request for some sessions. It is given up when all of them have ended. */
export class RenewalRequest {
  readonly #sessions: readonly Renewable[];
  readonly #controller = new AbortController();
  #live: number;

  constructor(sessions: readonly Renewable[]) {
    this.#sessions = sessions;
    this.#live = sessions.length;
  }

  /** Called when a session of the request has ended. */
  ended(): void {
    if (--this.#live === 0) this.#controller.abort();
  }

  async send(calls: RegistryCalls): Promise<void> {
    const sessions = this.#sessions;
    for (const session of sessions) session.renewing(this);
    const deadlineMs = sessions.reduce((last, one) => Math.max(last, one.deadlineMs), 0);
    const ids = sessions.map(({ id }) => id);
    try {
      const deadline = { deadlineMs, signal: this.#controller.signal };
      const { areOpen, sentAtMs } = await renewLeases(calls, ids, deadline);
      sessions.forEach((session, i) => session.renewed(areOpen[i] === true, sentAtMs));
    } catch {
      for (const session of sessions) session.notRenewed();
    }
  }
}

/** Asks the leader to renew sessions. Resolves to which are open, and when that was asked. */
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
    throw new HoldfastError('internal', `a renewal was answered for ${counts}`);
  }
  return { areOpen: ttlMs.map((ms) => ms > 0), sentAtMs };
}

/**
 * Asks the leader how long a session has left, without renewing it. Resolves to undefined when it
 * has ended, and to nothing known when the leader runs a release before 0.3.0.
 */
export async function timeLeft(
  calls: RegistryCalls,
  session: SessionId,
  deadline: CallDeadline,
): Promise<{ readonly remainingMs: number | undefined } | undefined> {
  const leases = [leaseWith(session)];
  const query = { type: 'leases', renew: false, areSessions: true, leases } as const;
  const { result } = await askLeader(calls, query, deadline);
  const lease = result.type === 'leases' ? result.leases[0] : undefined;
  if (lease === undefined) return { remainingMs: undefined };
  return lease.ttlMs === 0 ? undefined : { remainingMs: lease.remainingMs };
}

async function askLeader(
  { link, environment }: RegistryCalls,
  query: LeaseQuery,
  deadline: CallDeadline,
): Promise<{ readonly result: LeaseResponse; readonly sentAtMs: number }> {
  const { response, sentAtMs } = await link.call({
    request: { type: 'leaderQuery', query: encodeLeaseQuery(query) },
    repeatable: true,
    timeoutMs: Math.max(1, deadline.deadlineMs - environment.now()),
    signal: deadline.signal,
  });
  if (response.type !== 'ok') {
    throw new HoldfastError('internal', `a lease query was answered with ${response.type}`);
  }
  return { result: readResponse(decodeLeaseResponse, response.payload), sentAtMs };
}
