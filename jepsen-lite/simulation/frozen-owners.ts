/**
 * Simulates a process that is frozen, as by SIGSTOP or a paused container, and presumed dead:
 * another one starts on the same disk and network address. Then the first one resumes, with the
 * clients that were connected to it. It must neither acknowledge anything nor serve reads, and has
 * to exit.
 */
import type { SimulatedCluster } from './cluster.ts';
import type { SimulatedNode } from './node.ts';
import { nothing, type OperatorEffect } from './operator-effect.ts';
import type { SimulatedHost } from './host.ts';

/** After resuming, the process has to exit within this many election timeouts. */
const MAX_WAIT_TIMEOUTS = 3;
/** A process whose disk has failed serves nothing, and notices the loss when it next reopens it. */
const REOPEN_MS = 5_000;
const HAS_FAILED = /^the disk is (full|failing)/;
const CHECKS_PER_TIMEOUT = 20;

export class FrozenOwners {
  readonly #cluster: SimulatedCluster;
  /** Processes whose disk now belongs to another process, whether they have resumed or not. */
  readonly #former = new Set<SimulatedNode>();

  constructor(cluster: SimulatedCluster) {
    this.#cluster = cluster;
  }

  get #timeoutMs(): number {
    return this.#cluster.configuration.settings.electionTimeoutMs ?? 1_000;
  }

  /** Freezes the node's process, and starts another one on the same disk after `forMs`. */
  freeze(host: SimulatedHost, forMs: number): OperatorEffect {
    const { id, node } = host;
    if (!this.#cluster.hasSimulatedDisks) return nothing('the stores are real');
    if (node?.isStarted !== true) return nothing(`${id} is down`);
    node.incarnation.freeze();
    this.#cluster.world.after(forMs, () => {
      // Something else may have ended or woken the process.
      if (host.node !== node || !node.incarnation.isFrozen) return;
      this.#former.add(node);
      this.#cluster.replaceFrozen(host);
      this.#wakeAfter(host, node);
    });
    return { targets: [id] };
  }

  /**
   * Resumes the frozen process once its replacement has applied the whole log, and checks that it
   * exits.
   */
  #wakeAfter(host: SimulatedHost, former: SimulatedNode): void {
    const next = host.node;
    const { appliedIndex = 0, lastIndex = 0 } = next?.raft.status() ?? {};
    const isReady = next?.isStarted === true && appliedIndex >= lastIndex && appliedIndex > 0;
    const soonMs = this.#timeoutMs / CHECKS_PER_TIMEOUT;
    if (former.incarnation.over) return;
    if (!isReady) {
      this.#cluster.world.after(soonMs, () => this.#wakeAfter(host, former));
      return;
    }
    this.#cluster.sometimes.met('frozenOwnerWoke');
    former.incarnation.endPause();
    const reopenMs = HAS_FAILED.test(former.raft.status().unhealthy ?? '') ? REOPEN_MS : 0;
    this.#cluster.world.after(reopenMs + MAX_WAIT_TIMEOUTS * this.#timeoutMs, () => {
      if (former.incarnation.over || !this.#former.has(former)) return;
      const text = `${host.id} runs on, though another process has its store`;
      this.#cluster.violations.report('one-owner', text, [host.id]);
    });
  }

  /** Ends all processes that have lost their disk. */
  end(): void {
    for (const node of this.#former) node.end(true);
    this.#former.clear();
  }
}
