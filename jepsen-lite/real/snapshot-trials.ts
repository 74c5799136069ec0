/**
 * Restarts among the faults may come before a node has a snapshot, and then show nothing about
 * snapshots. So after the faults of each round, while clients keep working, one node after the
 * other restarts from its snapshot. The last one stays down until it can catch up only by a
 * snapshot.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { RandomSource } from '../simulation/random.ts';
import type { ProcessSupervisor } from './process-supervisor.ts';
import type { Observer } from './observer.ts';

/**
 * The number of new entries that a restarted node must apply, so that state missing from its
 * snapshot shows.
 */
const FURTHER_ENTRIES = 20;
/**
 * The timeout of each wait. If clients write rarely, the trial continues without enough new
 * entries.
 */
const MAX_WAIT_MS = 10_000;
const POLL_MS = 50;

export interface SnapshotTrialsParts {
  readonly supervisor: Pick<ProcessSupervisor, 'kill' | 'start'> & {
    readonly initialMembers: readonly string[];
  };
  readonly observer: Pick<Observer, 'status' | 'leader'>;
  readonly dice: RandomSource;
  /** Entries that a node keeps in its log behind its snapshot. */
  readonly trailingEntries: number;
  /** The polling interval. */
  readonly pollMs?: number;
  /** Whether the run should end early. */
  readonly isOver: () => boolean;
}

export class SnapshotTrials {
  readonly #parts: SnapshotTrialsParts;

  constructor(parts: SnapshotTrialsParts) {
    this.#parts = parts;
  }

  /** Restarts each node from a snapshot. All nodes must be healed first. */
  async run(): Promise<void> {
    const { supervisor, dice } = this.#parts;
    const nodes: string[] = dice.shuffled(supervisor.initialMembers);
    // One node is kept down until it falls behind, but only if the rest still form a majority.
    const last = nodes.length >= 3 ? nodes.pop() : undefined;
    for (const id of nodes) await this.#startFromSnapshot(id);
    if (last !== undefined) await this.#fallBehind(last);
  }

  async #startFromSnapshot(id: string): Promise<void> {
    const { supervisor, observer } = this.#parts;
    const hasSnapshot = (): boolean => (observer.status(id)?.snapshotIndex ?? 0) > 0;
    // Restart the node even if no snapshot appears in time, since the restart may complete an
    // upgrade.
    await this.#until(hasSnapshot);
    if (this.#parts.isOver()) return;
    await supervisor.kill(id);
    supervisor.start(id);
    await this.#appliesMore(id);
  }

  async #fallBehind(id: string): Promise<void> {
    const { supervisor, observer, trailingEntries } = this.#parts;
    const last = observer.status(id)?.lastIndex ?? 0;
    await supervisor.kill(id);
    await this.#until(() => {
      const leader = observer.leader();
      return leader !== undefined && leader.snapshotIndex - trailingEntries > last;
    });
    supervisor.start(id);
    await this.#appliesMore(id);
  }

  async #appliesMore(id: string): Promise<void> {
    const { observer } = this.#parts;
    const wanted = this.#committed() + FURTHER_ENTRIES;
    await this.#until(() => (observer.status(id)?.appliedIndex ?? 0) >= wanted);
  }

  #committed(): number {
    const { supervisor, observer } = this.#parts;
    return Math.max(
      ...supervisor.initialMembers.map((id) => observer.status(id)?.commitIndex ?? 0),
    );
  }

  async #until(ask: () => boolean): Promise<boolean> {
    const deadline = performance.now() + MAX_WAIT_MS;
    while (!ask()) {
      if (this.#parts.isOver() || performance.now() > deadline) return false;
      await sleep(this.#parts.pollMs ?? POLL_MS);
    }
    return true;
  }
}
