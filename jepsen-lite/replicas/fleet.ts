/** The processes of a service, and what they share: time, network, discovery and checks. */
import type { Offer, OfferResult } from '../../src/transport/index.ts';
import { SimulatedNetwork, type NetworkObserver } from '../simulation/network.ts';
import { RandomSource, randomFor } from '../simulation/random.ts';
import { TraceHash } from '../simulation/trace-hash.ts';
import { ignore } from '../simulation/unobserved.ts';
import { Violations } from '../simulation/violations.ts';
import { World } from '../simulation/world.ts';
import { Discovery } from './discovery.ts';
import type { FleetView, SimulatedReplica } from './fleet-view.ts';
import { ReplicaSafety } from './safety.ts';
import type { Scenario } from './scenario.ts';

/**
 * The timeouts of an offer, the message by which replicas find each other: for its response and for
 * its connection, as over TCP.
 */
const RESPONSE_TIMEOUT_MS = 1_000;
const CONNECT_TIMEOUT_MS = 3_000;

class SplitNetwork extends SimulatedNetwork {
  /** While the network is split, returns which side a replica is on, even one that starts later. */
  sideOf: ((id: string) => boolean) | undefined = undefined;

  override isCut(from: string, to: string): boolean {
    return this.sideOf?.(from) !== this.sideOf?.(to) || super.isCut(from, to);
  }
}

export class Fleet implements FleetView {
  readonly scenario: Scenario;
  readonly world: World;
  readonly dice: RandomSource;
  readonly violations: Violations;
  readonly trace: TraceHash = new TraceHash();
  readonly network: SplitNetwork;
  readonly discovery: Discovery;
  readonly safety: ReplicaSafety;
  readonly running: Map<string, SimulatedReplica> = new Map();
  /** Addresses at which no machine responds, so connection attempts time out. */
  readonly dark: Set<string> = new Set();
  /** How often each situation has occurred. */
  readonly situations: Record<string, number> = {};
  /** The maximum extra delay of a response to an offer, in ms. */
  responseDelayMs = 0;
  /** Called when the connections of clients to an address break. */
  onReset: (address: string) => void = ignore;
  onReady: (replica: SimulatedReplica) => void = ignore;
  readonly #print: ((line: string) => void) | undefined;

  constructor(seed: number, scenario: Scenario, print?: (line: string) => void) {
    this.scenario = scenario;
    this.#print = print;
    this.world = new World(seed, { wakesOnly: true });
    if (print !== undefined) this.world.logged = print;
    this.dice = new RandomSource(randomFor(seed, 'fleet'));
    this.violations = new Violations(() => this.world.now);
    this.network = new SplitNetwork(this.world, {
      minLatencyMs: scenario.maxLatencyMs / 4,
      maxLatencyMs: scenario.maxLatencyMs,
      randomOf: () => this.world.random,
      retryMs: 150,
      noticeMs: 5_000,
      observer: this.#observer(),
    });
    this.discovery = new Discovery(this);
    this.safety = new ReplicaSafety(this);
  }

  #observer(): NetworkObserver {
    return {
      sent: (message) => ({ message, sentMs: this.world.now, receivedMs: null }),
      delivered: (_, bytes) => this.trace.add(this.world.now + bytes.length),
      lost: ignore,
      repeated: ignore,
      rejected: ignore,
      acceptedDamage: (from, to) => {
        this.violations.report('damage-refused', `${to} accepted a damaged frame of ${from}`);
      },
    };
  }

  all(): SimulatedReplica[] {
    return [...this.running.values()];
  }

  met(situation: string): void {
    this.situations[situation] = (this.situations[situation] ?? 0) + 1;
  }

  note(line: string): void {
    this.#print?.(`${this.world.now.toFixed(1)} -- ${line}`);
  }

  /**
   * Delivers one replica's offer to another, and the response back, subject to the same partitions
   * as Raft messages.
   */
  send(from: SimulatedReplica, to: string, offer: Offer, done: (r: OfferResult) => void): void {
    const { world, network } = this;
    let isOpen = true;
    const settle = (result: OfferResult): void => {
      if (isOpen) done(result);
      isOpen = false;
    };
    const reply = (result: OfferResult): void => {
      const delayMs = network.latencyMs(world.random) + this.responseDelayMs * world.random();
      world.after(delayMs, () => from.incarnation.run(() => settle(result)));
    };
    const timeoutMs = this.dark.has(to) ? CONNECT_TIMEOUT_MS : RESPONSE_TIMEOUT_MS;
    from.incarnation.setTimer(timeoutMs, () => settle({ reason: 'timeout', isRejected: false }));
    world.after(network.latencyMs(world.random), () => {
      const target = this.running.get(to);
      if (target === undefined) {
        if (!this.dark.has(to)) reply({ reason: 'connection refused', isRejected: false });
      } else if (!network.isCut(from.id, target.id)) {
        target.incarnation.run(() => {
          const response = target.respond(offer);
          if (!network.isCut(target.id, from.id)) reply(response);
        });
      }
    });
  }
}
