/** What the leader concludes from a member's responses and its last offer. */
import type { Offer } from '../../transport/index.ts';
import type { Candidate } from './plan.ts';

/** A spare or standby that has been silent for this long loses its role to other replicas. */
const QUIET_MS = 3_000;
/**
 * The silence after which a member counts as dead, and a successor may take its vote. It is short,
 * because a second failure would stop the cluster meanwhile.
 */
const DEAD_MS = 10_000;
/** A new member needs the time of this many responses to learn of its role, start and connect. */
const JOIN_RESPONSES = 4;

export interface SilenceLimits {
  readonly quietMs: number;
  readonly deadMs: number;
}

/** Liveness follows from the responses to Raft, since a member may send no offers. */
export interface MemberFacts {
  readonly role: 'voter' | 'standby';
  /** The state in its last offer; `up` if it has made none. */
  readonly offered: Offer['state'];
  /** The age of that offer; 0 if it has made none. */
  readonly offerAgeMs: number;
  readonly responds: boolean;
  /** The time since it last responded, or became known to this leader. */
  readonly silentMs: number;
  readonly isConnected: boolean;
  /** It has acknowledged no entry to this leader. */
  readonly isUnreached: boolean;
  readonly hasStoreFailed: boolean;
  /** Another replica now has its address. */
  readonly isAddressTaken: boolean;
}

export function silenceLimits(electionTimeoutMs: number, slackMs: number = 0): SilenceLimits {
  return {
    quietMs: Math.max(QUIET_MS, 2 * electionTimeoutMs) + JOIN_RESPONSES * slackMs,
    deadMs: Math.max(DEAD_MS, 4 * electionTimeoutMs) + JOIN_RESPONSES * slackMs,
  };
}

export function stateOf(facts: MemberFacts, limits: SilenceLimits): Candidate['state'] {
  const { role, offered, responds, silentMs } = facts;
  if (!responds && facts.isAddressTaken) return 'replaced';
  if (silentMs > limits.deadMs) return 'dead';
  const isSilent = silentMs > limits.quietMs;
  // A leaving replica that falls silent may have been killed, and more may follow. `late` makes
  // the plan replace it at once.
  if (offered !== 'up') return isSilent ? 'late' : offered;
  if (responds) return 'up';
  return role === 'voter' || isSilent || hasEnded(facts) ? 'quiet' : 'up';
}

/**
 * Whether the member's process seems to have ended. A long election timeout does not delay this: it
 * allows for a blocked process, but that keeps its connections.
 */
export function hasEnded(facts: MemberFacts): boolean {
  if (facts.isConnected || facts.isUnreached) return false;
  return facts.silentMs > QUIET_MS && facts.offerAgeMs > QUIET_MS;
}

/** Whether the member has shown that it cannot take the data. */
export function isUnfit(facts: MemberFacts, limits: SilenceLimits): boolean {
  if (facts.silentMs <= limits.quietMs) return false;
  return facts.hasStoreFailed || (facts.isUnreached && facts.role !== 'voter');
}
