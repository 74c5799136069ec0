/** Sends messages to other nodes, and briefly delays some to coalesce them. */
import type { AppendRequest, HeartbeatRequest, NodeId } from '../../raft/index.ts';
import type { PeerMessage, Transport } from '../../transport/index.ts';
import type { Runtime } from '../runtime/runtime.ts';
import { MessageLogger } from '../runtime/message-logger.ts';
import { RoundTrips } from './round-trips.ts';

/** How long a message marked `mayWait` is held, so that a later message can replace it. */
const HOLD_MS = 3;

/**
 * Sends messages in order. Two kinds, marked `mayWait`, are held for up to `HOLD_MS`:
 * - A heartbeat that confirms reads, if enough other followers for a majority were sent one at
 *   once. Many reads then share one message to this follower, and if the other followers are slow,
 *   its response still comes soon.
 * - A new commit index that nothing on the follower waits for. The next append usually carries it,
 *   which saves 15% of the nodes' CPU time with one put in flight.
 */
export class PeerSender {
  readonly roundTrips: RoundTrips;
  readonly #transport: Transport;
  readonly #runtime: Pick<Runtime, 'environment' | 'instruments'>;
  readonly #isConnected: (id: NodeId) => boolean;
  readonly #messages: MessageLogger;
  /** The latest held message of each kind, by receiver. */
  readonly #heartbeats = new Map<NodeId, HeartbeatRequest>();
  readonly #commits = new Map<NodeId, AppendRequest>();
  /** When the oldest held message is due. */
  #dueAt = 0;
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
      // Send a held commit index first: the follower may need it for a read index or a transfer.
      const commit = this.#commits.get(message.to);
      if (commit !== undefined) this.#transmit(commit);
      this.#commits.delete(message.to);
      this.#transmit(message);
    }
  }

  /** Sends or holds a message, and drops the held one, which it supersedes. */
  #replace<M extends HeartbeatRequest | AppendRequest>(held: Map<NodeId, M>, message: M): void {
    if (message.mayWait === true) {
      if (!this.#isHolding()) this.#dueAt = this.#runtime.environment.now() + HOLD_MS;
      held.set(message.to, message);
      if (this.#cancelTimer === undefined) this.#setTimer(HOLD_MS);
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

  #isHolding(): boolean {
    return this.#commits.size + this.#heartbeats.size > 0;
  }

  #setTimer(delayMs: number): void {
    this.#cancelTimer = this.#runtime.environment.setTimer(delayMs, () => this.#release());
  }

  #release(): void {
    this.#cancelTimer = undefined;
    if (!this.#isHolding()) return;
    // The timer may have been set for an earlier message, which was superseded.
    const leftMs = Math.round(this.#dueAt - this.#runtime.environment.now());
    if (leftMs > 0) return this.#setTimer(leftMs);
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
