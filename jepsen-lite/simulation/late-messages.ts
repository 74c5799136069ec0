/**
 * Messages between nodes arrive again, or for the first time, long after they were sent: in later
 * terms, over new connections, and after restarts of either node.
 */
import type { PeerIdentity, PeerMessage } from '../../src/transport/index.ts';
import type { SentMessage } from './message-log.ts';
import type { RandomSource } from './random.ts';
import type { World } from './world.ts';

/** These types make up most of the traffic, so a smaller share of them is repeated. */
const FREQUENT: ReadonlySet<PeerMessage['type']> = new Set([
  'appendRequest',
  'appendResponse',
  'heartbeatRequest',
  'heartbeatResponse',
]);
const SHARES = { frequent: 0.04, rare: 0.4 };
/**
 * How many old messages are kept for later replay, per receiver and type. A new one replaces a
 * random one.
 */
const KEPT = 8;
/** The share of the messages kept for replay whose original is not delivered. */
const HELD_BACK = 0.1;
/** The delay of a copy, in election timeouts. */
const DELAY = { least: 0.01, most: 20 };
/** The delay of a repeated snapshot, which matters only until the receiver saves its next one. */
const SNAPSHOT_DELAY = { least: 0.02, most: 1 };

/** The two ends of a connection. */
interface Session {
  readonly sender: PeerIdentity;
  readonly target: { readonly id: string; identity(): PeerIdentity | undefined };
}

/** The fields of the network's `Packet` that are read or replaced here. */
interface Routed {
  readonly link: unknown;
  readonly session: Session;
  readonly sent: SentMessage;
}

interface Copy<Packet> {
  readonly packet: Packet;
  readonly route: string;
}

export class LateMessages<Packet extends Routed> {
  readonly #world: World;
  readonly #dice: RandomSource;
  readonly #electionTimeoutMs: number;
  readonly #deliver: (packet: Packet) => void;
  readonly #kept = new Map<string, Copy<Packet>[]>();
  readonly #routes = new WeakMap<Session, string>();
  /**
   * The last message on each route (sender and receiver, with their stores). A late copy uses that
   * message's connection.
   */
  readonly #latest = new Map<string, Packet>();
  /** By receiver and type, the first message to the receiver's latest process. */
  readonly #first = new Map<string, Copy<Packet>>();
  /** By receiving process, the chunks since the start of the last snapshot transfer. */
  readonly #chunks = new WeakMap<Session['target'], Copy<Packet>[]>();

  constructor(
    world: World,
    dice: RandomSource,
    electionTimeoutMs: number,
    deliver: (packet: Packet) => void,
  ) {
    this.#world = world;
    this.#dice = dice;
    this.#electionTimeoutMs = electionTimeoutMs;
    this.#deliver = deliver;
  }

  /** Called for every message. Returns whether it is held back, so that only copies may arrive. */
  holdsBack(packet: Packet): boolean {
    const dice = this.#dice;
    const { to, type } = packet.sent.message;
    const copy = { packet, route: this.#routeOf(packet.session) };
    this.#latest.set(copy.route, packet);
    this.#repeatFirst(`${to} ${type}`, copy);
    this.#repeatSnapshot(copy);
    const share = FREQUENT.has(type) ? SHARES.frequent : SHARES.rare;
    if (dice.chance(share)) this.#send(copy, this.#drawDelayMs(DELAY));
    const kept = this.#kept.get(`${to} ${type}`) ?? [];
    this.#kept.set(`${to} ${type}`, kept);
    // An old message overtakes a new one of its type, so it arrives when the receiver expects one.
    if (kept.length > 0 && dice.chance(share)) this.#send(dice.pick(kept), 0);
    if (!dice.chance(2 * share)) return false;
    kept[Math.min(kept.length, dice.below(KEPT))] = copy;
    return dice.chance(HELD_BACK);
  }

  /**
   * Precedes the first message to a restarted node with the first one that its previous process
   * received. A node that reuses request numbers after a restart would confuse the two.
   */
  #repeatFirst(key: string, copy: Copy<Packet>): void {
    const first = this.#first.get(key);
    if (first?.packet.session.target === copy.packet.session.target) return;
    this.#first.set(key, copy);
    if (first !== undefined) this.#send(first, 0);
  }

  /**
   * Delivers all chunks of a snapshot again, in order. Random copies of single chunks would never
   * complete a snapshot.
   */
  #repeatSnapshot(copy: Copy<Packet>): void {
    const { sent, session } = copy.packet;
    const { message } = sent;
    if (message.type !== 'snapshotChunkRequest') return;
    if (message.offset === 0) this.#chunks.set(session.target, []);
    const chunks = this.#chunks.get(session.target) ?? [];
    chunks.push(copy);
    if (!message.last) return;
    this.#chunks.delete(session.target);
    const delayMs = this.#drawDelayMs(SNAPSHOT_DELAY);
    for (const chunk of chunks) this.#send(chunk, delayMs);
  }

  #drawDelayMs({ least, most }: typeof DELAY): number {
    return this.#electionTimeoutMs * this.#dice.magnitude(least, most);
  }

  /**
   * Returns the route of a connection: its two nodes and their store ids. Handshakes verify the
   * stores, so a late copy must not reach a node with another store.
   */
  #routeOf(session: Session): string {
    const { sender, target } = session;
    const route =
      this.#routes.get(session) ??
      [sender.id, sender.storeId, target.id, target.identity()?.storeId].join(' ');
    this.#routes.set(session, route);
    return route;
  }

  #send({ packet, route }: Copy<Packet>, delayMs: number): void {
    this.#world.after(delayMs, () => {
      const { link, session } = this.#latest.get(route)!;
      this.#deliver({ ...packet, link, session });
    });
  }
}
