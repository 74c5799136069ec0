/**
 * After a recovery, holders of the lost cluster trust their sessions until the TTLs have passed.
 * The hold keeps their locks and jobs from others for that long. It consists of records that expire
 * by cluster time, so it needs no level, and outlasts changes of leader and further recoveries.
 * A known run of a job needs no record: the sweep delays its retry by its worker's TTL.
 */
import { bytesToByteString, HoldfastError } from '../base/index.ts';
import { NO_SESSION } from './schema/basics.ts';
import { JOBS } from './schema/job-types.ts';
import { HOLD_KEY, reservedKind, isReserved } from './schema/reserved-keys.ts';
import type { RegistryCommand } from './schema/types.ts';
import type { RegistryState } from './state.ts';

/** The bounds of the time in which nothing is granted. The lower one is the default session TTL. */
const [MIN_HOLD_MS, MAX_HOLD_MS] = [15_000, 60_000];
/** Matches the JSON of a worker's request if it asks for a job. */
const CLAIMS_JOBS = /"count":[1-9]/;

/** What a survivor has of its cluster. */
export interface HeldState {
  readonly revision: number;
  /** The cluster time at which the hold and the new cluster begin. */
  readonly time: number;
  /** The date of the last command; 0 if it is unknown. */
  readonly date: number;
  /** How long the new cluster grants nothing. */
  readonly holdMs: number;
}

/**
 * Adds the hold to a survivor's state or to a backup's, before a seed is made of it.
 * @param date the present date. The hold begins after the downtime, which would otherwise end it.
 * @param isFinal whether the state lacks no grant
 */
export function beginHold(state: RegistryState, date = 0, isFinal = false): HeldState {
  const { store } = state;
  const { revision } = store;
  const time = Math.max(store.time, state.dates.timeAt(date));
  // Waiters stay too: the writes that the survivor lacks may have granted them the lock.
  for (const { entry, session, terms } of Array.from(store.locks.queueEntries())) {
    const owner = store.sessions.get(session);
    // The seed keeps etcd's leases, with their locks.
    if (owner === undefined || owner.lease !== undefined) continue;
    const stored = store.values.store(entry.latest.value);
    const expiresAt = time + owner.ttlMs + terms.delayMs;
    store.put({ key: entry.key, stored, session: NO_SESSION, expiresAt, node: '' });
  }
  // Those writes may have granted any other lock or job. A survivor without data knows no TTL.
  const earlierMs = (store.find(HOLD_KEY)?.live?.expiresAt ?? 0) - store.time;
  let holdMs = revision === 0 ? MAX_HOLD_MS : Math.max(MIN_HOLD_MS, earlierMs);
  // If no command has followed an earlier hold, `earlierMs` includes the downtime before it.
  holdMs = Math.min(holdMs, MAX_HOLD_MS);
  for (const { ttlMs, lease } of store.sessions.values()) {
    if (lease === undefined && ttlMs <= MAX_HOLD_MS) holdMs = Math.max(holdMs, ttlMs);
  }
  // The seed would drop ephemeral keys without an event, so they expire in the new cluster.
  for (const { keys, ttlMs, lease } of store.sessions.values()) {
    for (const { key, latest } of lease === undefined ? [...keys] : []) {
      if (isReserved(key) && reservedKind(key) !== 'mapEntry') continue;
      const expiresAt = Math.min(latest.expiresAt ?? Infinity, time + Math.min(ttlMs, holdMs));
      const stored = store.values.store(latest.value);
      store.put({ key, stored, session: NO_SESSION, expiresAt, node: latest.node });
    }
  }
  if (isFinal) holdMs = 0;
  if (holdMs > 0)
    store.put({
      key: HOLD_KEY,
      stored: '',
      session: NO_SESSION,
      expiresAt: time + holdMs,
      node: '',
    });
  state.commit();
  return { revision, time, date: state.dates.spans.length === 0 ? 0 : state.leaderClock, holdMs };
}

export function isOnHold({ store }: RegistryState): boolean {
  return store.find(HOLD_KEY)?.live !== undefined;
}

/** Returns the error for a command during the hold, if it may grant a lock or a job. */
export function checkGrantsNothing(command: RegistryCommand): HoldfastError | undefined {
  const isOfJobs = command.type === 'machine' && command.machine === JOBS;
  const locks = command.type === 'lock' || (command.type === 'put' && command.lock);
  if (isOfJobs ? !CLAIMS_JOBS.test(bytesToByteString(command.body)) : !locks) return undefined;
  const mayWait = isOfJobs || (command.type === 'lock' && command.wait);
  const text =
    'the cluster was just recovered, and grants no lock or job until the sessions of the lost ' +
    'cluster have expired, for a minute at most: try again';
  const fields = { reason: 'recovering' } as const;
  return new HoldfastError(mayWait ? 'overloaded' : 'locked', text, { fields });
}
