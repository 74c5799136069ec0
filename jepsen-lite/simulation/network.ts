/** The network between nodes: frames in transit, and links that are cut, slow, or damage data. */
import type { PeerIdentity, PeerMessage, TransportHandlers } from '../../src/transport/index.ts';
import { isBulk } from '../../src/transport/message-priority.ts';
import { isSameStore } from '../../src/transport/duplicate-node.ts';
import type { NodeId } from '../../src/raft/index.ts';
import type { WeatherFault } from '../faults/fault.ts';
import type { CertificateCheck } from './certificates.ts';
import type { SimulatedDns } from './dialing/dns.ts';
import { decodeMessage, encodeMessage, withFlippedBit } from './frame-bytes.ts';
import { LateMessages } from './late-messages.ts';
import type { SentMessage } from './message-log.ts';
import type { SimulatedProcess } from './process-clock.ts';
import type { RandomSource } from './random.ts';
import type { World } from './world.ts';

export type NetworkNoise = Pick<WeatherFault, 'loss' | 'duplicate' | 'delayMs' | 'corrupt'>;

/** The second copy of a repeated message arrives within about this many latencies. */
const REPEAT_LATENCIES = 4;

/** The interval at which a receiver notices that more of a long message has arrived. */
const PART_MS = 20;

const NO_NOISE: NetworkNoise = { loss: 0, duplicate: 0, delayMs: 0, corrupt: 0 };

/** Why a message does not arrive. */
export type Loss = 'cut' | 'lost' | 'gone';

/** One process of a node, as the network and its peers reach it. */
export interface NetworkNode {
  readonly network: SimulatedNetwork;
  readonly id: NodeId;
  readonly incarnation: SimulatedProcess;
  readonly closed: boolean;
  /** The node's transport handlers; undefined before its start and after its end. */
  readonly handlers: TransportHandlers | undefined;
  readonly observer: NetworkObserver;
  /** Verifies the certificates of peers; undefined if the cluster uses none. */
  readonly check: CertificateCheck | undefined;
  /** Every process that this one has connected to. Each must notice when this one ends. */
  readonly reached: Set<NetworkNode>;
  /** The identity that it sends to `listener`; undefined before the start and after the end. */
  identity(listener?: NodeId): PeerIdentity | undefined;
  linkTo(target: NetworkNode): Link | undefined;
  /** Called when the node with this id has closed its connection to this one. */
  dialerGone(id: NodeId): void;
  /** Called when the identity of another process has changed. */
  targetChanged(target: NetworkNode): void;
  /** Called when another process has ended. `wasConnected`: it had dialed this one. */
  targetGone(target: NetworkNode, wasConnected: boolean): void;
}

/** A node's connection to one peer. */
export interface Link {
  readonly address: string;
  readonly owner: NetworkNode;
  readonly observer: NetworkObserver;
  readonly random: () => number;
  readonly session: LinkSession | undefined;
  /** The arrival time of the last message sent. Later messages do not overtake it. */
  lastArrivalMs: number;
  /**
   * On a link of low bandwidth: when the connection for bulk data, and the one for other messages,
   * finish delivering their last message.
   */
  readonly freeAtMs: { bulk: number; quick: number };
  /** The connection broke, and the messages in transit are lost. */
  lost(): void;
}

/** One connection, from a completed handshake until it breaks. */
export interface LinkSession {
  readonly target: NetworkNode;
  readonly targetHandlers: TransportHandlers;
  /** The identity that the sender sent in the handshake. */
  readonly sender: PeerIdentity;
}

/** A frame in transit. */
export interface Packet {
  readonly link: Link;
  readonly session: LinkSession;
  readonly sent: SentMessage;
  readonly bytes: Uint8Array;
  readonly isDamaged: boolean;
}

