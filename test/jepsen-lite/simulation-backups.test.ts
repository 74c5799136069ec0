/** Replicas with automatic backups in the simulator: each story, and seeds with rare timings. */
import assert from 'node:assert/strict';
import { runBackups } from '../../jepsen-lite/replicas/backups/run.ts';
import type { ReplicaRunResult } from '../../jepsen-lite/replicas/run.ts';
import { testInThirds } from '../support/thirds.ts';
import { runJepsenLite } from './support/run-jepsen-lite.ts';

const test = testInThirds();
const SITUATIONS = [
  'restored',
  'restoredFinal',
  'storageAway',
  'storageFaults',
  'ownerReturns',
  'throttled',
  'yielded',
  'secretRejected',
  'reverted',
  'shortGrace',
  'copies',
];

async function passes(seed: number): Promise<ReplicaRunResult> {
  const result = await runBackups({ seed });
  assert.equal(result.violation, undefined, `seed ${seed}: ${result.violation?.message}`);
  return result;
}

test('[KIT-431] [AUTO-8] each story passes, and a seed repeats its run', async () => {
  const options = ['--backups', '--seeds', '1..21', '-w', 'json'];
  const { code, stdout } = await runJepsenLite('replicas', ...options);
  assert.equal(code, 0, stdout);
  const lines = stdout.trim().split('\n');
  const { situations } = JSON.parse(lines.at(-1)!);
  for (const name of SITUATIONS) assert.ok(name in situations, name);
  assert.equal(JSON.parse(lines[1]!).traceHash, (await passes(2)).traceHash);
});

test('[AUTO-4] killed replicas return although a probe ends each start', async () => {
  assert.ok('startLimited' in (await passes(28)).situations);
});

const SEEDS = {
  '[AUTO-2] a former leader is elected during the final backup': 78,
  '[AUTO-7] a sealed leader wakes beside the next cluster': 41,
  '[AUTO-7] a deposed leader wakes after the final backup': 39,
  '[AUTO-2] a replica stops while its first call to the storage has no response': 368,
  '[AUTO-2] the last offer of a spare that has drained is lost': 1835,
  '[DURABLE-3] the replica that has begun a cluster recovers it': 162,
  '[AUTO-7] only a spare is left of replicas that have yielded to a stopped cluster': 1380,
};
for (const [name, seed] of Object.entries(SEEDS)) test(name, async () => void (await passes(seed)));
