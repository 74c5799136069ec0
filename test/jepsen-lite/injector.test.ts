/** Applies each kind of fault alone to a quiet cluster, and checks that it changes the history. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { DiskFault, Fault } from '../../jepsen-lite/faults/fault.ts';
import { drawConfiguration } from '../../jepsen-lite/simulation/configuration.ts';
import type { NodeTimeline } from '../../jepsen-lite/simulation/run-record.ts';
import { outcomeOf } from '../../jepsen-lite/simulation/outcome.ts';
import { runSimulation } from '../../jepsen-lite/simulation/run.ts';
import { NEWEST_LEVEL } from '../../src/base/index.ts';

const SEED = 5;
const drawn = drawConfiguration(SEED, { workload: 'register', nodes: 3, faultsMs: 600 });
const configuration = {
  ...drawn,
  clients: 2,
  pinnedClients: [false, false],
  pace: 0.5,
  settings: { ...drawn.settings, electionTimeoutMs: 150, heartbeatMs: 30, tickMs: 15 },
};

/** The calls and results of all clients, with their times. */
async function historyUnder(...faults: readonly Fault[]): Promise<string> {
  const { record } = await runSimulation({ seed: SEED, configuration, faults });
  assert.equal(outcomeOf(record), 'passed', record.violation?.message);
  return JSON.stringify(record.history);
}

/** The configuration that this seed draws. */
const { record: quietRun } = await runSimulation({ seed: SEED, configuration, faults: [] });
const ledFrom = ({ role }: NodeTimeline): number =>
  role.find(([, value]) => value === 'leader')?.[0] ?? Infinity;
const [LEADER = '', FOLLOWER = ''] = quietRun.nodes
  .toSorted((a, b) => ledFrom(a) - ledFrom(b))
  .map(({ node }) => node);
const when = { atMs: 150, forMs: 300 };
const later = { atMs: 350, forMs: 100 };
const node = 'leader';
const calm = { loss: 0, duplicate: 0, delayMs: 0, corrupt: 0 };

function disk(how: DiskFault['how']): Fault {
  return { type: 'disk', ...when, node, how };
}

/** At least one fault of every kind. */
const FAULTS: Readonly<Record<Fault['type'], readonly Fault[]>> = {
  partition: [{ type: 'partition', ...when, shape: 'leader', links: [], flapMs: 0 }],
  weather: [
    { type: 'weather', ...when, ...calm, loss: 0.3 },
    { type: 'weather', ...when, ...calm, duplicate: 0.5 },
    { type: 'weather', ...when, ...calm, delayMs: 60 },
    { type: 'weather', ...when, ...calm, corrupt: 0.2 },
  ],
  slowLink: [{ type: 'slowLink', ...when, from: LEADER, to: FOLLOWER, delayMs: 50 }],
  crash: [
    { type: 'crash', ...when, node, whilePending: false, power: false },
    { type: 'crash', ...when, node, whilePending: true, power: true },
  ],
  powerLoss: [{ type: 'powerLoss', ...when }],
  pause: [{ type: 'pause', ...when, node }],
  busy: [{ type: 'busy', ...when, node, iterationMs: 60 }],
  clientPause: [{ type: 'clientPause', ...when, client: 1 }],
  clientCut: [{ type: 'clientCut', ...when, client: 0, how: 'reset' }],
  clockRate: [{ type: 'clockRate', ...when, node, rate: 0.5 }],
  clockJump: [{ type: 'clockJump', ...when, node, byMs: 3_000 }],
  // This fault must have no effect, which a separate test checks.
  clockLeap: [],
  disk: [
    disk({ type: 'slow', latencyMs: 90 }),
    disk({ type: 'stuck' }),
    disk({ type: 'full' }),
    disk({ type: 'error', written: false }),
  ],
  damage: [
    { type: 'damage', ...when, node, how: 'misdirected', where: 0 },
    { type: 'damage', ...when, node, how: 'journal', where: 0 },
  ],
  wipe: [{ type: 'wipe', ...when, node }],
  oldDisk: [{ type: 'oldDisk', atMs: 150, forMs: 40, node: FOLLOWER }],
  membership: [
    { type: 'membership', ...when, node, how: 'remove' },
    { type: 'membership', ...when, node, how: 'demote' },
    { type: 'membership', ...when, node: 'n4', how: 'join' },
  ],
  // These have their own tests.
  holderPause: [],
  move: [],
  dns: [],
  copy: [],
  certificate: [],
  frozenOwner: [{ type: 'frozenOwner', ...when, node }],
  backup: [],
  fullMemory: [],
  settings: [
    {
      type: 'settings',
      ...when,
      node,
      settings: { electionTimeoutMs: 600, heartbeatMs: 30, tickMs: 15 },
    },
  ],
  apply: [{ type: 'apply', ...when, node }],
  reinstall: [{ type: 'reinstall', ...when, node }],
  address: [{ type: 'address', ...when, node, isNew: true, peers: 'none' }],
  transfer: [{ type: 'transfer', ...when, to: FOLLOWER }],
  upgrade: [
    { type: 'upgrade', ...when, node, newestLevel: NEWEST_LEVEL, holdsLevel: false, power: false },
  ],
  // This cluster knows no higher level; tests of mixed clusters cover it.
  raiseLevel: [],
};

test('[JEPSEN-20] every fault has an effect', async () => {
  const quiet = await historyUnder();
  assert.equal(await historyUnder(), quiet);
  const idle: string[] = [];
  for (const fault of Object.values(FAULTS).flat()) {
    // Damage on a disk shows when the data is read again.
    const restart: Fault[] =
      fault.type === 'damage'
        ? [{ type: 'crash', ...later, node, whilePending: false, power: false }]
        : [];
    const without = restart.length === 0 ? quiet : await historyUnder(...restart);
    if ((await historyUnder(fault, ...restart)) === without) idle.push(JSON.stringify(fault));
  }
  assert.deepEqual(idle, []);
});

test('[JEPSEN-320] a clock that leaps alone changes nothing that clients see', async () => {
  const quiet = await historyUnder();
  for (const machine of [0, LEADER]) {
    for (const clock of ['uptime', 'wall'] as const) {
      const byMs = 3_600_000;
      const leap: Fault = { type: 'clockLeap', ...when, machine, clock, byMs };
      assert.equal(await historyUnder(leap), quiet, `${clock} of ${machine}`);
    }
  }
});
