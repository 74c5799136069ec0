/** Sends messages to other nodes, and holds some heartbeats back for a moment. */
import type { HeartbeatRequest, NodeId } from '../../raft/index.ts';
import type { PeerMessage, Transport } from '../../transport/index.ts';
import type { Runtime } from '../runtime/runtime.ts';
import { MessageLog } from '../runtime/message-log.ts';
import { RoundTrips } from './round-trips.ts';

/** How long a heartbeat may be held. */
const HOLD_MS = 3;

/**
 * Sends in order, except for heartbeats that `mayWait`. The reads that they are for need the
 * answers of a majority, and others were asked at once. So many reads share one message to this
 * follower, and if the others are slow, its answer still comes soon.
 */
export class PeerSender {
  readonly roundTrips: RoundTrips;
  readonly #transport: Transport;
  readonly #runtime: Pick<Runtime, 'environment' | 'instruments'>;
  readonly #isConnected: (id: NodeId) => boolean;
  readonly #messages: MessageLog;
  /** The last of those that wait, by receiver. */
  readonly #held = new Map<NodeId, HeartbeatRequest>();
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
    this.#messages = new MessageLog(runtime.environment);
  }

  send(message: PeerMessage): void {
    if (message.type === 'heartbeatRequest') {
      if (message.mayWait === true) {
        this.#held.set(message.to, message);
        this.#cancelTimer ??= this.#runtime.environment.setTimer(HOLD_MS, () => this.#release());
        return;
      }
      // The later one says the same and more.
      this.#held.delete(message.to);
    }
    this.#transmit(message);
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
    if (this.#held.size === 0) return;
    for (const message of this.#held.values()) this.#transmit(message);
    this.#held.clear();
    this.#transport.flush();
  }

  /** Drops the heartbeats that are held back. */
  stop(): void {
    this.#cancelTimer?.();
    this.#held.clear();
  }
}
