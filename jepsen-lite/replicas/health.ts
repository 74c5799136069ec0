/** Checks the state of a service from outside: its members, its copies and its majority. */
import { memberOf, type Membership, type NodeId } from '../../src/raft/index.ts';
import type { Fleet } from './fleet.ts';
import type { SimulatedReplica } from './fleet-view.ts';

/** The leader knows the ages of replicas only roughly. */
const MARGIN_MS = 2_000;

/** The running replicas whose store is the one that this membership lists for them. */
function presentIn(fleet: Fleet, membership: Membership): SimulatedReplica[] {
  return fleet.all().filter(({ id, view }) => {
    return view.storeId !== '' && memberOf(membership, id as NodeId)?.storeId === view.storeId;
  });
}

/** How the committed membership differs from the desired one; undefined if it does not. */
export function membershipFault(fleet: Fleet): string | undefined {
  const { membership } = fleet.safety.cluster;
  if (membership === undefined) return 'there is no cluster';
  if (membership.outgoing.length > 0) return 'the membership is joint';
  const all = fleet.all();
  const members = presentIn(fleet, membership);
  const voters = members.filter(({ id }) => membership.voters.includes(id as NodeId));
  const seats = fleet.scenario.voters;
  if (voters.length !== Math.min(seats, all.length)) return `${voters.length} voters run`;
  if (members.length < Math.min(seats + 1, all.length)) return 'the standby is missing';
  if (members.length - voters.length < membership.learners.length) return 'a standby is gone';
  const spare = all.find((one) => !members.includes(one) && one.node !== undefined);
  if (spare !== undefined) return `${spare.id} is no member, and runs a node`;
  const isSpread = zonesOf(voters) >= Math.min(voters.length, zonesOf(all));
  return isSpread ? undefined : 'a zone has no voter';
}

function zonesOf(replicas: readonly SimulatedReplica[]): number {
  return new Set(replicas.map(({ setup }) => setup.zone)).size;
}

/** How many running replicas have the log up to this index on their disks. */
export function copiesOf(fleet: Fleet, index: number): number {
  return fleet.all().filter(({ view }) => view.lastIndex >= index).length;
}

/**
 * Whether the stores of a majority of voters are gone, in the committed membership or in a later
 * one. Later ones count because a replica that has one in its log does not vote for replicas that
 * lack it.
 */
export function hasLostMajority(fleet: Fleet): boolean {
  const committed = fleet.safety.cluster.memberships.at(-1);
  const logged = fleet.all().flatMap(({ view }) => view.memberships.at(-1) ?? []);
  const later = logged.filter(({ index }) => index >= (committed?.index ?? 0));
  return [...(committed ? [committed] : []), ...later].some(({ membership }) => {
    const present = presentIn(fleet, membership);
    return [membership.voters, membership.outgoing].some((ids) => {
      const count = present.filter(({ id }) => ids.includes(id as NodeId)).length;
      return ids.length > 0 && 2 * count <= ids.length;
    });
  });
}

/** Why this membership gives a vote wrongly; undefined if it does not. */
export function voteFault(
  fleet: Fleet,
  before: Membership,
  { voters }: Membership,
): string | undefined {
  const { world, scenario } = fleet;
  const { voteDelayMs = 0 } = scenario.settings;
  const votes = ({ id }: SimulatedReplica): boolean => voters.includes(id as NodeId);
  const staying = fleet.all().filter(({ isLeaving }) => !isLeaving);
  for (const one of staying.filter(votes)) {
    const isProven = world.now - one.readyAtMs > voteDelayMs - MARGIN_MS;
    if (isProven || before.voters.includes(one.id as NodeId)) continue;
    const seniors = staying.filter(({ readyAtMs }) => readyAtMs < one.startedAtMs - MARGIN_MS);
    // A stopping voter may not have time to wait for the copy to a spare.
    const passed = seniors.find((senior) => !votes(senior) && scenario.fillMs === 0);
    if (passed !== undefined) return `${one.id} is new, and votes instead of ${passed.id}`;
  }
  return undefined;
}

/** Why this survivor should not have recovered the cluster; undefined if it was right to. */
export function recoveryFault(fleet: Fleet, survivor: SimulatedReplica): string | undefined {
  if (!hasLostMajority(fleet)) return `${survivor.id} recovers a cluster that has its majority`;
  const { commitIndex, membership } = fleet.safety.cluster;
  const committedBy = ({ view }: SimulatedReplica): number => Math.min(view.lastIndex, commitIndex);
  const others = fleet.all().filter((one) => one.clusterId === membership?.clusterId);
  const better = others.find((one) => !one.isLeaving && committedBy(one) > committedBy(survivor));
  return better && `${survivor.id} recovers, though ${better.id} has writes that it lacks`;
}
