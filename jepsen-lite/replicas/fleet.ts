/** The processes of a service, with its discovery and its checks. */
import { GrowingTimeouts, setSilenceTimer } from '../../src/base/index.ts';
import type { Offer, OfferResult } from '../../src/transport/index.ts';
import type { RandomSource } from '../simulation/random.ts';
import { ignore } from '../simulation/unobserved.ts';
import type { Violations } from '../simulation/violations.ts';
import type { World } from '../simulation/world.ts';
import type { FleetBackups } from './backups/wiring.ts';
import { Discovery } from './discovery.ts';
import type { FleetView, SimulatedReplica } from './fleet-view.ts';
import { ReplicaSafety } from './safety.ts';
import type { Scenario } from './scenario.ts';
import type { Site, SplitNetwork } from './site.ts';

/**
 * The timeouts of an offer, the message by which replicas find each other: for its response and for
 * its connection, as over TCP.
 */
const RESPONSE_TIMEOUT_MS = 1_000;
const CONNECT_TIMEOUT_MS = 3_000;
const CLOSED_PORT = { reason: 'connection refused', isRejected: false, isVacant: true };

export class Fleet implements FleetView {
  /** The first letter of the replicas' ids. */
  readonly letter: string;
  readonly site: Site;
  readonly scenario: Scenario;
  readonly world: World;
  readonly dice: RandomSource;
  readonly violations: Violations;
  readonly network: SplitNetwork;
  readonly dark: Set<string>;
  readonly discovery: Discovery;
  readonly safety: ReplicaSafety;
  readonly running: Map<string, SimulatedReplica> = new Map();
  /** How often each situation has occurred. */
  readonly situations: Record<string, number> = {};
  /** The other service at this site, which has the same cluster name. */
  neighbor: Fleet | undefined = undefined;
  backups: FleetBackups | undefined = undefined;
  /** The maximum extra delay of a response to an offer, in ms. */
  responseDelayMs = 0;
  /** Called when the connections of clients to an address break. */
  readonly onReset: Set<(address: string) => void> = new Set();
  onReady: (replica: SimulatedReplica) => void = ignore;
  /** They grow as over TCP, but only where one of the two processes is busy. */
  readonly #responseTimeouts = new GrowingTimeouts(RESPONSE_TIMEOUT_MS, {
    now: () => this.world.now,
  });

  constructor(site: Site, scenario: Scenario, letter: string) {
    this.letter = letter;
    this.site = site;
    this.scenario = scenario;
    this.world = site.world;
    this.dice = site.dice;
    this.violations = site.violations;
    this.network = site.network;
    this.dark = site.dark;
    this.discovery = new Discovery(this);
    this.safety = new ReplicaSafety(this);
  }

  all(): SimulatedReplica[] {
    return [...this.running.values()];
  }

  reset(address: string): void {
    for (const listener of this.onReset) listener(address);
  }

  met(situation: string): void {
    this.situations[situation] = (this.situations[situation] ?? 0) + 1;
  }

  note(line: string): void {
    this.site.print?.(`${this.world.now.toFixed(1)} -- ${line}`);
  }

  /**
   * Checks that a replica joins no cluster of the other service. That is excused if the discovery
   * of each service has listed a replica of the other since this one's start.
   */
  joins({ id, address, startedAtMs }: SimulatedReplica, clusterId: string): void {
    const { neighbor } = this;
    const others = neighbor?.all() ?? [];
    if (!others.some((one) => one.clusterId === clusterId) || this.safety.isBeyondAssumption)
      return;
    const isListed = neighbor!.discovery.hasReturned(address, startedAtMs);
    if (isListed && others.some((one) => this.discovery.hasReturned(one.address, startedAtMs))) {
      this.safety.isBeyondAssumption = true;
      this.met('staleBothWays');
      // The checks would compare what this replica applies with the wrong cluster.
      this.violations.endsAtMs = this.world.now;
    } else {
      this.violations.report('own-service', `${id} joins the cluster of another service`, [id]);
    }
  }

  /**
   * Delivers one replica's offer to another, and the response back, subject to the same partitions
   * as Raft messages.
   */
  send(from: SimulatedReplica, to: string, offer: Offer, done: (r: OfferResult) => void): void {
    const { world, network } = this;
    const [route, sentAtMs] = [`${from.setup.name}>${to}`, world.now];
    const timeoutMs = this.dark.has(to) ? CONNECT_TIMEOUT_MS : this.#responseTimeouts.ms(route);
    const isBusy = from.incarnation.isBusy || this.running.get(to)?.incarnation.isBusy === true;
    let isOpen = true;
    const settle = (result: OfferResult): void => {
      cancelTimer();
      if (isOpen && isBusy)
        this.#responseTimeouts.took(route, Math.min(timeoutMs, world.now - sentAtMs));
      if (isOpen) done(result);
      isOpen = false;
    };
    const reply = (result: OfferResult): void => {
      const delayMs = network.latencyMs(world.random) + this.responseDelayMs * world.random();
      world.after(delayMs, () => from.incarnation.run(() => settle(result)));
    };
    const cancelTimer = setSilenceTimer(from.incarnation, timeoutMs, () =>
      settle({ reason: 'timeout', isRejected: false }),
    );
    world.after(network.latencyMs(world.random), () => {
      const target = this.running.get(to) ?? this.neighbor?.running.get(to);
      if (target === undefined) {
        if (!this.dark.has(to)) reply(CLOSED_PORT);
      } else if (!network.isCut(from.id, target.id)) {
        if (!this.running.has(to)) this.met('otherServiceReached');
        target.incarnation.run(() => {
          const response = target.respond(offer);
          if (!network.isCut(target.id, from.id)) reply(response);
        });
      }
    });
  }
}
