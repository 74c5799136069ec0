/** Identical replicas in the simulator: random runs, and the situations that have shown bugs. */
import assert from 'node:assert/strict';
import { runReplicas, type ReplicaRunResult } from '../../jepsen-lite/replicas/run.ts';
import type { Change, Scenario } from '../../jepsen-lite/replicas/scenario.ts';
import { testInThirds } from '../support/thirds.ts';
import { runJepsenLite } from './support/run-jepsen-lite.ts';

const test = testInThirds();
const isLong = process.env['HOLDFAST_LONG'] !== undefined;
const skip = !isLong;
const isQuick = process.env['TEST_QUICK'] === '1';

const PLAIN: Partial<Scenario> = {
  size: 3,
  voters: 3,
  zones: 1,
  isOlder: false,
  reusesAddresses: false,
  startMs: 1_000,
  staleMs: 500,
  omitted: 0,
  fillMs: 0,
  neighborSize: 0,
  isInMemory: false,
  recovers: true,
};

async function passes(seed: number, scenario: Partial<Scenario> = {}): Promise<ReplicaRunResult> {
  const result = await runReplicas({ seed, scenario });
  assert.equal(result.violation, undefined, `seed ${seed}: ${result.violation?.message}`);
  return result;
}

/** A service of three replicas is created, and then changed, without faults. */
function calm(changes: readonly Change[], more: Partial<Scenario> = {}): Partial<Scenario> {
  const steps = [{ type: 'create' } as const, ...changes].map((change) => ({
    change,
    faultsMs: 0,
  }));
  return { ...PLAIN, steps, ...more };
}

test('[KIT-430] random runs of replicas pass, and meet the situations that matter', async () => {
  const rare = [
    'addressReused',
    'bootstrappedAgain',
    'majorityLost',
    'releaseRejected',
    'rollback',
  ];
  let missing = isLong
    ? [...rare, 'resumed', 'storeEmptied', 'partition', 'serviceDrained']
    : ['bootstrapped'];
  for (let seed = 1; seed <= (isLong ? 50 : 2); seed++) {
    const { situations, operations } = await passes(seed);
    assert.ok(operations > 0);
    missing = missing.filter((name) => !Object.hasOwn(situations, name));
    if (isQuick && missing.length === 0) break;
  }
  assert.deepEqual(missing, []);
});

test('[KIT-430] a seed of replicas gives the same run each time', { skip }, async () => {
  for (const seed of [3, 4, 5]) assert.deepEqual(await passes(seed), await passes(seed));
});

test('[KIT-430] the command replicas replays a seed with its log', { skip }, async () => {
  const { code, stdout } = await runJepsenLite('replicas', '--seeds', '1', '--log');
  assert.match(stdout, /-- committed: voters r\d/);
  assert.match(stdout, /^1 run, 0 violations, \d+ s simulated$/m);
  assert.equal(code, 0);
});

test('[REPLICA-1] replicas bootstrap though each result lists a random few', async () => {
  await passes(1, calm([], { size: 4, omitted: 0.9 }));
});

test('[REPLICA-1] an address that times out is forgotten once discovery drops it', async () => {
  const lost = calm([{ type: 'disaster', survivors: 0 }], { staleMs: 5_000, patienceMs: 60_000 });
  const { situations } = await passes(1, lost);
  assert.equal(situations['bootstrappedAgain'], 1);
});

test('[REPLICA-71] two services that deploy in one pool of addresses stay apart', async () => {
  const deploy = { type: 'deploy', surge: 0.25, isOlder: false } as const;
  const pool = { neighborSize: 2, reusesAddresses: true, staleMs: 5_000 };
  for (let seed = 1; seed <= 30; seed++) {
    const { situations } = await passes(seed, calm([deploy], pool));
    if (situations['otherServiceReached'] && !situations['beyondAssumption']) return;
  }
  assert.fail('no replica has reached the other service');
});

test('[REPLICA-72] a replaced cluster yields to its restore', async () => {
  const { situations } = await passes(1, calm([{ type: 'restore' }]));
  assert.ok(situations['outdated']! >= 3);
});

test('[REPLICA-73] a spare that returns first bootstraps nothing', async () => {
  const { situations } = await passes(1, calm([{ type: 'blackout' }]));
  assert.deepEqual([situations['bootstrappedAgain'], situations['spareReturned']], [undefined, 1]);
});

test('[REPLICA-74] of three copies of a store, two stop', async () => {
  const { situations } = await passes(1, calm([{ type: 'copy' }], { size: 1, voters: 1 }));
  assert.ok(situations['outdated']! >= 2);
});

test('[REPLICA-74] of two copies one waits, if only its discovery lists both', async () => {
  assert.equal((await passes(1442)).situations['copy'], 1);
});

test('[REPLICA-121] a release that crashes costs a single replica nothing', async () => {
  const release = { surge: 1, crashMs: 1_000, minReadyMs: 5_000, rollbackMs: 20_000 };
  const changes = [{ type: 'badRelease', ...release } as const];
  const { situations } = await passes(1, calm(changes, { size: 1, voters: 1 }));
  assert.deepEqual([situations['resumed']! > 0, situations['majorityLost']], [true, undefined]);
});

test('[REPLICA-122] [DURABLE-4] two of three stores serve after a stop and a crash', async () => {
  const { situations } = await passes(1, calm([{ type: 'reboot' }]));
  assert.deepEqual([situations['voteKept']! > 0, situations['majorityLost']], [true, undefined]);
});

test('[DURABLE-2] empty replicas behind a hidden partition begin no cluster', async () => {
  const { situations } = await passes(1, calm([{ type: 'hiddenPartition' }]));
  assert.deepEqual(
    [situations['hiddenPartition'], situations['bootstrappedAgain']],
    [1, undefined],
  );
});

test('[DURABLE-2] [DURABLE-4] a first start gets past its obstacles', async () => {
  for (const obstacle of ['oneAtATime', 'oldProcesses'] as const) {
    const steps = [{ change: { type: 'create', obstacle } as const, faultsMs: 0 }];
    assert.equal((await passes(1, { ...PLAIN, steps })).situations[obstacle], 1);
  }
});

test('[DURABLE-3] survivors wait for a person, and all join the one that recovers', async () => {
  const lost = calm([{ type: 'disaster' }], { size: 5, patienceMs: 120_000 });
  const { recover, majorityLost, bootstrappedAgain } = (await passes(1, lost)).situations;
  assert.deepEqual([majorityLost, recover, bootstrappedAgain], [1, 1, undefined]);
});

test('[DURABLE-6] a replica at the former address of its lost leader names a command', async () => {
  assert.ok('majorityLost' in (await passes(106)).situations);
});
