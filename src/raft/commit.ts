/** Advances the commit index, and resumes the reads and membership changes that wait for it. */
import { invariant } from '../base/index.ts';
import type { Core } from './core.ts';
import { logIndex } from './entry.ts';
import { advanceMembership, promoteLearners } from './membership-changes.ts';
import { quorumValue } from './quorum.ts';
import { releaseEarlyReads } from './reads.ts';
import type { LeaderRole } from './roles.ts';
import type { LogIndex } from './types.ts';

/** Adopts the leader's commit index. The log must be known to match the leader's up to there. */
export function followCommit(core: Core, index: LogIndex): void {
  if (index <= core.commitIndex || core.snapshotUse.holdsCommit) return;
  invariant(index <= core.log.lastIndex, 'commit beyond the log', {
    index,
    lastIndex: core.log.lastIndex,
  });
  core.commitIndex = index;
}

/**
 * Commits the entries that are durable on a quorum. The leader counts like any other voter (section
 * 5.3).
 */
export function advanceCommit(core: Core, role: LeaderRole): void {
  const { log } = core;
  const { voters, outgoing } = core.membership;
  const held = quorumValue(voters, outgoing, (id) =>
    id === core.id ? log.persistedIndex : (role.progress.get(id)?.match ?? 0),
  );
  const index = logIndex(held);
  if (index <= core.commitIndex) return;
  // An entry of an older term is committed only together with a later one of this term (Figure 8).
  if (log.termAt(index) !== core.term) return;
  releaseUncommitted(core, role, index);
  core.commitIndex = index;
  role.replicationDue = true;
  releaseEarlyReads(role);
  advanceMembership(core, role);
}

/**
 * Subtracts the newly committed entries from `uncommittedBytes`, which counts only entries of the
 * leader's own term.
 */
function releaseUncommitted(core: Core, role: LeaderRole, through: LogIndex): void {
  const from = Math.max(core.commitIndex, role.termStart) + 1;
  for (let i = from; i <= through; i++) {
    role.uncommittedBytes -= core.log.entryInMemory(logIndex(i))!.data.length;
  }
}

/** Commits entries and promotes learners, after a follower's match index has advanced. */
export function matchAdvanced(core: Core, role: LeaderRole): void {
  advanceCommit(core, role);
  promoteLearners(core, role);
}
