/** The checks and faults that find a bug without waiting for its harm. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { drawConfiguration } from '../../jepsen-lite/simulation/configuration.ts';
import { faultsOf } from '../../jepsen-lite/simulation/fault-plan.ts';
import { registryApplication } from '../../jepsen-lite/simulation/application.ts';
import { SnapshotReplay } from '../../jepsen-lite/simulation/snapshot-replay.ts';
import type { ApplyContext } from '../../src/node/index.ts';

/** Sums its commands, and is wrong in the given way. */
function summing(mistake?: 'reads late' | 'forgets') {
  let sum = 0;
  async function* chunksOf(atCall: number): AsyncGenerator<Uint8Array> {
    yield Uint8Array.of(mistake === 'reads late' ? sum : atCall);
  }
  const stateMachine = {
    apply: (command: Uint8Array) => Uint8Array.of((sum += command[0]!)),
    query: () => Uint8Array.of(sum),
    snapshot: () => chunksOf(sum),
    async restore(chunks: AsyncIterable<Uint8Array>) {
      for await (const [value = 0] of chunks) sum = mistake === 'forgets' ? 0 : value;
    },
  };
  return { stateMachine, hash: async () => String(sum) };
}

test('[JEPSEN-790] a restored state must continue like the one that was saved', async () => {
  const replay = new SnapshotReplay();
  for (const index of [1, 2, 3])
    replay.add({ command: Uint8Array.of(1), context: { index } as ApplyContext });
  assert.equal(await replay.run(() => summing()), undefined);
  assert.equal(await replay.run(() => registryApplication({})), undefined);
  assert.match((await replay.run(() => summing('reads late')))!, /another result for entry 1$/);
  assert.match((await replay.run(() => summing('forgets')))!, /another result for entry 2$/);
});

test('[JEPSEN-791] with the groups member and partition, changes lose their leader', () => {
  const overrides = { workload: 'register', nodes: 3, faults: ['member', 'partition'] } as const;
  const configuration = drawConfiguration(1, overrides);
  const faults = faultsOf(1, configuration, {});
  const nearMs = 0.16 * configuration.settings.electionTimeoutMs!;
  const cuts = faults.filter((one) => one.type === 'partition' && one.shape === 'leader');
  const interrupted = faults.filter(
    ({ type, atMs }) =>
      type === 'membership' && cuts.some((cut) => Math.abs(cut.atMs - atMs) < nearMs),
  );
  assert.ok(interrupted.length >= 3, `${interrupted.length} changes are interrupted`);
});
