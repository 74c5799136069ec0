/**
 * Checks that a follower acknowledges only entries that are on its disk, and that equal those of
 * the leader of that term.
 */
import type { PeerMessage } from '../../src/transport/index.ts';
import type { LogView } from './log-view.ts';
import type { Violations } from './violations.ts';

/**
 * The cluster's state when an acknowledgement is sent: each term's leader, and each node's log as
 * it is on disk (`durable`) and including pending writes (`asked`).
 */
export interface AcknowledgementContext {
  readonly leaderOf: (term: number) => string | undefined;
  readonly durable: (node: string) => LogView;
  readonly asked: (node: string) => LogView;
}

export function checkAcknowledged(
  message: Extract<PeerMessage, { type: 'appendResponse' }>,
  { leaderOf, durable, asked }: AcknowledgementContext,
  violations: Violations,
): void {
  const { from, to, term, result } = message;
  if (result.type !== 'accepted') return;
  const { matchIndex } = result;
  const own = durable(from);
  const text = `${from} acknowledged entry ${matchIndex}`;
  if (matchIndex > own.last) {
    const why = `${own.last} is its last durable`;
    violations.report('acknowledged-durable', `${text}, but ${why}`, [from]);
    return;
  }
  if (leaderOf(term) !== to) {
    const why = `which does not lead its term ${term}`;
    violations.report('acknowledged-leader', `${text} to ${to}, ${why}`, [from, to]);
    return;
  }
  // If the sender or the leader has moved to another term, its log may have changed since, so skip
  // the comparison.
  if (own.term !== term || asked(to).term > term) return;
  const [mine, theirs] = [own.termAt(matchIndex), asked(to).termAt(matchIndex)];
  if (mine === undefined || theirs === undefined || mine === theirs) return;
  const why = `its own is of term ${mine}, that of the leader ${to} of term ${theirs}`;
  violations.report('acknowledged-match', `${text}, but ${why}`, [from, to]);
}
