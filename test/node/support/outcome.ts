/** Awaits a call of a node on virtual time. */
import assert from 'node:assert/strict';
import { HoldfastError } from '../../../src/base/index.ts';
import type { Cluster } from './cluster.ts';

/** Runs the world until the promise settles; an error's code and outcome, or 'done'. */
export async function outcomeOf(cluster: Cluster, promise: Promise<unknown>): Promise<string> {
  let outcome = '';
  const watched = (async () => {
    try {
      await promise;
      outcome = 'done';
    } catch (error) {
      assert.ok(error instanceof HoldfastError);
      outcome = `${error.code} ${error.outcome}: ${error.message}`;
    }
  })();
  await cluster.world.until('it is decided', () => outcome !== '');
  await watched;
  return outcome;
}