/** Receives the events of the network. */
export interface NetworkObserver {
  sent(message: PeerMessage): SentMessage;
  delivered(message: PeerMessage, bytes: Uint8Array): void;
  lost(from: NodeId, to: NodeId, why: Loss): void;
  /** A frame is sent a second time. */
  repeated(): void;
  /** A frame was damaged, and the receiver rejected it. */
  rejected(from: NodeId, to: NodeId): void;
  /** A frame was damaged, and the receiver accepted it. */
  acceptedDamage(from: NodeId, to: NodeId): void;
}

/** How a node leaves the network. */
export interface Departure {
  readonly silently: boolean;
  /** The nodes that it had connected to. */
  readonly reached: ReadonlySet<NetworkNode | undefined>;
}

export interface NetworkOptions {
  /** Random numbers for one link, independent of all other links. */
  readonly randomOf: (link: string) => () => number;
  readonly minLatencyMs: number;
  readonly maxLatencyMs: number;
  /** The retry delay for a peer that is down, or that rejected the connection. */
  readonly retryMs: number;
  /**
   * A connection whose other end disappeared silently is closed after this time, even if nothing is
   * sent on it: every transport checks whether idle peers are alive.
   */
  readonly noticeMs: number;
  readonly observer: NetworkObserver;
}

export class SimulatedNetwork {
  readonly world: World;
  readonly options: NetworkOptions;
  readonly #nodes = new Map<string, NetworkNode>();
  /** By link, the number of faults that cut it now. */
  readonly #cuts = new Map<string, number>();
  readonly #slow = new Map<string, number>();
  /** By link, its bandwidth in bytes per ms, where that is low. */
  readonly #narrow = new Map<string, number>();
  /**
   * If defined, the links of one sender share its bandwidth for bulk messages evenly. By sender and
   * target, when the link is free.
   */
  uplinks: Map<string, Map<string, number>> | undefined = undefined;
  /** Undefined if nodes and clients dial without lookups. */
  dns: SimulatedDns | undefined = undefined;
  #noise = NO_NOISE;
  /**
   * By link, how many messages and handshakes a cut has stopped, and how many messages were slowed
   * down.
   */
  readonly #hits = { cut: new Map<string, number>(), slow: new Map<string, number>() };
  /** The number of messages that the `weather` fault has lost, delayed, damaged or repeated. */
  noiseHits = 0;
  #late: LateMessages<Packet> | undefined = undefined;

  /** For each entry, one connection breaks right after a forwarded write has arrived over it. */
  readonly breaksAfterForward: Set<object> = new Set();

  constructor(world: World, options: NetworkOptions) {
    this.world = world;
    this.options = options;
  }

  /** Drops messages from `from` to `to` until `heal` was called as many times. */
  cut(from: string, to: string): void {
    const link = linkName(from, to);
    this.#cuts.set(link, (this.#cuts.get(link) ?? 0) + 1);
  }

  heal(from: string, to: string): void {
    const link = linkName(from, to);
    const left = (this.#cuts.get(link) ?? 0) - 1;
    if (left > 0) this.#cuts.set(link, left);
    else this.#cuts.delete(link);
  }

  isCut(from: string, to: string): boolean {
    return this.#cuts.size > 0 && this.#cuts.has(linkName(from, to));
  }

  /**
   * Like `isCut`, but also counts the stopped message or handshake as evidence that the cut took
   * effect.
   */
  stops(from: string, to: string): boolean {
    const isCut = this.isCut(from, to);
    if (isCut) this.#hit('cut', from, to);
    return isCut;
  }

  hits(fault: 'cut' | 'slow', from: string, to: string): number {
    return this.#hits[fault].get(linkName(from, to)) ?? 0;
  }

  #hit(fault: 'cut' | 'slow', from: string, to: string): void {
    this.#hits[fault].set(linkName(from, to), this.hits(fault, from, to) + 1);
  }

  get hasCuts(): boolean {
    return this.#cuts.size > 0;
  }

  slow(from: string, to: string, delayMs: number): void {
    if (delayMs > 0) this.#slow.set(linkName(from, to), delayMs);
    else this.#slow.delete(linkName(from, to));
  }

