/**
 * Remembers how far the store of each peer has been, and notices a store that has gone back: the
 * snapshot of a machine or a file backup was put in place of its data. Such a store has forgotten
 * entries that it acknowledged and votes that it gave. With it, a majority could form that lacks
 * acknowledged writes. Here a leads in term 5:
 *
 *     a   1 2 3 4 5   committed 4 and 5 with c
 *     b   1 2 3       was away
 *     c   1 2 3       was 1 2 3 4 5 before an older copy replaced its data
 *
 * If c took part again and a failed, b would lead with the vote of c, and without 4 and 5.
 */
import { unreachable } from '../../base/index.ts';
import type { NodeId } from '../../raft/index.ts';
import type { PeerIdentity, PeerMessage, TransportHandlers } from '../../transport/index.ts';

/** What a store had on disk for certain. */
interface Known {
  readonly storeId: string;
  /** The process that has shown it. */
  startId: string;
  term: number;
  /** The last entry that the store acknowledged in this term; 0 for none. */
  index: number;
}

/**
 * A sound store is never refused:
 *
 * - Its term never falls. Only messages count that leave once the sender's term is durable: votes,
 *   requests for votes, acknowledgements, and the messages of a leader, whose vote for itself was
 *   durable before it was elected. Answers to heartbeats and pre-votes leave earlier.
 * - Within a term, a log never becomes shorter than what it acknowledged to the leader of that
 *   term, since only a conflict with this leader's log truncates it. A later leader may truncate
 *   more, and then the term on disk is a later one, too: both are written at once. A snapshot that
 *   replaces the log reaches further, or leaves the entries behind it in place.
 * - Entries that a leader has sent are not counted for the leader itself: they leave before its own
 *   disk has them.
 * - A hello may be read later than messages that were sent after it, on another connection. So a
 *   process is only compared with what earlier processes have shown. They had ended before it
 *   opened the store.
 * - A wiped store has another id.
 *
 * Only the memory of running processes is compared. If all peers that know better have restarted,
 * or cannot be reached, the older store is not noticed.
 */
export class KnownPositions {
  readonly #known = new Map<NodeId, Known>();

  /** Must be called when the message arrives, before any later hello is judged. */
  received(message: PeerMessage, { id, storeId, start }: PeerIdentity): void {
    let index = 0;
    switch (message.type) {
      case 'appendResponse':
        if (message.result.type === 'accepted') index = message.result.matchIndex;
        break;
      case 'snapshotChunkResponse':
        if (message.installed) index = message.snapshotIndex;
        break;
      case 'voteRequest':
      case 'voteResponse':
      case 'appendRequest':
      case 'heartbeatRequest':
      case 'snapshotChunkRequest':
      case 'timeoutNowRequest':
        break;
      // These may leave before the term of their sender is durable, or have no term.
      case 'heartbeatResponse':
      case 'preVoteRequest':
      case 'preVoteResponse':
      case 'readIndexRequest':
      case 'readIndexResponse':
      case 'forwardRequest':
      case 'forwardResponse':
      case 'stateHash':
      case 'stateDetail':
      case 'relief':
        return;
      default:
        unreachable(message);
    }
    // Release 0.1.0 does not tell its position.
    if (start === undefined) return;
    const { startId } = start;
    const { term } = message;
    const known = this.#known.get(id);
    if (known?.storeId !== storeId) {
      this.#known.set(id, { storeId, startId, term, index });
    } else if (term > known.term || (term === known.term && index > known.index)) {
      known.startId = startId;
      known.term = term;
      known.index = index;
    }
  }

  /** Why a peer's store must not take part; undefined when it may. */
  check({ id, storeId, start }: PeerIdentity): ReturnType<TransportHandlers['refuseStore']> {
    const known = this.#known.get(id);
    if (known?.storeId !== storeId || start === undefined) return undefined;
    const { term, lastIndex } = start.position;
    const isOlder = term < known.term || (term === known.term && lastIndex < known.index);
    if (!isOlder || known.startId === start.startId) return undefined;
    const before = `term ${known.term}${known.index === 0 ? '' : `, log index ${known.index}`}`;
    const reason =
      `the data of '${id}' are an older copy: they end at term ${term}, log index ${lastIndex}, ` +
      `but had reached ${before}. Empty its data directory, and start it again: ` +
      'the cluster fills it';
    return { code: 'corrupt-data', reason };
  }
}
