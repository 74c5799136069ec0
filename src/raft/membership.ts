/** The members of a cluster, and the steps from one membership to the next (section 6). */
import { FIRST_LEVEL, invariant, supports } from '../base/index.ts';
import { NO_INDEX, NO_TERM } from './entry.ts';
import type { LoggedMembership, Member, Membership, MembershipTarget } from './types.ts';
import type { NodeId, SnapshotMeta } from './types.ts';

/** The membership of a node that has not joined a cluster yet. */
export const emptyMembership: Membership = {
  clusterId: '',
  voters: [],
  outgoing: [],
  learners: [],
  promotable: [],
  members: {},
};

export function levelOf({ level }: Pick<Membership, 'level'>): number {
  return level ?? FIRST_LEVEL;
}

/** The default version of a state machine. Every new cluster starts at this version. */
export const FIRST_MACHINE_VERSION = 1;

export function machineVersionOf({ machineVersion }: Pick<Membership, 'machineVersion'>): number {
  return machineVersion ?? FIRST_MACHINE_VERSION;
}

type Versions = Pick<Membership, 'level' | 'machineVersion'>;
type Settings = Pick<LoggedMembership, 'electionTimeoutMs' | 'seal'>;

/** Whether the target has a higher cluster level or state machine version. */
export function raisesVersions(current: Versions, target: Versions): boolean {
  return levelOf(target) > levelOf(current) || machineVersionOf(target) > machineVersionOf(current);
}

/** Returns `level` and `machineVersion`, omitting each if it has its initial value. */
export function namedVersions(versions: Versions): Versions {
  const [level, machineVersion] = [levelOf(versions), machineVersionOf(versions)];
  return {
    ...(supports(level, 'storedLevel') ? { level } : {}),
    ...(machineVersion === FIRST_MACHINE_VERSION ? {} : { machineVersion }),
  };
}

/** Returns `electionTimeoutMs` and `seal`, omitting each if it is unset. */
function namedSettings({ electionTimeoutMs, seal }: Settings): Settings {
  return {
    ...(electionTimeoutMs !== undefined && { electionTimeoutMs }),
    ...(seal !== undefined && { seal }),
  };
}

/** The first membership of a new cluster, in which every node votes. */
export function initialMembership(
  clusterId: string,
  members: Readonly<Record<NodeId, Member>>,
): Membership {
  const voters = sorted(Object.keys(members) as NodeId[]);
  return {
    clusterId,
    voters,
    outgoing: [],
    learners: [],
    promotable: [],
    members: pick(members, voters),
  };
}

/** Returns the snapshot at index 0 with which every initial member starts. */
export function bootstrapSnapshot(membership: Membership): SnapshotMeta {
  return { index: NO_INDEX, term: NO_TERM, time: 0, membership };
}

export function isJoint(membership: Membership): boolean {
  return membership.outgoing.length > 0;
}

/** Whether the node's vote counts, in either half of a joint configuration. */
export function isVoter(membership: Membership, id: NodeId): boolean {
  return membership.voters.includes(id) || membership.outgoing.includes(id);
}

export function isMember(membership: Membership, id: NodeId): boolean {
  return memberOf(membership, id) !== undefined;
}

export function memberOf(membership: Pick<Membership, 'members'>, id: NodeId): Member | undefined {
  return Object.hasOwn(membership.members, id) ? membership.members[id] : undefined;
}

const ABANDONED_PREFIX = 'given-up:';

/**
 * Returns the store id to record for a learner whose store was abandoned. It contains the old id,
 * so that a node that still runs on the old store is not mistaken for one with a new store.
 */
export function abandonedStoreId(storeId: string): string {
  return ABANDONED_PREFIX + storeId;
}

/**
 * Whether a member has a valid store id. It has none until its store is known, and none after its
 * store was abandoned until it has a new one.
 */
export function hasStore({ storeId }: Member): boolean {
  return storeId !== '' && !storeId.startsWith(ABANDONED_PREFIX);
}

function sorted(ids: readonly NodeId[]): NodeId[] {
  return [...new Set(ids)].toSorted((a, b) => (a < b ? -1 : 1));
}

