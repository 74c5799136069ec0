import { HoldfastError } from '../../base/index.ts';
import type { Environment } from '../runtime/contract.ts';

export interface LeaderPoll<Id> {
  /** The id of the node that waits, for the error message. */
  readonly id: string;
  readonly environment: Pick<Environment, 'now' | 'setTimer'>;
  readonly deadlineMs: number;
  readonly intervalMs: number;
  /** Returns the leader if the node knows one. Throws to end the wait. */
  readonly leader: () => Id | undefined;
}

/** Resolves to the leader as soon as one is known. Rejects with `no-leader` at the deadline. */
export function pollForLeader<Id>(options: LeaderPoll<Id>): Promise<Id> {
  const { id, environment, deadlineMs, intervalMs } = options;
  return new Promise((resolve, reject) => {
    const poll = (): void => {
      try {
        const leader = options.leader();
        if (leader !== undefined) resolve(leader);
        else if (environment.now() < deadlineMs) environment.setTimer(intervalMs, poll);
        else reject(new HoldfastError('no-leader', `${id} knows no leader yet: check its peers`));
      } catch (error) {
        reject(error);
      }
    };
    poll();
  });
}
