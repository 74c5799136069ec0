/** Sends messages to other nodes, and holds some back for a moment. */
import type { AppendRequest, HeartbeatRequest, NodeId } from '../../raft/index.ts';
import type { PeerMessage, Transport } from '../../transport/index.ts';
import type { Runtime } from '../runtime/runtime.ts';
import { MessageLogger } from '../runtime/message-logger.ts';
import { RoundTrips } from './round-trips.ts';

/** How long a message may be held. */
const HOLD_MS = 3;

/**
 * Sends in order, except for two kinds of messages that `mayWait`:
 * - A heartbeat for reads. These need the responses of a majority, and others were asked at once.
 *   So many reads share one message to this follower, and if the others are slow, its response
 *   still comes soon.
 * - The notice of a commit for which nothing on the follower waits. The next append usually carries
 *   it, which saves 15% of the nodes' processor time with one put in flight.
 */
export class PeerSender {
  readonly roundTrips: RoundTrips;
  readonly #transport: Transport;
  readonly #runtime: Pick<Runtime, 'environment' | 'instruments'>;
  readonly #isConnected: (id: NodeId) => boolean;
  readonly #messages: MessageLogger;
  /** The last message of each kind that waits, by receiver. */
  readonly #heartbeats = new Map<NodeId, HeartbeatRequest>();
  readonly #commits = new Map<NodeId, AppendRequest>();
  #cancelTimer: (() => void) | undefined;

  constructor(
    transport: Transport,
    runtime: Pick<Runtime, 'environment' | 'instruments'>,
    isConnected: (id: NodeId) => boolean,
  ) {
    this.#transport = transport;
    this.#runtime = runtime;
    this.#isConnected = isConnected;
    this.roundTrips = new RoundTrips(runtime);
    this.#messages = new MessageLogger(runtime.environment);
  }

  send(message: PeerMessage): void {
    if (message.type === 'heartbeatRequest') this.#replace(this.#heartbeats, message);
    else if (message.type === 'appendRequest') this.#replace(this.#commits, message);
    else {
      // The follower may need the commit for this message: a read index, say, or a handover.
      const commit = this.#commits.get(message.to);
      if (commit !== undefined) this.#transmit(commit);
      this.#commits.delete(message.to);
      this.#transmit(message);
    }
  }

  /** Sends or holds a message in place of the one that waits, since it says the same and more. */
  #replace<M extends HeartbeatRequest | AppendRequest>(held: Map<NodeId, M>, message: M): void {
    if (message.mayWait === true) {
      held.set(message.to, message);
      this.#cancelTimer ??= this.#runtime.environment.setTimer(HOLD_MS, () => this.#release());
    } else {
      held.delete(message.to);
      this.#transmit(message);
    }
  }

  #transmit(message: PeerMessage): void {
    const { sent, dropped } = this.#runtime.instruments;
    if (this.#isConnected(message.to)) sent.add(message.type);
    else dropped.add(message.to);
    if (message.type === 'heartbeatRequest') this.roundTrips.sent(message);
    this.#transport.send(message);
    this.#messages.sent(message);
  }

  #release(): void {
    this.#cancelTimer = undefined;
    if (this.#commits.size + this.#heartbeats.size === 0) return;
    for (const held of [this.#commits, this.#heartbeats]) {
      for (const message of held.values()) this.#transmit(message);
      held.clear();
    }
    this.#transport.flush();
  }

  /** Drops the messages that are held back. */
  stop(): void {
    this.#cancelTimer?.();
    this.#heartbeats.clear();
    this.#commits.clear();
  }
}
