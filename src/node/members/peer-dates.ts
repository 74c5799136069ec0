/** The wall clocks of the connected peers, which each reports only when it connects. */
import { majority, type NodeId } from '../../raft/index.ts';
import type { Environment } from '../runtime/contract.ts';

/** A smaller difference may be the delay of a handshake in a busy process. */
const TOLERANCE_MS = 10_000;

/** Two wall clocks at the time of a report, as offsets from this node's monotonic clock. */
interface Report {
  readonly peerMs: number;
  readonly ownMs: number;
}

export class PeerDates {
  readonly #environment: Environment;
  readonly #reports = new Map<NodeId, Report>();

  constructor(environment: Environment) {
    this.#environment = environment;
  }

  /** @param date undefined for a peer that is gone, or reports none */
  reported(id: NodeId, date: number | undefined): void {
    if (date === undefined) return void this.#reports.delete(id);
    this.#reports.set(id, { peerMs: date - this.#environment.now(), ownMs: this.#ownMs });
  }

  /** The latest date that most wall clocks have reached, of this node and its connected peers. */
  get confirmed(): number {
    return this.#environment.now() + this.#reachedBy([...this.#reports.values()]);
  }

  /** How far this node's clock is behind most; 0 unless that is clearly so. */
  get lagMs(): number {
    const ownMs = this.#ownMs;
    const reports = [...this.#reports.values()];
    // If this clock was set since a report, the peer's clock may have been set too.
    if (reports.some((one) => Math.abs(one.ownMs - ownMs) > TOLERANCE_MS)) return 0;
    const lagMs = this.#reachedBy(reports) - ownMs;
    return lagMs > TOLERANCE_MS ? lagMs : 0;
  }

  get #ownMs(): number {
    return (this.#environment.date?.() ?? 0) - this.#environment.now();
  }

  #reachedBy(reports: readonly Report[]): number {
    const offsets = [this.#ownMs, ...reports.map(({ peerMs }) => peerMs)];
    return offsets.toSorted((a, b) => b - a)[majority(offsets.length) - 1]!;
  }
}
