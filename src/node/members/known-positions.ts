/**
 * Remembers the furthest position of each peer's store, and detects a store that was rolled back:
 * its data were replaced by a VM snapshot or a file backup. Such a store has forgotten entries that
 * it acknowledged and votes that it cast. With it, a majority could form that lacks acknowledged
 * writes. Here a leads in term 5:
 *
 *     a   1 2 3 4 5   committed 4 and 5 with c
 *     b   1 2 3       was down
 *     c   1 2 3       was 1 2 3 4 5 before an older copy replaced its data
 *
 * If c took part again and a failed, b would lead with the vote of c, and without 4 and 5.
 */
import { unreachable } from '../../base/index.ts';
import type { NodeId } from '../../raft/index.ts';
import type { PeerIdentity, PeerMessage, TransportHandlers } from '../../transport/index.ts';

/** What a store is known to have had on disk. */
interface Known {
  readonly storeId: string;
  /** The start id of the process that reported this position. */
  startId: string;
  term: number;
  /** The last entry that the store acknowledged in this term; 0 for none. */
  index: number;
}

/**
 * An intact store is never rejected:
 * - Its term never decreases. Only messages that are sent once the sender's term is durable count:
 *   votes, vote requests, acknowledgements, and the messages of a leader, whose vote for itself was
 *   durable before it was elected. Heartbeat responses and pre-votes are sent earlier.
 * - Within a term, a log never becomes shorter than what it acknowledged to the leader of that
 *   term, since only a conflict with this leader's log truncates it. A later leader may truncate
 *   more, and then the term on disk is a later one, too: both are written at once. A snapshot that
 *   replaces the log reaches further, or keeps the entries after it.
 * - Entries that a leader has sent are not counted for the leader itself: it sends them before its
 *   own disk has them.
 * - A hello may be read later than messages that were sent after it, on another connection. So a
 *   process is only compared with what earlier processes reported. They had ended before it opened
 *   the store.
 * - A wiped store has another id.
 *
 * Positions are kept only in memory. If all peers that saw the newer position have restarted, or
 * cannot be reached, the older store is not detected.
 */
export class KnownPositions {
  readonly #known = new Map<NodeId, Known>();

  /**
   * Records the term and log index that a message proves to be on its sender's disk. Call it when
   * the message arrives, before any later hello is checked.
   */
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
      // These messages prove nothing about the sender's disk: they may be sent before its term is
      // durable, or have no term.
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
      case 'busy':
        return;
      default:
        unreachable(message);
    }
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

  /** Returns the rejection for a peer whose store was rolled back; otherwise undefined. */
  check({ id, storeId, start }: PeerIdentity): ReturnType<TransportHandlers['refuseStore']> {
    const known = this.#known.get(id);
    if (known?.storeId !== storeId) return undefined;
    const { term, lastIndex } = start.position;
    const isOlder = term < known.term || (term === known.term && lastIndex < known.index);
    if (!isOlder || known.startId === start.startId) return undefined;
    const before = `term ${known.term}${known.index === 0 ? '' : `, log index ${known.index}`}`;
    const reason =
      `the data of '${id}' is an older copy: it ends at term ${term}, log index ${lastIndex}, ` +
      `but had reached ${before}. Empty its data directory, and start it with its peers or ` +
      '--join: it then resyncs from the leader';
    return { code: 'corrupt-data', reason };
  }
}
