/** Converts a node's settings to the units of the Raft core: ticks and bytes. */
import { MIB } from '../../base/index.ts';
import type { NodeId, TickSettings, RaftOptions } from '../../raft/index.ts';
import type { NodeOptions } from './contract.ts';
import { following } from './effective-settings.ts';
import type { NodeSettings } from './settings.ts';

/** Bytes of committed entries given to the state machine at once. */
const MAX_COMMITTED_BYTES = MIB;
/** A lease ends this fraction of an election timeout early, to allow for clock drift. */
const LEASE_MARGIN = 0.2;
/** The minimum fraction of the election timeout for which a node withholds its vote. */
const MIN_PROMISE = 0.9;

/** How long peers withhold their votes after hearing a leader: see `StartIdentity.promisedMs`. */
interface Promises {
  promisedMs(id: NodeId): number | undefined;
  readonly longestPromiseMs: number;
}

export function raftOptions(
  options: NodeOptions,
  storeId: string,
  isNew: boolean,
  promises: Promises,
): RaftOptions {
  const { id, environment, settings } = options;
  const { tickMs } = settings;
  return {
    id,
    storeId,
    random: () => environment.random(),
    isRestarted: !isNew,
    tickSettingsOf: (electionTimeoutMs) => tickSettings(following(settings, electionTimeoutMs)),
    announcedPromises: {
      ticksOf: (voter) => {
        const promisedMs = promises.promisedMs(voter);
        return promisedMs === undefined ? undefined : Math.floor(promisedMs / tickMs);
      },
      get longestTicks() {
        return Math.ceil(promises.longestPromiseMs / tickMs);
      },
    },
    ...tickSettings(settings),
    maxAppendBytes: settings.maxAppendBytes,
    maxInflightMessages: settings.maxInflightMessages,
    maxInflightBytes: settings.maxInflightBytes,
    maxUncommittedBytes: settings.maxUncommittedBytes,
    maxCommittedBytes: MAX_COMMITTED_BYTES,
    maxCachedBytes: settings.maxCachedBytes,
    checkInvariants: settings.checkInvariants,
  };
}

/**
 * Returns how long a node withholds its vote after it heard a leader, in ms. The first tick may
 * come at once, so it does not count.
 */
export function promiseOf(settings: NodeSettings): number {
  return (tickSettings(settings).electionTicks - 1) * settings.tickMs;
}

/**
 * Converts the timeouts to ticks. Nodes of one cluster may have ticks of different lengths.
 * Whatever the length, each node withholds its vote for at least nine tenths of the election
 * timeout, and leases are shorter than that.
 */
function tickSettings({ electionTimeoutMs, heartbeatMs, tickMs }: NodeSettings): TickSettings {
  const leastTicks = Math.ceil((MIN_PROMISE * electionTimeoutMs) / tickMs) + 1;
  const electionTicks = Math.max(leastTicks, Math.round(electionTimeoutMs / tickMs));
  const leaseMarginTicks = Math.max(2, Math.ceil(electionTicks * LEASE_MARGIN));
  // Heartbeats renew the lease, so one has to be acknowledged before it ends.
  const halfLeaseTicks = Math.ceil((electionTicks - 1 - leaseMarginTicks) / 2);
  const heartbeatTicks = Math.max(1, Math.min(Math.round(heartbeatMs / tickMs), halfLeaseTicks));
  return { electionTicks, heartbeatTicks, leaseMarginTicks };
}
