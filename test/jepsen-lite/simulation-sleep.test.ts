/** Clients of a simulated cluster whose machines sleep while they hold locks. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { holdsOf } from '../../jepsen-lite/checkers/holds.ts';
import { outcomeOf } from '../../jepsen-lite/simulation/outcome.ts';
import { runSimulation } from '../../jepsen-lite/simulation/run.ts';

/** Whether a holder slept until another session had its lock. */
async function isTakenFromSleeper(seed: number): Promise<boolean> {
  const overrides = { workload: 'lock', nodes: 1, clients: 4, faultsMs: 20_000, extras: [] };
  const { record } = await runSimulation({ seed, overrides, faults: [] });
  assert.equal(outcomeOf(record), 'passed', record.violation?.message);
  const { history } = record;
  // Without faults, only sleep ends a session that is renewed in the background.
  const renewedByHand = new Set(
    history
      .filter(({ f, type }) => f === 'keep-alive' && type === 'ok')
      .map(({ value }) => JSON.stringify(value)),
  );
  const holds = holdsOf(history);
  const lost = holds.filter(({ end, grant }) => {
    const { session } = grant.value as { session: number };
    return end?.f === 'lost' && !renewedByHand.has(JSON.stringify({ session }));
  });
  return lost.some(({ key, toNs, end }) =>
    holds.some((other) => other.key === key && other.fromNs > toNs && other.fromNs < end!.call),
  );
}

test('[JEPSEN-300] a holder that sleeps loses its lock and learns that', async () => {
  // Chance decides who sleeps, and who waits meanwhile.
  let seed = 1;
  while (seed <= 8 && !(await isTakenFromSleeper(seed))) seed++;
  assert.ok(seed <= 8, 'no lock was taken from a holder that slept');
});
