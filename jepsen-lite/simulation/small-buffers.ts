/** Shrinks some of a node's buffers for clients, so that the code for full ones runs often. */
import type { ServiceLimits } from '../../src/server/index.ts';
import { isDue } from './rotation.ts';

const LEAST = {
  // A watch falls back to the history after each message.
  watchWindowBytes: 1,
  // Each revision is a message of its own, and is read from the history in steps.
  watchSliceBytes: 1,
  // A watch without events gets progress marks.
  watchMarkRevisions: 3,
} satisfies Partial<ServiceLimits>;
/** Each is small in one seed of this many. */
const PERIOD = 2;

export function drawSmallBuffers(seed: number): Partial<ServiceLimits> {
  return Object.fromEntries(Object.entries(LEAST).filter(([name]) => isDue(seed, name, PERIOD)));
}
