/** A name service whose results are stale, partial, empty or missing. */
import type { SimulatedProcess } from '../simulation/process-clock.ts';
import type { FleetView } from './fleet-view.ts';

export type DiscoveryFault = 'empty' | 'fails' | 'hangs';

export class Discovery {
  fault: DiscoveryFault | undefined = undefined;
  /** Returns records of another service, which replace the first result for a replica. */
  strays: () => readonly string[] | undefined = () => undefined;
  /** Returns the published addresses that the asker gets to see. `from` is empty for a client. */
  shown: (addresses: readonly string[], from: string) => readonly string[] = (all) => all;
  readonly #hasAsked = new WeakSet<SimulatedProcess>();
  readonly #fleet: FleetView;
  readonly #lists: { readonly atMs: number; readonly addresses: readonly string[] }[] = [];
  /** When a result last had each address. */
  readonly #returnedAt = new Map<string, number>();

  constructor(fleet: FleetView) {
    this.#fleet = fleet;
  }

  /** Lists these addresses from now on. */
  publish(addresses: readonly string[]): void {
    this.#lists.push({ atMs: this.#fleet.world.now, addresses });
  }

  hasReturned(address: string, sinceMs: number): boolean {
    return (this.#returnedAt.get(address) ?? -1) >= sinceMs;
  }

  lookUp(asker: SimulatedProcess, from = ''): Promise<readonly string[]> {
    const { world, network } = this.#fleet;
    const { fault } = this;
    return new Promise((resolve, reject) => {
      const respond = (): void => {
        world.wake();
        if (fault === 'fails') reject(new Error('the name service fails'));
        if (fault === 'fails' || fault === 'hangs') return;
        const strays = from === '' || this.#hasAsked.has(asker) ? undefined : this.strays();
        if (from !== '') this.#hasAsked.add(asker);
        const addresses = fault === 'empty' ? [] : (strays ?? this.shown(this.#result(), from));
        for (const address of addresses) this.#returnedAt.set(address, world.now);
        resolve(addresses);
      };
      world.after(network.latencyMs(world.random), () => asker.run(respond));
    });
  }

  /** Returns a stale and possibly partial list. */
  #result(): readonly string[] {
    const { world, dice, scenario } = this.#fleet;
    const atMs = world.now - scenario.staleMs * dice.between(0.7, 1);
    const listed = this.#lists.findLast((list) => list.atMs <= atMs)?.addresses ?? [];
    if (scenario.omitted === 0) return listed;
    return listed.filter(() => !dice.chance(scenario.omitted));
  }
}
