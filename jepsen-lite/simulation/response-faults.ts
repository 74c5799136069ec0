/**
 * Loses responses to clients after the node has done the work, or delivers them twice. So clients
 * retry every kind of call: writes, batches, unlocks, renewals and watches.
 */
import { finishes, type Response } from '../../src/protocol/index.ts';
import type { RandomSource } from './random.ts';

export interface ResponseFault {
  /**
   * `repeated`: the response arrives again after the delay. `lost`: it and all later responses are
   * lost, and the connection breaks after the delay.
   */
  readonly type: 'lost' | 'repeated';
  readonly delayMs: number;
}

/** The share of the responses that each of the two faults hits. A run draws it from this range. */
const SHARE = { least: 0.01, most: 0.2 };
/**
 * The range of a fault's delay, in election timeouts. A long delay leaves time for a snapshot or a
 * new leader.
 */
const DELAY = { least: 0.002, most: 3 };

/** Returns the function that draws the fault of each response of a run. */
export function responseFaults(
  dice: RandomSource,
  electionTimeoutMs: number,
): (response: Response) => ResponseFault | undefined {
  const share = dice.magnitude(SHARE.least, SHARE.most);
  return (response) => {
    const mayRepeat = response.type === 'watchEvents' || finishes(response);
    const type = dice.chance(share) ? 'lost' : mayRepeat && dice.chance(share) && 'repeated';
    if (type === false) return undefined;
    return { type, delayMs: electionTimeoutMs * dice.magnitude(DELAY.least, DELAY.most) };
  };
}