function pick(
  members: Readonly<Record<NodeId, Member>>,
  ids: readonly NodeId[],
): Record<NodeId, Member> {
  const entries = ids.map((id) => {
    const { address, storeId, standsDown } = members[id]!;
    const member = { address, storeId };
    return [id, standsDown === true ? { ...member, standsDown } : member] as const;
  });
  // `fromEntries` defines properties, so that an id like `__proto__` is an ordinary name.
  return Object.fromEntries(entries);
}

/** Sorts and deduplicates the lists, and keeps in `members` exactly the nodes that they name. */
export function normalizedMembership(membership: Membership): Membership {
  const voters = sorted(membership.voters);
  const outgoing = sorted(membership.outgoing);
  const learners = sorted(membership.learners);
  const everyone = sorted([...voters, ...outgoing, ...learners]);
  return {
    clusterId: membership.clusterId,
    voters,
    outgoing,
    learners,
    promotable: sorted(membership.promotable),
    members: pick(membership.members, everyone),
    ...namedVersions(membership),
    ...namedSettings(membership),
  };
}

function sameIds(a: readonly NodeId[], b: readonly NodeId[]): boolean {
  return a.length === b.length && a.every((id, i) => id === b[i]);
}

/** Whether all fields are equal. Both memberships must be normalized. */
export function sameMembership(a: LoggedMembership, b: LoggedMembership): boolean {
  return (
    a.clusterId === b.clusterId &&
    levelOf(a) === levelOf(b) &&
    machineVersionOf(a) === machineVersionOf(b) &&
    a.electionTimeoutMs === b.electionTimeoutMs &&
    a.seal === b.seal &&
    sameIds(a.outgoing, b.outgoing) &&
    sameMembers(a, b)
  );
}

/** Whether both have the same members in the same roles. Their lists must be sorted. */
export function sameMembers(a: MembershipTarget, b: MembershipTarget): boolean {
  const ids = Object.keys(a.members) as NodeId[];
  return (
    sameIds(a.voters, b.voters) &&
    sameIds(a.learners, b.learners) &&
    sameIds(a.promotable, b.promotable) &&
    ids.length === Object.keys(b.members).length &&
    ids.every((id) => {
      const other = memberOf(b, id);
      return other !== undefined && sameMember(memberOf(a, id)!, other);
    })
  );
}

function sameMember(a: Member, b: Member): boolean {
  const alike = a.address === b.address && a.storeId === b.storeId;
  return alike && (a.standsDown === true) === (b.standsDown === true);
}

/**
 * Whether a target is consistent: each of its members is listed exactly once, as voter or as
 * learner, no other node is listed, and `promotable` lists only learners, each once.
 */
export function isWellFormed(target: MembershipTarget): boolean {
  const named = [...target.voters, ...target.learners];
  const distinct = new Set(named);
  return (
    distinct.size === named.length &&
    distinct.size === Object.keys(target.members).length &&
    named.every((id) => Object.hasOwn(target.members, id)) &&
    new Set(target.promotable).size === target.promotable.length &&
    target.promotable.every((id) => target.learners.includes(id))
  );
}

/**
 * Returns the first step towards a target: the joint membership, in which both sets of voters
 * decide. If the set of voters does not change, the target itself is the only step.
 */
export function firstStep(current: Membership, target: MembershipTarget): Membership {
  invariant(!isJoint(current), 'one membership change at a time', current);
  const versions = {
    level: Math.max(levelOf(current), levelOf(target)),
    machineVersion: Math.max(machineVersionOf(current), machineVersionOf(target)),
  };
  const { clusterId } = current;
  const changed = { ...target, ...versions, ...namedSettings(current), ...namedSettings(target) };
  const goal = normalizedMembership({ ...changed, clusterId, outgoing: [] });
  if (sameIds(goal.voters, current.voters)) return goal;
  const leaving = pick(current.members, current.voters);
  return normalizedMembership({
    ...goal,
    outgoing: current.voters,
    members: { ...leaving, ...goal.members },
  });
}

/**
 * Returns the second step, which leaves joint consensus. Outgoing voters that are neither voters
 * nor learners of the target are removed.
 */
export function finalStep(joint: Membership): Membership {
  return normalizedMembership({ ...joint, outgoing: [] });
}
