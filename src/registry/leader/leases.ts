import { Heap, MalformedBytesError } from '../../base/index.ts';
import { encodeCommand, BARE_HEADER } from '../schema/codec/command.ts';
import { decodeLeaseQuery, encodeLeaseResponse, splitLeaseLogin } from '../schema/codec/lease.ts';
import { MAX_COMMAND_ITEMS } from '../schema/codec/item-limit.ts';
import { atLevel } from '../schema/codec/error-fields.ts';
import { encodeResult } from '../schema/codec/result.ts';
import { checkLogin } from '../login-checks.ts';
import type { RegistryState } from '../state.ts';
import { GUEST, NODE } from '../store/rights.ts';
import type { KeyEntry } from '../store/key-version.ts';
import { isReserved } from '../schema/reserved-keys.ts';
import { sessionIn } from '../schema/lease-id.ts';
import type { LeaseQuery, LeaseState } from '../schema/types.ts';
import type { SessionId } from '../schema/basics.ts';

/** A proposal that had no effect is retried after this much cluster time. */
export const PROPOSE_AGAIN_MS = 1000;
/**
 * While a key has a TTL and the log is idle, the leader writes the cluster time to the log with a
 * `tick` command. It does so after this share of the key's remaining time, clamped to
 * `TICK_AFTER_MS`. After a restart of the whole cluster, time resumes from the last such entry.
 */
const TICK_SHARE = 1 / 4;
const TICK_AFTER_MS = [1_000, 60_000] as const;
/** At most this many sessions are ended by one command. */
const MAX_EXPIRY_BATCH = 512;
/**
 * The leases of closed sessions are purged when the queue exceeds twice the number of open sessions
 * by more than this.
 */
const STALE_LEASES = 1024;

/**
 * The most keys that one lease query checks for read permission. Further keys count as readable.
 */
const MAX_KEYS_CHECKED = 10_000;

/** The lease state of a session that has ended. */
const NO_TIME: LeaseState = { ttlMs: 0, remainingMs: 0 };

/** The time in which the only node of a cluster did not run, so that nothing was renewed. */
export interface Downtime {
  readonly ms: number;
  /** The ms that each session had left before. One that is not listed had its full TTL. */
  readonly sessions: readonly (readonly [id: number, leftMs: number])[];
}

interface Lease {
  readonly session: SessionId;
  readonly ttlMs: number;
  /** The cluster time at which the session expires. Renewals extend it. */
  deadline: number;
  /** The lease's sort key in the expiry queue, in cluster time. Renewals do not update it. */
  queuedAt: number;
  /** The session's end has been proposed, so it can no longer be renewed. */
  expiring: boolean;
}

/**
 * Tracks when each session expires unless it is kept alive. Only the leader has these deadlines:
 * keep-alives are not written to the log, only the end of a session is. A new leader does not know
 * of earlier renewals, so it gives every session its full TTL.
 */
export class SessionLeases {
  /** Shortens the leases of the next election. */
  downtime: Downtime | undefined;
  /** Reads the ms that sessions have left by renewals that did not pass through this node. */
  offlineRenewals: (() => (session: SessionId) => number) | undefined;
  #former: readonly Lease[] = [];
  #deposedAt = 0;
  /** Returns the current state, which a snapshot restore replaces. */
  readonly #state: () => RegistryState;
  #leading = false;
  readonly #leases: Map<SessionId, Lease> = new Map();
  readonly #queue = new Heap<Lease>((a, b) => a.queuedAt < b.queuedAt);
  /** The latest cluster time, in ms, that the node has passed to a method of this class. */
  #now = 0;
  /** See `Leases.reached`. */
  reached = 0;
  /** Cluster time of the last proposed tick; -Infinity when there was none since the election. */
  #tickAt = -Infinity;
  /** The last freeze since the election. */
  #freeze: { readonly ms: number; readonly until: number } | undefined;

  constructor(state: () => RegistryState) {
    this.#state = state;
  }

