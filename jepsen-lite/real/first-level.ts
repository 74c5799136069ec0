/** Founds a cluster of real processes at the first level, as an earlier release would have. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Lives } from './process-supervisor.ts';
import type { Observer } from './observer.ts';

const POLL_MS = 50;
const PATIENCE_MS = 60_000;

/**
 * The first leader of a new cluster raises the level at once, unless it was restarted since the
 * founding. So the nodes first run with an election timeout that none of them reaches.
 */
export class FirstLevel {
  #isFounding = false;

  /** Further arguments of `serve`, which replace earlier ones. */
  get arguments(): readonly string[] {
    return ['--hold-level', ...(this.#isFounding ? ['--set', 'electionTimeoutMs=600000'] : [])];
  }

  /** Leaves the founders stopped. A single node elects itself at once, and raises its level. */
  async found(lives: Lives, observer: Observer): Promise<void> {
    this.#isFounding = true;
    for (const id of lives.founders) lives.start(id);
    const deadline = performance.now() + PATIENCE_MS;
    const waits = (id: string): boolean => (observer.status(id)?.role ?? 'joining') === 'joining';
    while (lives.founders.some(waits) && performance.now() < deadline) await sleep(POLL_MS);
    await Promise.all(lives.founders.map((id) => lives.kill(id)));
    this.#isFounding = false;
  }
}
