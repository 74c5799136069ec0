/** The members in a node's status. A program needs this before the rest of a node has loaded. */
import type { NodeStatus } from '../../node/index.ts';
import type { MemberStatus } from '../../protocol/index.ts';

export function membersOf(status: NodeStatus): MemberStatus[] {
  const { membership } = status;
  if (membership === undefined) {
    return (status.replica?.replicas ?? []).map(({ id, address, role }) => {
      return { id, address, role: role === 'voter' ? 'voter' : 'learner' };
    });
  }
  const voting = new Set([...membership.voters, ...membership.outgoing]);
  return Object.entries(membership.members).map(([id, member]) => {
    const role = voting.has(id as NodeStatus['id']) ? 'voter' : 'learner';
    const known = status.level?.members.find((one) => one.id === id);
    const { release, newestLevel } = known ?? {};
    const shown = { id, address: member.address, role } as const;
    if (release === undefined || newestLevel === undefined) return shown;
    return { ...shown, release, newestLevel };
  });
}