  /** The latest known cluster time in whole ms; 0 on any node but the leader. */
  get now(): number {
    return Math.floor(this.#now);
  }

  /** Whole ms until a session ends unless it is renewed; undefined on any node but the leader. */
  remainingMs(session: SessionId): number | undefined {
    const lease = this.#leases.get(session);
    return lease === undefined ? undefined : Math.max(0, Math.floor(lease.deadline - this.#now));
  }

  elected(time: number): void {
    this.deposed();
    this.#leading = true;
    this.#now = time;
    const { ms = 0, sessions } = this.downtime ?? {};
    const left = new Map(sessions);
    this.downtime = undefined;
    this.#former = [];
    for (const { id, ttlMs } of this.#state().store.sessions.values()) {
      this.opened(id, ttlMs, time - ms - Math.max(0, ttlMs - (left.get(id) ?? ttlMs)));
    }
  }

  /** Whether this node leads, and has ended the sessions whose time is over. */
  get isCurrent(): boolean {
    const { sessions } = this.#state().store;
    const isOverdue = (one: Lease): boolean =>
      one.deadline <= this.#now && sessions.get(one.session) !== undefined;
    return this.#leading && ![...this.#leases.values()].some(isOverdue);
  }

  /** What the sessions had left when this node last led. */
  get lastLeft(): Downtime['sessions'] {
    const leases = this.#leading ? [...this.#leases.values()] : this.#former;
    const now = this.#leading ? this.#now : this.#deposedAt;
    return leases.map(({ session, deadline }) => [session, Math.ceil(deadline - now)]);
  }

  deposed(): void {
    if (this.#leading) [this.#former, this.#deposedAt] = [[...this.#leases.values()], this.#now];
    this.#leading = false;
    this.#leases.clear();
    this.#queue.clear();
    this.#tickAt = -Infinity;
    this.#freeze = undefined;
    this.#now = 0;
  }

  /** Extends all leases by the time in which this leader was frozen, and so could renew none. */
  froze(ms: number, until: number): void {
    if (!this.#leading) return;
    this.#freeze = { ms, until };
    this.#now += ms;
    for (const lease of this.#leases.values()) {
      lease.deadline += ms;
      lease.queuedAt += ms;
    }
  }

  /** Adds the lease of a session that was opened at cluster time `time`. */
  opened(session: SessionId, ttlMs: number, time: number): void {
    // A retried `openSession` returns the same session again, which already has its lease.
    if (!this.#leading || this.#leases.has(session)) return;
    if (this.#queue.size > 2 * this.#state().store.sessions.size + STALE_LEASES) this.#dropClosed();
    if (this.#freeze !== undefined && time < this.#freeze.until) time += this.#freeze.ms;
    const deadline = time + ttlMs;
    const lease: Lease = { session, ttlMs, deadline, queuedAt: deadline, expiring: false };
    this.#leases.set(session, lease);
    this.#queue.push(lease);
  }

  /** Removes the leases of sessions that were closed before their deadline. */
  #dropClosed(): void {
    const { sessions } = this.#state().store;
    const stale = [...this.#leases.keys()].filter((id) => sessions.get(id) === undefined);
    for (const id of stale) this.#leases.delete(id);
    this.#queue.clear();
    for (const lease of this.#leases.values()) this.#queue.push(lease);
  }

  /**
   * Serves an encoded lease query, which may renew sessions from `time` on. Malformed bytes get an
   * empty response. Other users' sessions appear to have ended, except that the remaining time of
   * leases can be read. A login that has ended gets an error, encoded like a command's.
   */
  query(request: Uint8Array, time: number): Uint8Array {
    const { rights, store, limits, level } = this.#state();
    const maxIds = Math.max(MAX_COMMAND_ITEMS, limits.maxSessions, store.sessions.size);
    const { login, query } = readQuery(request, maxIds);
    if (this.#leading) this.#now = time;
    const isChecked = !rights.isOpen && login !== NODE;
    const rejection = isChecked ? checkLogin(rights, login, undefined) : undefined;
    if (rejection !== undefined) return encodeResult(atLevel(rejection, level));
    const isOwn = (session: SessionId): boolean => rights.may(login, { type: 'session', session });
    if (query.type === 'keepAlive') {
      const ttlMs = query.sessions.map((one) => (isOwn(one) ? this.#renew(one, time) : 0));
      return encodeLeaseResponse({ type: 'keepAlive', ttlMs });
    }
    const { sessions } = store;
    const seesAll = rights.may(login, { type: 'power', power: 'sessions' });
    // A user who may read a key sees that key's lease id. So such a lease must not appear to have
    // ended, even if it belongs to another user.
    let checksLeft = MAX_KEYS_CHECKED;
    const mayRead = ({ key }: KeyEntry): boolean =>
      --checksLeft < 0 || (!isReserved(key) && rights.mayUseKey(login, 'read', key));
    const isKnown = (id: SessionId): boolean => {
      const open = query.areSessions ? undefined : sessions.get(id);
      return open !== undefined && (open.lease !== undefined || open.keys.some(mayRead));
    };
    const leases = query.leases.map((id): LeaseState => {
      const session = query.areSessions ? sessionIn(id) : sessions.withLease(id)?.id;
      if (session === undefined) return NO_TIME;
      if (!isOwn(session) && (query.renew || !(seesAll || isKnown(session)))) return NO_TIME;
      const ttlMs = query.renew ? this.#renew(session, time) : (this.#live(session)?.ttlMs ?? 0);
      return ttlMs === 0 ? NO_TIME : { ttlMs, remainingMs: this.remainingMs(session) ?? ttlMs };
    });
    return encodeLeaseResponse({ type: 'leases', leases });
  }

  /** Returns the session's TTL, or 0 if it has ended or its end has been proposed. */
  #renew(session: SessionId, time: number): number {
    const lease = this.#live(session);
    if (lease === undefined) return 0;
    lease.deadline = Math.max(lease.deadline, time + lease.ttlMs);
    return lease.ttlMs;
  }

  /** The lease of a session that can still be renewed. */
  #live(session: SessionId): Pick<Lease, 'ttlMs' | 'deadline'> | undefined {
    const [lease, open] = [this.#leases.get(session), this.#state().store.sessions.get(session)];
    // A renewal before `elected` needs no record: that will give each session its full TTL.
    const isEarly = !this.#leading && Boolean(this.#state().machines.versions.migrations?.size);
    if (isEarly) return open && { ttlMs: open.ttlMs, deadline: 0 };
    return open && lease?.expiring === false ? lease : undefined;
  }

  /** Returns a command that ends sessions whose leases ran out, or a tick when a key is due. */
  due(time: number): Uint8Array | undefined {
    if (!this.#leading) return undefined;
    this.#now = time;
    const sessions = this.#overdue(time);
    if (sessions.length > 0)
      return encodeCommand(BARE_HEADER, { type: 'expireSessions', sessions });
    const { store, nextDatedAt } = this.#state();
    if (time < Math.min(nextTickAt(store), nextDatedAt)) return undefined;
    if (time < this.#tickAt + PROPOSE_AGAIN_MS && store.time < this.#tickAt) return undefined;
    this.#tickAt = Math.floor(time);
    return encodeCommand(BARE_HEADER, { type: 'tick' });
  }

  /** The earliest cluster time at which a session may expire. */
  get nextDueAt(): number {
    return this.#queue.first?.queuedAt ?? Infinity;
  }

  /** The sessions to expire. One that still exists after `PROPOSE_AGAIN_MS` is proposed again. */
  #overdue(time: number): SessionId[] {
    const { sessions } = this.#state().store;
    const overdue: SessionId[] = [];
    let leftMs: ((session: SessionId) => number) | undefined;
    while (overdue.length < MAX_EXPIRY_BATCH) {
      const lease = this.#queue.first;
      if (lease === undefined || lease.queuedAt > time) break;
      this.#queue.pop();
      if (sessions.get(lease.session) === undefined) {
        this.#leases.delete(lease.session);
        continue;
      }
      if (lease.deadline <= time && (leftMs ??= this.offlineRenewals?.()))
        lease.deadline = time + leftMs(lease.session);
      lease.expiring ||= lease.deadline <= time;
      if (lease.expiring) overdue.push(lease.session);
      lease.queuedAt = lease.expiring ? time + PROPOSE_AGAIN_MS : lease.deadline;
      this.#queue.push(lease);
    }
    return overdue;
  }
}

/** When the next tick is due: when the next key expires, or earlier to record the cluster time. */
function nextTickAt({ expiry, time }: RegistryState['store']): number {
  const { nextAt } = expiry;
  if (nextAt === Infinity) return Infinity;
  const [minMs, maxMs] = TICK_AFTER_MS;
  const tickAfterMs = Math.min(Math.max(minMs, (nextAt - time) * TICK_SHARE), maxMs);
  return Math.min(nextAt, time + tickAfterMs);
}

function readQuery(
  request: Uint8Array,
  maxIds: number,
): { readonly login: number; readonly query: LeaseQuery } {
  try {
    const { login, query } = splitLeaseLogin(request);
    return { login, query: decodeLeaseQuery(query, maxIds) };
  } catch (error) {
    if (!(error instanceof MalformedBytesError)) throw error;
    return { login: GUEST, query: { type: 'keepAlive', sessions: [] } };
  }
}
