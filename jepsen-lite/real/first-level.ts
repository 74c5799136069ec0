/** Bootstraps a cluster of real processes at cluster level 1, as an earlier release would have. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { ProcessSupervisor } from './process-supervisor.ts';
import type { Observer } from './observer.ts';

const POLL_MS = 50;
const MAX_WAIT_MS = 60_000;

/**
 * Keeps a new cluster at level 1. Its first leader would raise the level at once, unless it was
 * restarted since the bootstrap. So the nodes bootstrap with an election timeout too long for any
 * election, and are then restarted.
 */
export class FirstLevel {
  #isBootstrapping = false;

  /** Further arguments of `serve`, which replace earlier ones. */
  get arguments(): readonly string[] {
    return [
      '--hold-level',
      ...(this.#isBootstrapping ? ['--set', 'electionTimeoutMs=600000'] : []),
    ];
  }

  /**
   * Starts the initial members, waits until they have bootstrapped, and kills them. This fails to
   * hold the level of a single node, which elects itself at once.
   */
  async bootstrap(supervisor: ProcessSupervisor, observer: Observer): Promise<void> {
    this.#isBootstrapping = true;
    for (const id of supervisor.initialMembers) supervisor.start(id);
    const deadline = performance.now() + MAX_WAIT_MS;
    const waits = (id: string): boolean => (observer.status(id)?.role ?? 'joining') === 'joining';
    while (supervisor.initialMembers.some(waits) && performance.now() < deadline)
      await sleep(POLL_MS);
    await Promise.all(supervisor.initialMembers.map((id) => supervisor.kill(id)));
    this.#isBootstrapping = false;
  }
}
