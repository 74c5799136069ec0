/**
 * One lock, and a holder of it in each cluster. A holder cannot reach the next cluster, so only its
 * TTL ends its hold.
 */
import { SimulatedProcess } from '../simulation/process-clock.ts';
import type { SimulatedReplica } from './fleet-view.ts';
import type { Fleet } from './fleet.ts';
import { ServiceLink } from './service-link.ts';

/** It outlasts an operator's patience, and the time in which nothing is granted. */
export const HOLDER_TTL_MS = 120_000;

interface Holder {
  readonly clusterId: string;
  readonly link: ServiceLink;
  /** The lock's signal, and a log index that includes its grant; absent until then. */
  grant?: { readonly signal: AbortSignal; readonly index: number };
}

export class Holders {
  readonly #fleet: Fleet;
  #current: Holder | undefined;
  /** The holder in the previous cluster, if the survivor knew of its grant. */
  #former: Holder | undefined;

  constructor(fleet: Fleet) {
    this.#fleet = fleet;
  }

  /** Whether a holder waits for the lock of a former one. */
  get isWaiting(): boolean {
    return this.#former !== undefined;
  }

  /** Call it before a new cluster begins, with the survivor that recovers if there is one. */
  clusterEnds(survivor: SimulatedReplica | undefined): void {
    const holder = this.#current;
    const isKnown = (survivor?.view.lastIndex ?? 0) >= (holder?.grant?.index ?? Infinity);
    this.#former?.link.end();
    this.#former = isKnown ? holder : undefined;
    if (!isKnown) holder?.link.end();
    this.#current = undefined;
  }

  /** Lets a process of the current cluster take the lock, unless one has. */
  acquire(): void {
    const fleet = this.#fleet;
    const { clusterId = '' } = fleet.safety.cluster.membership ?? {};
    if (this.#current?.clusterId === clusterId) return;
    this.#current?.link.end();
    const process = new SimulatedProcess(fleet.world, 'holder', { wakes: true });
    const holder: Holder = { clusterId, link: new ServiceLink(fleet, process, clusterId) };
    this.#current = holder;
    const granted = holder.link.registry(HOLDER_TTL_MS).lock('held');
    granted.then(
      ({ signal }) => this.#granted(holder, signal),
      // Faults may fail the call. The next step tries again.
      () => this.clusterEnds(undefined),
    );
  }

  #granted(holder: Holder, signal: AbortSignal): void {
    const { safety, violations } = this.#fleet;
    safety.observeAll();
    holder.grant = { signal, index: safety.cluster.commitIndex };
    if (this.#former === undefined) return;
    this.#fleet.met('lockOutlivedCluster');
    if (this.#former.grant?.signal.aborted === false) {
      violations.report('one-holder', 'a recovered cluster grants a lock that is still held');
    }
    this.#former.link.end();
    this.#former = undefined;
  }
}
