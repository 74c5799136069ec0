/** Bootstraps a cluster of real processes at the first level, as an earlier release would have. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { ProcessSupervisor } from './process-supervisor.ts';
import type { Observer } from './observer.ts';

const POLL_MS = 50;
const MAX_WAIT_MS = 60_000;

/**
 * The first leader of a new cluster raises the level at once, unless it was restarted since the
 * bootstrap. So the nodes first run with an election timeout that none of them reaches.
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
   * Leaves the initial members stopped. A single node elects itself at once, and raises its level.
   */
  async bootstrap(lives: ProcessSupervisor, observer: Observer): Promise<void> {
    this.#isBootstrapping = true;
    for (const id of lives.initialMembers) lives.start(id);
    const deadline = performance.now() + MAX_WAIT_MS;
    const waits = (id: string): boolean => (observer.status(id)?.role ?? 'joining') === 'joining';
    while (lives.initialMembers.some(waits) && performance.now() < deadline) await sleep(POLL_MS);
    await Promise.all(lives.initialMembers.map((id) => lives.kill(id)));
    this.#isBootstrapping = false;
  }
}
