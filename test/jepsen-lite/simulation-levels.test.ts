/** Simulated clusters whose nodes are upgraded one by one, until the level rises. */
import assert from 'node:assert/strict';
import { levelFor } from '../../src/base/index.ts';
import type { Fault, UpgradeFault } from '../../jepsen-lite/faults/fault.ts';
import { drawUpgrades } from '../../jepsen-lite/faults/upgrades.ts';
import { drawConfiguration } from '../../jepsen-lite/simulation/configuration.ts';
import { LevelSafety } from '../../jepsen-lite/simulation/level-safety.ts';
import { RandomSource, createRandom } from '../../jepsen-lite/simulation/random.ts';
import { formatReplay, parseReplay } from '../../jepsen-lite/simulation/replay-file.ts';
import type { RunRecord } from '../../jepsen-lite/simulation/run-record.ts';
import { outcomeOf } from '../../jepsen-lite/simulation/outcome.ts';
import { runSimulation } from '../../jepsen-lite/simulation/run.ts';
import { Sometimes } from '../../jepsen-lite/simulation/sometimes.ts';
import { StateSafety } from '../../jepsen-lite/simulation/state-safety.ts';
import { Violations } from '../../jepsen-lite/simulation/violations.ts';
import type { Membership } from '../../src/raft/index.ts';
import { testInThirds } from '../support/thirds.ts';

const test = testInThirds();
const SEED = 5;
const NODES = ['n1', 'n2', 'n3'];
const RAISE: Fault = { type: 'raiseLevel', atMs: 1_200, forMs: 0 };
const drawn = drawConfiguration(SEED, { workload: 'levels', nodes: 3, faultsMs: 1_500 });
const configuration = {
  ...drawn,
  settings: { ...drawn.settings, electionTimeoutMs: 150, heartbeatMs: 30, levelDelayMs: 200 },
  newestLevels: [1, 1, 1],
};

function upgrade(node: string, atMs: number, what: Partial<UpgradeFault> = {}): Fault {
  const other = { newestLevel: 2, holdsLevel: false, power: false };
  return { type: 'upgrade', atMs, forMs: 50, node, ...other, ...what };
}

async function runOf(faults: readonly Fault[]): Promise<RunRecord> {
  const { record } = await runSimulation({ seed: SEED, configuration, faults });
  assert.equal(outcomeOf(record), 'passed', record.violation?.message);
  return record;
}

test('[JEPSEN-25] the level rises once all nodes are upgraded, and not before', async () => {
  const upgrades = NODES.map((node, i) => upgrade(node, 100 + 200 * i));
  assert.equal((await runOf(upgrades)).sometimes.levelRaised, 1);
  const { sometimes } = await runOf([...upgrades.slice(1), RAISE]);
  assert.deepEqual([sometimes.levelRaised, sometimes.levelRaisedByHand], [0, 0]);
});

test('[JEPSEN-25] a node that holds the level can go back; an operator raises it', async () => {
  const holdsLevel = true;
  const back = upgrade('n1', 300, { newestLevel: 1 });
  const held = NODES.map((node, i) => upgrade(node, 450 + 100 * i, { holdsLevel }));
  const first = upgrade('n1', 100, { holdsLevel });
  const { sometimes } = await runOf([first, back, ...held, RAISE]);
  assert.deepEqual([sometimes.releaseTakenBack, sometimes.levelRaisedByHand], [1, 1]);
  assert.equal((await runOf([first, back, ...held])).sometimes.levelRaised, 0);
  const rejected = (await runOf([upgrade('n1', 100), back])).faults[1];
  assert.match(rejected?.note ?? '', /^not carried out: the level could rise while n1 is away$/);
});

test('[JEPSEN-25] many seeds found a mixed cluster, and upgrade it', () => {
  const kinds = new Set<string>();
  let mixed = 0;
  for (let seed = 1; seed <= 200; seed++) {
    const { newestLevels, nodes, mix = [] } = drawConfiguration(seed);
    if (newestLevels === undefined) continue;
    mixed += 1;
    const needsMachines = mix.some(({ workload }) => workload === 'machine-jobs');
    const older = needsMachines ? levelFor('hostedMachines') : 1;
    assert.ok(newestLevels.length === nodes && newestLevels.includes(older));
    const targets = { nodes: NODES, faultsMs: 10_000, electionTimeoutMs: 150 };
    for (const fault of drawUpgrades(new RandomSource(createRandom(seed)), targets)) {
      kinds.add(fault.type);
      assert.ok(fault.atMs >= 0 && fault.atMs < 10_000);
    }
  }
  assert.ok(mixed > 50, `${mixed} of 200`);
  assert.deepEqual([...kinds].toSorted(), ['raiseLevel', 'upgrade']);
});

test('[KIT-3] a replay file keeps upgrades, and must name existing levels', () => {
  const schedule = { seed: SEED, configuration, faults: [upgrade('n1', 1), RAISE], operations: [] };
  const text = formatReplay(schedule);
  assert.deepEqual(parseReplay(text), { version: 1, ...schedule });
  const newer = text.replace('"newestLevel":2', '"newestLevel":99');
  assert.throws(() => parseReplay(newer), { message: /^faults\.0\.newestLevel: / });
});

/** The check that finds a violation in these steps. */
function foundBy(act: (levels: LevelSafety, state: StateSafety) => void): string | undefined {
  const violations = new Violations(() => 0);
  act(new LevelSafety(violations, new Sometimes()), new StateSafety(violations));
  return violations.first?.check;
}

/** The highest level that each node knows. */
function knownBy(older: string): (id: string) => number {
  return (id) => (id === older ? 1 : 2);
}

/** Learns of a level after two nodes rose at entry 5. */
function reportedAt(
  index: number,
  level: number,
): (levels: LevelSafety, state: StateSafety) => void {
  return (_, state) => {
    state.levelLearned('a', 5, 2);
    state.levelLearned('b', 5, 2);
    state.levelLearned(index === 5 ? 'b' : 'c', index, level);
  };
}

test('[CHECK-26] a level that a member does not know, or that parts replicas, is found', () => {
  const membership = { level: 2, members: { a: {}, b: {} } } as unknown as Membership;
  assert.equal(
    foundBy((levels) => levels.written('a', membership, knownBy('c'))),
    undefined,
  );
  for (const older of ['a', 'b']) {
    assert.equal(
      foundBy((levels) => levels.written('a', membership, knownBy(older))),
      'level-known',
    );
  }
  assert.equal(
    foundBy((levels) => levels.applied('a', 1, 2, 2)),
    undefined,
  );
  assert.equal(
    foundBy((levels) => levels.applied('a', 1, 2, 1)),
    'level-command',
  );
  assert.equal(foundBy(reportedAt(5, 2)), undefined);
  assert.equal(foundBy(reportedAt(5, 1)), 'level');
  assert.equal(foundBy(reportedAt(6, 2)), 'level');
});
