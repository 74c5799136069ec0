/** Processes that share one store, in the simulator. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runOneMachine } from '../../jepsen-lite/one-machine/run.ts';
import { runJepsenLite } from './support/run-jepsen-lite.ts';

const isFull = process.env['HOLDFAST_LONG'] === '1' && process.env['TEST_QUICK'] !== '1';
const SEEDS = isFull ? 16 : 10;
const MAX_SEEDS = 100;

test('[SHARE-1] [SHARE-2] [SHARE-7] [SHARE-11] runs pass, and meet what matters', async () => {
  let missing = [
    'deployCutShort',
    'deployInTime',
    'faultInTakeover',
    'firstStartCutShort',
    'foreignNodeDialed',
    'killAll',
    'killedInDrain',
    'killedInStop',
    'longFreeze',
    'nodeFailed',
    'reverted',
    'stopAll',
  ];
  for (let seed = 1; seed <= (missing.length > 0 ? MAX_SEEDS : SEEDS); seed++) {
    const { violation, situations } = await runOneMachine({ seed });
    assert.equal(violation, undefined, `seed ${seed}: ${violation?.message}`);
    missing = missing.filter((name) => !(name in situations));
  }
  assert.deepEqual(missing, []);
});

test('[KIT-435] the command `one-machine` repeats the run of a seed', async () => {
  const { traceHash, operations } = await runOneMachine({ seed: 2 });
  const { code, stdout } = await runJepsenLite('-w', 'json', 'one-machine', '--seeds', '2');
  assert.equal(code, 0);
  assert.ok(operations > 0);
  assert.equal(JSON.parse(stdout.split('\n')[0]!).traceHash, traceHash);
});
