/** A TCP load balancer, before nodes that its clients cannot reach at their own addresses. */
import type { SimulatedCluster } from '../cluster.ts';
import { RandomSource, randomByTime } from '../random.ts';

export const BALANCER = 'balancer:7400';
/** No machine responds at this address. */
const NOWHERE = 'firewall:0';
/** The most connections in a row that lead to one node, so that progress has a bound. */
const MAX_IN_A_ROW = 4;

/** The balancer as one client sees it. Its health check notices only that a node is down. */
export class Balancer {
  readonly #cluster: SimulatedCluster;
  readonly #dice: RandomSource;
  #last = '';
  #inARow = 0;

  constructor(cluster: SimulatedCluster, client: string) {
    const { seed, world } = cluster;
    this.#cluster = cluster;
    this.#dice = new RandomSource(randomByTime(seed, `balancer of ${client}`, () => world.now));
  }

  /** Returns the address at which a new connection to `address` arrives. */
  route(address: string): string {
    const { network, initialMembers, sometimes } = this.#cluster;
    if (address !== (network.dns?.records.get(BALANCER) ?? BALANCER)) return NOWHERE;
    const hosts = [...initialMembers.keys()].map((id) => this.#cluster.at(id));
    const up = hosts.filter(({ node }) => node?.isStarted === true).map((host) => host.address);
    if (up.length === 0) return NOWHERE;
    const mustChange = this.#inARow >= MAX_IN_A_ROW && up.length > 1;
    const chosen = this.#dice.pick(up.filter((one) => !mustChange || one !== this.#last));
    const isSame = chosen === this.#last;
    if (this.#last !== '') sometimes.met(isSame ? 'balancerRepeated' : 'balancerChanged');
    this.#inARow = isSame ? this.#inARow + 1 : 1;
    this.#last = chosen;
    return chosen;
  }
}
