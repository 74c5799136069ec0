/** Measures the time from a heartbeat to its response, for one heartbeat of a peer at a time. */
import type { HeartbeatRequest, HeartbeatResponse, NodeId } from '../../raft/index.ts';
import type { Runtime } from '../runtime/runtime.ts';

interface Probe {
  readonly term: number;
  readonly round: number;
  /** When the measured heartbeat was sent; undefined once a response has arrived. */
  sentAtMs: number | undefined;
}

export class RoundTrips {
  readonly #runtime: Pick<Runtime, 'environment' | 'instruments'>;
  readonly #probes = new Map<NodeId, Probe>();

  constructor(runtime: Pick<Runtime, 'environment' | 'instruments'>) {
    this.#runtime = runtime;
  }

  sent({ to, term, round }: HeartbeatRequest): void {
    const last = this.#probes.get(to);
    if (last?.term === term && (last.sentAtMs !== undefined || last.round === round)) return;
    this.#probes.set(to, { term, round, sentAtMs: this.#runtime.environment.now() });
  }

  received({ from, term, round }: HeartbeatResponse): void {
    const probe = this.#probes.get(from);
    if (probe?.sentAtMs === undefined || probe.term !== term || round < probe.round) return;
    const { environment, instruments } = this.#runtime;
    // A response to a later round means that the measured heartbeat was lost: record nothing.
    if (round === probe.round) {
      instruments.roundTrips.observe(from, (environment.now() - probe.sentAtMs) / 1_000);
    }
    probe.sentAtMs = undefined;
  }
}
