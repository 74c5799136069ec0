/**
 * Reads keys with the consistency `local`. Such a read should be no older than anything that its
 * client has seen, although the serving node may lag, as after a failover.
 */
import { HoldfastError } from '../../base/index.ts';
import type { DirectReads } from '../../protocol/index.ts';
import { encodeQuery, type RegistryQuery } from '../../registry/schema/index.ts';
import type { RegistryCalls } from '../calls/registry-calls.ts';
import { resultOf, type QueryResult } from '../calls/results.ts';
import type { CallDeadline } from '../time/call-deadline.ts';
import { Alarm, Deadlines } from '../time/deadlines.ts';

/** While a request is pending, the node in this process is checked at this interval. */
const OWN_NODE_EVERY_MS = 50;
/** The errors that do not indicate an outage. */
const CLIENT_ERRORS: ReadonlySet<string> = new Set(['aborted', 'closed', 'stopped', 'overloaded']);

type KeyQuery = Extract<RegistryQuery, { type: 'get' | 'range' }>;

/** A revision that a client has seen, and that its node lacks. */
interface Lag {
  readonly revision: number;
  /** From this time on, reads no longer wait for a leader. */
  readonly untilMs: number;
  hasWarned: boolean;
}

const lags = new WeakMap<RegistryCalls, Lag>();
const ownNodeChecks = new WeakMap<RegistryCalls, Deadlines<Alarm>>();

export async function readLocally(
  calls: RegistryCalls,
  query: KeyQuery,
  deadline: CallDeadline,
): Promise<QueryResult> {
  const { seenRevision } = calls;
  const asked = query.type === 'range' ? query.revision : 0;
  let result: QueryResult;
  try {
    result = await firstResult(calls, query, deadline, Math.max(seenRevision, asked));
  } catch (error) {
    // A node that lags rejects the revision of an earlier page as still to come.
    const isRejected = error instanceof HoldfastError && error.code === 'invalid-argument';
    if (!isRejected || asked === 0 || asked > seenRevision) throw error;
    return await calls.query(query, 'linearizable', deadline);
  }
  if (asked > 0 || revisionOf(result) >= seenRevision) return result;
  return (await readThroughLeader(calls, query, deadline, seenRevision)) ?? result;
}

function revisionOf(result: QueryResult): number {
  if (result.type === 'get' || result.type === 'count') return result.revision;
  return resultOf(result, 'range').revision;
}

/** The request may go to a leader that falls silent, while the own node becomes able to serve. */
function firstResult(
  calls: RegistryCalls,
  query: KeyQuery,
  deadline: CallDeadline,
  minRevision: number,
): Promise<QueryResult> {
  const send = (): Promise<QueryResult> =>
    calls.queryFor(query, 'local', deadline, (result) => result, minRevision);
  const readFrom = async (own: DirectReads): Promise<QueryResult> => {
    // A node that declines a direct read, as when a tick is due, gets the request.
    const payload = own.query(encodeQuery(query), 'local');
    return payload === undefined ? await send() : calls.read(payload);
  };
  const atOnce = calls.direct('local', minRevision, deadline.signal);
  if (atOnce !== undefined) return readFrom(atOnce);
  const checks = checksOf(calls);
  return new Promise((resolve, reject) => {
    let check: Alarm;
    const checkLater = (): void => {
      check = new Alarm(calls.environment.now() + OWN_NODE_EVERY_MS, () => {
        const own = calls.direct('local', minRevision, deadline.signal);
        if (own === undefined) checkLater();
        else readFrom(own).then(resolve, reject);
      });
      checks.add(check);
    };
    const stopChecks = (): void => {
      checks.delete(check);
      if (checks.size === 0) checks.disarm();
    };
    checkLater();
    void send().then(resolve, reject).then(stopChecks);
  });
}

/** A timer for each read would halve the rate of 1,000 reads in flight. */
function checksOf(calls: RegistryCalls): Deadlines<Alarm> {
  let checks = ownNodeChecks.get(calls);
  if (checks === undefined) ownNodeChecks.set(calls, (checks = new Deadlines(calls.environment)));
  return checks;
}

/**
 * Resolves to undefined in an outage, in which `local` reads must go on. All reads share one
 * timeout for each revision, so a long outage delays only the first ones.
 */
async function readThroughLeader(
  calls: RegistryCalls,
  query: KeyQuery,
  deadline: CallDeadline,
  revision: number,
): Promise<QueryResult | undefined> {
  const { environment } = calls;
  const lag = lagAt(calls, revision);
  const leftMs = Math.min(deadline.deadlineMs, lag.untilMs) - environment.now();
  if (leftMs > 0) {
    const share = Math.min(1, leftMs / deadline.leftMs());
    try {
      const result = await calls.query(query, 'linearizable', deadline.part(share));
      lags.delete(calls);
      return result;
    } catch (error) {
      if (!(error instanceof HoldfastError) || CLIENT_ERRORS.has(error.code)) throw error;
    }
  }
  if (!lag.hasWarned) {
    const cause = `their node lacks revision ${revision}, and no leader has responded in time`;
    const text = `local reads may miss this client's latest writes: ${cause}`;
    environment.warn?.(`${text}. See \`holdfast status\``);
  }
  lag.hasWarned = true;
  return undefined;
}

function lagAt(calls: RegistryCalls, revision: number): Lag {
  const known = lags.get(calls);
  if (known !== undefined && known.revision >= revision) return known;
  const untilMs = calls.environment.now() + calls.settings.requestTimeoutMs;
  const lag = { revision, untilMs, hasWarned: false };
  lags.set(calls, lag);
  return lag;
}