  /** Limits the link's bandwidth; `Infinity` removes the limit. */
  narrow(from: string, to: string, bytesPerMs: number): void {
    if (bytesPerMs < Infinity) this.#narrow.set(linkName(from, to), bytesPerMs);
    else this.#narrow.delete(linkName(from, to));
  }

  set noise(noise: NetworkNoise | undefined) {
    this.#noise = noise ?? NO_NOISE;
  }

  /** From now on, copies of messages arrive late; see `LateMessages`. */
  repeatLate(dice: RandomSource, electionTimeoutMs: number, onCopy: () => void): void {
    this.#late = new LateMessages(this.world, dice, electionTimeoutMs, (packet) => {
      if (this.#late === undefined) return;
      onCopy();
      this.#arrive(packet);
    });
  }

  /** Ends all network faults. */
  healAll(): void {
    this.#late = undefined;
    this.#cuts.clear();
    this.#slow.clear();
    this.#narrow.clear();
    if (this.dns !== undefined) this.dns.fault = undefined;
    this.#noise = NO_NOISE;
  }

  at(address: string): NetworkNode | undefined {
    return this.#nodes.get(address);
  }

  join(address: string, node: NetworkNode): void {
    this.#nodes.set(address, node);
  }

  /**
   * Removes a process from the network. With `silently`, its peers notice only after `noticeMs`.
   */
  leave(address: string, node: NetworkNode, { silently, reached }: Departure): void {
    if (this.#nodes.get(address) === node) this.#nodes.delete(address);
    const gone = (): void => {
      for (const other of this.#nodes.values()) other.targetGone(node, reached.has(other));
    };
    if (silently) this.world.after(this.options.noticeMs, gone);
    else gone();
  }

  /** Whether a node with this id has a connection to `target`. */
  isConnected(id: NodeId, target: NetworkNode): boolean {
    return [...this.#nodes.values()].some((one) => one.id === id && one.linkTo(target));
  }

  /**
   * Returns the link to `target` from another responsive process that uses the same store as
   * `newcomer`.
   */
  rivalOf(newcomer: PeerIdentity, target: NetworkNode): Link | undefined {
    for (const node of this.#nodes.values()) {
      const link = node.linkTo(target);
      const sender = link?.session?.sender;
      // A process that is paused only briefly responds in time.
      const isStalled = node.incarnation.stalledUntil > this.world.now + this.options.retryMs;
      if (sender !== undefined && !isStalled && isSameStore(sender, newcomer)) return link;
    }
    return undefined;
  }

  identityChanged(node: NetworkNode): void {
    for (const other of this.#nodes.values()) other.targetChanged(node);
  }

  latencyMs(random: () => number): number {
    const { minLatencyMs, maxLatencyMs } = this.options;
    return minLatencyMs + (maxLatencyMs - minLatencyMs) * random();
  }

  carry(link: Link, session: LinkSession, message: PeerMessage): void {
    const { observer, random } = link;
    const { from, to } = message;
    const bytes = encodeMessage(message);
    const sent = observer.sent(message);
    if (this.#late?.holdsBack({ link, session, sent, bytes, isDamaged: false }) === true) return;
    if (this.stops(from, to)) {
      observer.lost(from, to, 'cut');
      return;
    }
    const { loss, duplicate, delayMs, corrupt } = this.#noise;
    if (loss > 0 && random() < loss) {
      this.noiseHits += 1;
      observer.lost(from, to, 'lost');
      return;
    }
    const isDamaged = corrupt > 0 && random() < corrupt;
    if (isDamaged || delayMs > 0) this.noiseHits += 1;
    const carried = isDamaged ? withFlippedBit(bytes, random()) : bytes;
    const packet = { link, session, sent, bytes: carried, isDamaged };
    const arrive = (): void => this.#arrive(packet);
    const arrivalMs = this.#arrivalAt(link, from, to, delayMs);
    this.world.at(this.#narrow.size === 0 ? arrivalMs : this.#passed(packet, arrivalMs), arrive);
    if (duplicate > 0 && random() < duplicate) {
      this.noiseHits += 1;
      observer.repeated();
      this.world.after(this.#repeatMs(link, delayMs), arrive);
    }
  }

  /** Returns the delay of a duplicate, long enough for other messages to arrive in between. */
  #repeatMs(link: Link, delayMs: number): number {
    const { maxLatencyMs } = this.options;
    return 2 * Math.max(delayMs, REPEAT_LATENCIES * maxLatencyMs) * link.random();
  }

  /**
   * Returns a message's arrival time. Messages keep their order, unless the `weather` fault
   * reorders them.
   */
  #arrivalAt(link: Link, from: string, to: string, delayMs: number): number {
    const { now } = this.world;
    const slowMs = this.#slow.size === 0 ? 0 : (this.#slow.get(linkName(from, to)) ?? 0);
    if (slowMs > 0) this.#hit('slow', from, to);
    const at = now + this.latencyMs(link.random) + slowMs;
    if (delayMs > 0) return at + delayMs * link.random();
    link.lastArrivalMs = Math.max(link.lastArrivalMs, at);
    return link.lastArrivalMs;
  }

  /**
   * Returns when a message's last byte arrives, if its first byte does at `firstMs`. On a link of
   * low bandwidth, the messages of one connection queue up, and the receiver is notified as parts
   * arrive.
   */
  #passed(packet: Packet, firstMs: number): number {
    const { link, session, sent, bytes } = packet;
    const { target, sender } = session;
    const bytesPerMs = this.#narrow.get(linkName(sender.id, target.id));
    if (bytesPerMs === undefined) return firstMs;
    this.#hit('slow', sender.id, target.id);
    const lane = isBulk(sent.message) ? 'bulk' : 'quick';
    const fromMs = Math.max(firstMs, link.freeAtMs[lane]);
    const uplinks = lane === 'bulk' ? this.uplinks : undefined;
    const busy = uplinks?.get(sender.id) ?? new Map<string, number>();
    const rivals = [...busy].filter(([to, freeAtMs]) => to !== target.id && freeAtMs > fromMs);
    const untilMs = fromMs + ((rivals.length + 1) * bytes.length) / bytesPerMs;
    uplinks?.set(sender.id, busy.set(target.id, untilMs));
    link.freeAtMs[lane] = untilMs;
    for (let partMs = fromMs + PART_MS; partMs < untilMs; partMs += PART_MS) {
      this.world.at(partMs, () => {
        const isLost = link.session !== session || this.isCut(sender.id, target.id);
        if (!isLost) target.incarnation.run(() => target.handlers?.arriving?.(sender));
      });
    }
    return untilMs;
  }

  #arrive(packet: Packet): void {
    const { link, session } = packet;
    const { target, sender } = session;
    const { observer } = link;
    if (link.session !== session) return;
    if (this.stops(sender.id, target.id)) {
      observer.lost(sender.id, target.id, 'cut');
      return;
    }
    if (target.closed) {
      observer.lost(sender.id, target.id, 'gone');
      // The process that listens there now does not know this connection, and closes it.
      if (this.at(link.address) !== undefined) link.lost();
      return;
    }
    target.incarnation.run(() => this.#receive(packet));
  }

  #receive({ link, session, sent, bytes, isDamaged }: Packet): void {
    const { target, sender } = session;
    const { observer } = link;
    if (link.session !== session || target.closed) return;
    let message: PeerMessage;
    try {
      message = decodeMessage(bytes, sender.id, target.id);
    } catch (error) {
      if (!isDamaged) throw error;
      observer.rejected(sender.id, target.id);
      link.lost();
      return;
    }
    if (isDamaged) observer.acceptedDamage(sender.id, target.id);
    sent.receivedMs ??= this.world.now;
    observer.delivered(message, bytes);
    session.targetHandlers.message(message, sender);
    if (message.type !== 'forwardRequest' || message.kind !== 'propose') return;
    const [breaker] = this.breaksAfterForward;
    if (breaker !== undefined && this.breaksAfterForward.delete(breaker)) link.lost();
  }
}

function linkName(from: string, to: string): string {
  return `${from}>${to}`;
}
