/**
 * Delivers completed commands once more to some node of their cluster, as if that node had been
 * frozen since a client first tried it. The registry has to deduplicate them at any time.
 */
import type { Request, Response } from '../../src/protocol/index.ts';
import type { SimulatedCluster } from './cluster.ts';
import { power } from './random.ts';
import type { RetrySafety, SentPart } from './retry-safety.ts';

type Proposal = Extract<Request, { type: 'propose' }>;

/** The share of the commands that are delivered again. */
const SHARE = 0.2;
/** A copy is delayed by between one and this many network latencies. */
const MAX_LATENCIES = 300;

export class LateCommands {
  readonly #cluster: SimulatedCluster;
  readonly #random: () => number;
  readonly #safety: RetrySafety;
  /** The commands chosen for a second delivery that await their response, by request id. */
  readonly #open = new Map<number, Proposal>();

  /** Each client connection has its own instance. */
  constructor(cluster: SimulatedCluster, random: () => number, safety: RetrySafety) {
    this.#cluster = cluster;
    this.#random = random;
    this.#safety = safety;
  }

  sent(request: Proposal): void {
    if (this.#random() < SHARE) this.#open.set(request.id, request);
  }

  onResponse({ id }: Response, parts: readonly SentPart[], clusterId: string): void {
    const request = this.#open.get(id);
    this.#open.delete(id);
    // A command without a sequence number or a cached result would be applied as a new one.
    if (request === undefined || !parts.every((part) => this.#safety.isDone(part))) return;
    const { world, network } = this.#cluster;
    const latencyMs = network.latencyMs(this.#random);
    world.after(latencyMs * power(MAX_LATENCIES, this.#random()), () =>
      this.#arrives(request, parts, clusterId),
    );
  }

  #arrives(request: Proposal, parts: readonly SentPart[], clusterId: string): void {
    const { hosts, sometimes, world } = this.#cluster;
    const nodes = [...hosts.values()].flatMap(({ node }) => (node?.isStarted ? [node] : []));
    const node = nodes[Math.floor(this.#random() * nodes.length)];
    // Beside a restored cluster the former one may still run.
    if (node?.briefStatus().clusterId !== clusterId) return;
    sometimes.met('commandCameAgain');
    node.incarnation.run(() => {
      const channel = node.openChannel?.({
        response: (response) => {
          if (response.id === request.id) this.#safety.responded(parts, response);
        },
        closed: () => {},
      });
      channel?.send(request);
      world.after(request.timeoutMs, () => node.incarnation.run(() => channel?.close()));
    });
  }
}
