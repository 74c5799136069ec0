/** Counts the replicas that hold the cluster's data. */
import { lacksVoters, type ReplicaSummary } from '../base/index.ts';
import type { Placement } from '../transport/index.ts';
import type { Wait } from './readiness.ts';

/** Whether so many staying members hold the data that a removed replica may delete its copy. */
export function hasEnoughCopies({ members, wantedVoters }: Placement): boolean {
  return members.filter(({ state }) => state === 'up').length >= wantedVoters;
}

/** Describes a lack of copies among the replicas that the leader knows; '' if there is none. */
export function lackOfCopies(replicas: readonly ReplicaSummary[], wantedVoters: number): string {
  const lacking = replicas.filter(({ role, state }) => {
    return role === 'spare' || state === 'filling' || state === 'unreachable';
  });
  const copies = replicas.length - lacking.length;
  const wanted = Math.min(wantedVoters, replicas.length);
  return copies < wanted ? `only ${copies} of ${wanted} copies of the data are up to date` : '';
}

/** Returns the wait of a cluster that accepts no write, since too few replicas run. */
export function lackOfVoters(placement: Placement | undefined): Wait | undefined {
  const { members = [], wantedVoters: wanted = 0 } = placement ?? {};
  const voters = members.filter(({ role }) => role === 'voter');
  const isShort = lacksVoters(voters.length, wanted) && members.length < wanted;
  return isShort ? { type: 'needs-voters', wanted } : undefined;
}
