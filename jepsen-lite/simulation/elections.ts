/**
 * Checks that nodes vote only for candidates whose logs are at least as complete as their own
 * (paper, section 5.4.1), and that every leader has the votes of a majority, in each half of a
 * joint membership.
 */
import type { WriteBatch } from '../../src/log-store/index.ts';
import type { Membership } from '../../src/raft/index.ts';
import type { PeerMessage } from '../../src/transport/index.ts';
import type { LogView } from './log-view.ts';

/**
 * Whether the nodes that `has` accepts are a majority of the voters and, in a joint membership, of
 * the outgoing voters too.
 */
export function isQuorum({ voters, outgoing }: Membership, has: (id: string) => boolean): boolean {
  return [voters, outgoing].every(
    (set) => set.length === 0 || set.filter((id) => has(id)).length > set.length / 2,
  );
}

/** The votes that were granted, by term and candidate. */
export class GivenVotes {
  readonly #given = new Map<string, Set<string>>();
  /** The vote requests, by term and candidate. Each gives the end of the candidate's log. */
  readonly #asked = new Map<string, Extract<PeerMessage, { type: 'voteRequest' }>>();
  /** The memberships with which candidates have asked for votes, by term and candidate. */
  readonly #campaigns = new Map<string, Membership>();

  sent(message: Extract<PeerMessage, { type: 'voteResponse' }>): void {
    if (!message.granted) return;
    const key = `${message.term} ${message.to}`;
    const voters = this.#given.get(key) ?? new Set();
    this.#given.set(key, voters);
    voters.add(message.from);
  }

  /** @param active the candidate's membership, which cannot change while it campaigns */
  asked(message: Extract<PeerMessage, { type: 'voteRequest' }>, active?: Membership): void {
    const key = `${message.term} ${message.from}`;
    if (active !== undefined && !this.#asked.has(key)) this.#campaigns.set(key, active);
    this.#asked.set(key, message);
  }

  /**
   * Returns a violation message if the batch records a vote for a candidate with a less up-to-date
   * log. `view` is the voter's log before the batch.
   */
  wrongWith(
    node: string,
    view: LogView,
    { metadata, truncateFrom }: WriteBatch,
  ): string | undefined {
    const { votedFor, term } = metadata ?? {};
    if (votedFor === undefined || votedFor === node) return undefined;
    if (term === view.term && votedFor === view.votedFor) return undefined;
    const last = Math.min(view.last, (truncateFrom ?? Infinity) - 1);
    const lastTerm = view.termAt(last);
    const log = this.#asked.get(`${term} ${votedFor}`);
    if (log === undefined || lastTerm === undefined) return undefined;
    if (log.lastTerm > lastTerm || (log.lastTerm === lastTerm && log.lastIndex >= last)) {
      return undefined;
    }
    const shown = `whose log ends with entry ${log.lastIndex} of term ${log.lastTerm}`;
    return `${node} voted for ${votedFor}, ${shown}, its own with ${last} of term ${lastTerm}`;
  }

  /**
   * Whether the candidate had a majority, counting its own vote. A sole voter asks for none, so one
   * of `memberships` must do for it.
   */
  suffice(candidate: string, term: number, memberships: readonly Membership[]): boolean {
    const key = `${term} ${candidate}`;
    const given = this.#given.get(key);
    const own = this.#campaigns.get(key);
    const has = (id: string): boolean => id === candidate || given?.has(id) === true;
    return (own === undefined ? memberships : [own]).some((membership) =>
      isQuorum(membership, has),
    );
  }
}
