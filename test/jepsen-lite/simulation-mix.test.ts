/** Several workloads on the cluster of one run. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EXTRAS } from '../../jepsen-lite/faults/extras.ts';
import {
  drawConfiguration,
  lastClient,
  sharesOf,
  type Configuration,
} from '../../jepsen-lite/simulation/configuration.ts';
import { faultsOf } from '../../jepsen-lite/simulation/fault-plan.ts';
import { outcomeOf } from '../../jepsen-lite/simulation/outcome.ts';
import { Recorder } from '../../jepsen-lite/simulation/recorder.ts';
import { formatReplay, parseReplay } from '../../jepsen-lite/simulation/replay-file.ts';
import {
  evaluateAll,
  recordedIn,
  workloadsOf,
} from '../../jepsen-lite/simulation/run-workloads.ts';
import { runSimulation } from '../../jepsen-lite/simulation/run.ts';
import { shrink } from '../../jepsen-lite/simulation/shrink.ts';
import { World } from '../../jepsen-lite/simulation/world.ts';
import { simulatedWorkloads } from '../../jepsen-lite/workloads/index.ts';

const SEEDS = Array.from({ length: 180 }, (_, i) => i + 1);
const ONLY_BY_NAME = ['compare-and-swap', 'overload', 'lookups', 'lead', 'contention'];
const configuration = {
  ...drawConfiguration(1, { workload: 'etcd', nodes: 1, clients: 5, faultsMs: 3_000, extras: [] }),
  workload: 'mixed',
  mix: [
    { workload: 'register', clients: [0, 1], pace: 1, untilMs: 2_000, callsPerSecond: 10 },
    { workload: 'compare-and-swap', clients: [2, 3], pace: 20, atMs: 1_000 },
    { workload: 'semaphore', clients: [4], pace: 1, atMs: 2_500 },
  ],
};
const isNeeded = ({ workload }: { workload: string }): boolean => workload === 'compare-and-swap';
const mixed = runSimulation({ seed: 1, configuration, faults: [] });

test('[KIT-770] seeds choose several workloads, and each workload and extra comes up', () => {
  const drawn = SEEDS.map((seed) => drawConfiguration(seed));
  const names = drawn.flatMap((one) => sharesOf(one).map(({ workload }) => workload));
  assert.ok(names.length > 5 * SEEDS.length, `${names.length} workloads`);
  for (const [name, create] of Object.entries(simulatedWorkloads)) {
    const isInMix = create().mustFail === undefined && !ONLY_BY_NAME.includes(name);
    assert.equal(names.includes(name), isInMix, name);
  }
  for (const extra of EXTRAS) {
    const candidates = extra === 'busy' ? [drawConfiguration(57)] : drawn.slice(0, 10);
    assert.ok(
      candidates.some(({ extras }) => extras?.includes(extra)),
      extra,
    );
  }
  assert.equal(drawConfiguration(1, { workload: 'lock' }).mix, undefined);
  for (const seed of SEEDS) assert.equal(drawConfiguration(seed, { clients: 5 }).clients, 5);
});

const has = (one: Configuration, ...names: string[]): boolean =>
  names.every((name) => sharesOf(one).some(({ workload }) => workload === name));
const drills = (one: Configuration, ...names: string[]): boolean =>
  has(one, ...names) && one.nodes >= 3 && !one.newestLevels && !one.extras?.includes('founding');

test('[JEPSEN-490] any 18 seeds in a row have each reserved turn, fit for its drills', () => {
  const drawn = SEEDS.map((seed) => drawConfiguration(seed));
  const turns: Record<string, (one: Configuration) => boolean> = {
    commands: (one) => has(one, 'commands'),
    holds: (one) => drills(one, 'holds'),
    jobs: (one) => drills(one, 'jobs'),
    paths: (one) => drills(one, 'write-paths', 'machine-paths', 'renewals'),
    upgrade: (one) => has(one, 'levels', 'machine-counters') && one.newestLevels !== undefined,
  };
  for (let from = 0; from + 18 <= drawn.length; from++) {
    for (const [name, isTurn] of Object.entries(turns)) {
      assert.ok(drawn.slice(from, from + 18).some(isTurn), `${name} from seed ${from + 1}`);
    }
  }
});

test('[KIT-770] `registry` is in each run whose cluster is sure to get its calls', () => {
  for (const seed of SEEDS) {
    const drawn = drawConfiguration(seed);
    const hasMachines = workloadsOf(drawn).some(({ workload }) => workload.machines);
    const mayStayOld = drawn.newestLevels !== undefined && !hasMachines;
    assert.ok(has(drawn, 'registry') || has(drawn, 'commands') || mayStayOld, `seed ${seed}`);
  }
});

test('[KIT-770] `registry` waits until an upgraded cluster has the newest level', async () => {
  const upgraded = {
    ...configuration,
    newestLevels: [3],
    settings: { ...configuration.settings, levelDelayMs: 8_000 },
    mix: [{ workload: 'registry', clients: [0], pace: 1 }],
  };
  const faults = faultsOf(1, upgraded, {}).filter(({ type }) => type === 'upgrade');
  const { record } = await runSimulation({ seed: 1, configuration: upgraded, faults });
  assert.equal(outcomeOf(record), 'passed', record.violation?.message);
  assert.ok(record.history.every(({ error }) => error !== 'invalid-command'));
});

test('[KIT-770] a fault of a client hits one client of each workload', () => {
  const all = SEEDS.map((seed) => faultsOf(seed, configuration, {}));
  const cuts = all.flat().flatMap((fault) => (fault.type === 'clientCut' ? fault.client : []));
  const hits = configuration.mix.map(
    ({ clients }) => cuts.filter((one) => clients.includes(one)).length,
  );
  assert.ok(cuts.length > 0);
  assert.deepEqual(hits, [cuts.length / 3, cuts.length / 3, cuts.length / 3]);
});

test('[KIT-770] each workload works in its own time and at its own rate', async () => {
  const { record, schedule } = await mixed;
  assert.equal(outcomeOf(record), 'passed', record.violation?.message);
  assert.equal(record.workload.name, 'register+compare-and-swap+semaphore');
  const { fromMs } = record.phases.find(({ name }) => name === 'safety')!;
  const [early, late] = configuration.mix.map(({ clients }) =>
    schedule.operations
      .filter(({ client }) => clients.includes(client))
      .map(({ atMs }) => atMs - fromMs),
  );
  assert.ok(Math.max(...early!) < 2_000 && Math.min(...late!) > 999);
  assert.ok(early!.length > 10 && early!.length < 60, `${early!.length} calls`);
});

test('[KIT-771] checkers see the calls of their workload only, and name it', () => {
  const whole = new Recorder(new World(), undefined);
  const all = workloadsOf(configuration)
    .slice(0, 2)
    .map((one) => recordedIn(whole, one));
  const add = (at: number, f: string, rest: object): void => {
    const call = 2 * whole.size;
    const times = { call, return: call + 1 };
    all[at]!.recorder.begin({
      process: at,
      f,
      key: 'k',
      type: 'ok',
      output: null,
      ...times,
      ...rest,
    });
  };
  add(0, 'put', { value: 'a' });
  add(1, 'put', { value: 'b' });
  add(0, 'get', { output: 'a' });
  assert.equal(evaluateAll(all, whole.history()).broken, undefined);
  add(1, 'get', { output: 'a' });
  const { message, operations } = evaluateAll(all, whole.history()).broken!;
  assert.match(message, /^workload compare-and-swap: /);
  assert.ok(operations.includes(3) && operations.every((at) => at % 2 === 1), operations.join());
});

test('[KIT-771] [KIT-3] a run with several workloads repeats from its file', async () => {
  const { record, schedule } = await mixed;
  const text = formatReplay(schedule);
  assert.equal((await runSimulation(parseReplay(text))).record.traceHash, record.traceHash);
  assert.throws(
    () => parseReplay(text.replace('[2,3]', '[2,5]')),
    /mix\.1\.clients: there is no client 5/,
  );
  assert.throws(() => parseReplay(text.replace('[2,3]', '[1,3]')), /client 1 is listed twice/);
});

test('[KIT-771] [KIT-2] shrinking leaves out the workloads that are not needed', async () => {
  const { record, schedule } = await mixed;
  const violation = { check: 'any', message: '', atMs: 3_000, nodes: [], operations: [] };
  const failing = { ...record, violation };
  const shrunk = await shrink(
    { record: failing, schedule },
    {
      maxRuns: 2,
      run: (trial) => {
        const fails = sharesOf(trial.configuration).some(isNeeded);
        return Promise.resolve({ record: fails ? failing : record, schedule: trial });
      },
    },
  );
  assert.deepEqual(shrunk.schedule.configuration.mix, configuration.mix.filter(isNeeded));
  const clients = new Set(shrunk.schedule.operations.map(({ client }) => client));
  assert.deepEqual(clients, new Set([2, 3, lastClient(configuration)]));
  assert.equal(outcomeOf((await runSimulation(shrunk.schedule)).record), 'passed');
});
