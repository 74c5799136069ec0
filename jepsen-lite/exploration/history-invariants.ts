/** The history that invariants need, and the invariants that span several nodes. */
import type { Message, NodeId } from '../../src/raft/index.ts';
import { isQuorum } from '../simulation/elections.ts';
import { hold } from './finding.ts';
import { numberOf } from './names.ts';
import type { ConfirmedRead } from './nodes.ts';
import { holdsDurably, type NodeView } from './node-view.ts';

interface Committed {
  readonly term: number;
  /** The term in which the entry was committed, which may be later than the entry's own term. */
  readonly by: number;
}

export interface Past {
  /** The leader of each term. */
  readonly leaders: readonly (NodeId | undefined)[];
  /** The committed entries, by log index. Index 0 holds a placeholder. */
  readonly committed: readonly Committed[];
  /** For each read, by its number, the highest committed index at the time it was requested. */
  readonly reads: readonly number[];
}

export const NO_PAST: Past = { leaders: [], committed: [{ term: 0, by: 0 }], reads: [] };

export function pastText({ leaders, committed, reads }: Past): string {
  const entries = committed.map(({ term, by }) => `${term}.${by}`);
  return `${leaders.join()}|${entries.join()}|${reads.join()}`;
}

/** Records that a read is requested now. */
export function withRead(past: Past, read: number): Past {
  const reads = [...past.reads];
  reads[read] = past.committed.length - 1;
  return { ...past, reads };
}

/** Checks the state after one node has changed; returns the history that includes it. */
export function checkedPast(past: Past, views: readonly NodeView[], changed: NodeView): Past {
  let next = past;
  if (changed.role === 'leader') next = withLeader(next, views, changed);
  next = withCommitted(next, views, changed);
  for (const other of views) if (other !== changed) checkLogs(changed, other);
  for (const view of views) checkLease(view, next);
  return next;
}

function withLeader(past: Past, views: readonly NodeView[], leader: NodeView): Past {
  const { id, term, membership, terms } = leader;
  const known = past.leaders[term];
  if (known === id) return past;
  hold(known === undefined, 'election-safety', () => `${known} and ${id} both lead term ${term}`);
  const hasVote = (voter: string): boolean => {
    const { disk } = views[numberOf(voter)]!;
    return disk.term > term || (disk.term === term && disk.votedFor === id);
  };
  hold(
    isQuorum(membership, hasVote),
    'election-quorum',
    () => `${id} leads term ${term} without durable votes of a majority`,
  );
  past.committed.forEach((entry, index) => {
    // Exempt entries committed in this term or later: a late vote may elect a leader of a term that
    // is already over.
    const isHeld = entry.by >= term || terms[index] === undefined || terms[index] === entry.term;
    hold(isHeld && (entry.by >= term || index < terms.length), 'leader-completeness', () => {
      const lacking = `entry ${index} of term ${entry.term}`;
      return `${id} leads term ${term} without ${lacking}, committed before`;
    });
  });
  const leaders = Array.from({ length: Math.max(past.leaders.length, term + 1) }, (_, one) =>
    one === term ? id : past.leaders[one],
  );
  return { ...past, leaders };
}

function withCommitted(past: Past, views: readonly NodeView[], node: NodeView): Past {
  const { id, commit, terms, term, role, membership } = node;
  const { committed } = past;
  for (let index = Math.min(commit, committed.length - 1); index > 0; index--) {
    const [own, known] = [terms[index], committed[index]!.term];
    hold(own === undefined || own === known, 'state-machine-safety', () => {
      return `${id} committed entry ${index} of term ${own}, others that of term ${known}`;
    });
  }
  if (commit < committed.length) return past;
  const last = terms[commit];
  hold(role !== 'leader' || last === term, 'commit-term', () => {
    return `${id}, leader of term ${term}, committed entry ${commit} of term ${last} by counting`;
  });
  hold(
    isQuorum(membership, (one) => holdsDurably(views[numberOf(one)]!, commit, last)),
    'commit-quorum',
    () => `${id} committed entry ${commit} of term ${last}, which is durable on no majority`,
  );
  const added = terms.slice(committed.length, commit + 1);
  return {
    ...past,
    committed: [...committed, ...added.map((one) => ({ term: one ?? 0, by: term }))],
  };
}

/**
 * Checks Log Matching: if two logs have the same term at an index, they agree at all earlier
 * indexes.
 */
function checkLogs(one: NodeView, other: NodeView): void {
  let agreed = 0;
  for (let index = Math.min(one.terms.length, other.terms.length) - 1; index > 0; index--) {
    const [mine, theirs] = [one.terms[index], other.terms[index]];
    if (mine === undefined || theirs === undefined) return;
    if (mine === theirs) agreed ||= index;
    else if (agreed > 0) {
      const at = agreed;
      hold(false, 'log-matching', () => {
        return `${one.id} and ${other.id} have the same entry ${at}, but another one at ${index}`;
      });
    }
  }
}

/** Checks a message's claims about other nodes, at the moment when it is sent. */
export function checkMessage(message: Message, views: readonly NodeView[], past: Past): void {
  if (message.type === 'timeoutNowRequest') checkHandover(message, views);
  if (message.type !== 'appendResponse' || message.result.type !== 'accepted') return;
  const { from, to, term } = message;
  const { matchIndex } = message.result;
  hold(past.leaders[term] === to, 'acknowledged-leader', () => {
    const why = `which does not lead its term ${term}`;
    return `${from} acknowledged entry ${matchIndex} to ${to}, ${why}`;
  });
  const [own, leader] = [views[numberOf(from)]!, views[numberOf(to)]!];
  if (own.disk.term !== term || leader.role !== 'leader' || leader.term !== term) return;
  for (let index = matchIndex; index > 0; index--) {
    const [mine, theirs] = [own.disk.terms[index], leader.terms[index]];
    if (mine === undefined || theirs === undefined) return;
    hold(mine === theirs, 'acknowledged-match', () => {
      return `${from} acknowledged entry ${matchIndex}, but entry ${index} is not that of ${to}`;
    });
  }
}

/**
 * Checks that the target of a leadership transfer has the leader's whole log on disk, since it
 * campaigns at once.
 */
function checkHandover({ from, to }: Message, views: readonly NodeView[]): void {
  const { terms, transferTo } = views[numberOf(from)]!;
  const last = terms.length - 1;
  const isHeld = holdsDurably(views[numberOf(to)]!, last, terms[last]);
  hold(transferTo !== to || isHeld, 'transfer', () => {
    return `${from} hands over to ${to}, which lacks entry ${last}`;
  });
}

/**
 * Checks that the node's lease read index covers every committed entry, since a lease read may be
 * served at any time.
 */
function checkLease({ id, leaseIndex }: NodeView, { committed }: Past): void {
  const last = committed.length - 1;
  hold(leaseIndex === undefined || leaseIndex >= last, 'read-fresh', () => {
    return `${id} may serve reads under its lease at entry ${leaseIndex}, and ${last} is committed`;
  });
}

export function checkRead({ read, index }: ConfirmedRead, { reads }: Past, node: string): void {
  const bound = reads[read] ?? 0;
  hold(index >= bound, 'read-fresh', () => {
    return `${node} serves a read at entry ${index}, though entry ${bound} was committed before it`;
  });
}
