/**
 * Counts each handler call in the log before it begins. The next leader then knows of a call that
 * has ended its process, which would otherwise end one leader after the other.
 */
import { FIRST_LEVEL, HoldfastError, supports } from '../../base/index.ts';
import type { NodeStatus } from '../../node/index.ts';
import type { TimerSource } from '../../system/index.ts';
import type { CallCount } from './effect.ts';
import { Reports } from './reports.ts';

export const COUNTS_PER_COMMAND = 256;

export interface CountingCluster {
  readonly status: () => NodeStatus | undefined;
  readonly count: (counts: readonly CallCount[]) => Promise<unknown>;
}

interface Count {
  readonly count: CallCount;
  readonly recorded?: () => void;
}

export class CallCounter {
  readonly reports: Reports<Count>;
  readonly #cluster: CountingCluster;
  #isSupported = false;

  constructor(cluster: CountingCluster, timers: TimerSource) {
    this.#cluster = cluster;
    this.reports = new Reports((batch) => this.#record(batch), COUNTS_PER_COMMAND, timers);
  }

  get isSupported(): boolean {
    const level = (): number => this.#cluster.status()?.level?.level ?? FIRST_LEVEL;
    return (this.#isSupported ||= supports(level(), 'countedCalls'));
  }

  /** Whether all wanted voters are present, or a majority would remain without this leader. */
  get canLoseLeader(): boolean {
    const { presentVoters = 0, membership, replica } = this.#cluster.status() ?? {};
    const voters = membership?.voters.length ?? 0;
    return (
      presentVoters >= Math.max(voters, replica?.wantedVoters ?? 0) ||
      presentVoters - 1 > voters / 2
    );
  }

  async #record(batch: readonly Count[]): Promise<void> {
    await this.#cluster.count(batch.map(({ count }) => count)).catch((error: unknown) => {
      // A full machine shrinks only if its effects run, so they run uncounted.
      if (!(error instanceof HoldfastError) || error.code !== 'state-full') throw error;
    });
    for (const { recorded } of batch) recorded?.();
  }
}
