/** Invariants that can be checked on a single node. */
import { sameMembership, type Message } from '../../src/raft/index.ts';
import { hold } from './finding.ts';
import type { Disk } from './node-state.ts';
import type { NodeView } from './node-view.ts';

/**
 * Checks that the vote or the log entries that a message reports are on the sender's disk when it
 * is sent.
 */
export function checkSent(message: Message, disk: Disk): void {
  const { type, from, to, term } = message;
  if (type === 'voteRequest') checkVote(from, from, term, disk);
  else if (type === 'voteResponse' && message.granted) checkVote(from, to, term, disk);
  else if (type === 'appendResponse' && message.result.type === 'accepted') {
    const { matchIndex } = message.result;
    const last = Math.max(disk.entries.at(-1)?.index ?? 0, disk.snapshot.index);
    hold(
      matchIndex <= last,
      'acknowledged-durable',
      () => `${from} acknowledged entry ${matchIndex}, but ${last} is its last durable`,
    );
  }
}

function checkVote(voter: string, candidate: string, term: number, disk: Disk): void {
  const isDurable = disk.term === term && disk.votedFor === candidate;
  // A vote of an earlier term may be sent after a later term has reached the disk.
  hold(isDurable || disk.term > term, 'vote-durable', () => {
    const on = `on disk stand term ${disk.term} and ${disk.votedFor ?? 'no vote'}`;
    return `${voter} spoke of its vote for ${candidate} in term ${term}, but ${on}`;
  });
}

/** Checks that the last entry that a node considers durable is on its disk. */
export function checkDurable({ id, durable, terms, disk }: NodeView): void {
  hold(
    durable === 0 || disk.terms[durable] === terms[durable],
    'durable-match',
    () => `${id} takes entry ${durable} of term ${terms[durable]} for durable, which it is not`,
  );
}

/** Checks that the active membership is the newest one on disk, unless a write is pending. */
export function checkMembership({ id, membership, storedMembership, writes }: NodeView): void {
  const isSame = writes > 0 || sameMembership(membership, storedMembership);
  hold(isSame, 'membership-log', () => `${id} has an active membership that is not in its log`);
}

/**
 * Checks that a step other than a crash truncates no committed entry, and no entry of the node's
 * current term.
 */
export function checkChange(before: NodeView, after: NodeView): void {
  const { id, term, terms } = after;
  // Find the first truncated entry. Skip entries in the snapshot, whose terms are no longer known.
  const cut = before.terms.findIndex((one, index) => {
    return one !== undefined && one !== terms[index] && index > after.disk.snapshot;
  });
  if (cut === -1) return;
  hold(
    before.terms[cut] !== term,
    'needless-cut',
    () => `${id} removed entry ${cut} of term ${term}, in that very term`,
  );
  hold(
    cut > before.commit,
    'committed-stays',
    () => `${id} removed entry ${cut} of term ${before.terms[cut]}, which was committed`,
  );
}

/**
 * Checks that a leader accepts no command during a leadership transfer, since the target would lack
 * it.
 */
export function checkCommand({ transferTo, terms, id }: NodeView, after: NodeView): void {
  hold(
    transferTo === undefined || after.terms.length === terms.length,
    'transfer',
    () => `${id} took a command while it handed over to ${transferTo}`,
  );
}
