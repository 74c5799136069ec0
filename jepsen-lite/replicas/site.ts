/** What the services of a run share: time, network, addresses and the results of the checks. */
import { SimulatedNetwork, type NetworkObserver } from '../simulation/network.ts';
import { RandomSource, randomFor } from '../simulation/random.ts';
import { TraceHash } from '../simulation/trace-hash.ts';
import { ignore } from '../simulation/unobserved.ts';
import { Violations } from '../simulation/violations.ts';
import { World } from '../simulation/world.ts';
import type { Scenario } from './scenario.ts';

export class SplitNetwork extends SimulatedNetwork {
  /** While the network is split, returns which side a replica is on, even one that starts later. */
  sideOf: ((id: string) => boolean) | undefined = undefined;

  override isCut(from: string, to: string): boolean {
    return this.sideOf?.(from) !== this.sideOf?.(to) || super.isCut(from, to);
  }
}

export class Site {
  readonly world: World;
  readonly dice: RandomSource;
  readonly violations: Violations;
  readonly trace: TraceHash = new TraceHash();
  readonly network: SplitNetwork;
  /** Addresses at which no machine responds, so connection attempts time out. */
  readonly dark: Set<string> = new Set();
  /** The addresses that pods have now. */
  readonly taken: Set<string> = new Set();
  /** The addresses that pods have ever had. */
  readonly used: Set<string> = new Set();
  readonly print: ((line: string) => void) | undefined;

  constructor(seed: number, scenario: Scenario, print?: (line: string) => void) {
    this.print = print;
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
}
