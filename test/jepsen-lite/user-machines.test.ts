/** `simulate` and the commands with state machines beside the registry. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after } from 'node:test';
import { fileURLToPath } from 'node:url';
import { simulate, type SimulateClusterOptions } from '../../jepsen-lite/index.ts';
import { testInThirds } from '../support/thirds.ts';
import { runJepsenLite } from './support/run-jepsen-lite.ts';
import { stockTest } from './support/stock-test.ts';

const test = testInThirds();
const FILE = fileURLToPath(new URL('./support/stock-test.js', import.meta.url));
const save = mkdtempSync(join(tmpdir(), 'holdfast-machines-'));
after(() => rmSync(save, { recursive: true, force: true }));
const choice = { seeds: '7', time: '1s', nodes: 3, clients: 2, shrink: 0, save } as const;

test('[KIT-420] clients call machines and registry, and replicas are compared', async () => {
  const sound = await simulate({ ...stockTest(), ...choice });
  assert.equal(sound.passed, true, sound.summary);
  const { failure, summary } = await simulate({ ...stockTest(true), ...choice });
  assert.equal(failure?.violation.check, 'state-equal', summary);
});

test('[KIT-420] machines that a node would reject are rejected before a run', async () => {
  const { machines, ...rest } = stockTest();
  const cases: readonly (readonly [RegExp, object])[] = [
    [/machines: what Holdfast\.start takes, such as \{ orders \}/, { machines: 'stock' }],
    [
      /machines\.goods: the state machine has the name stock/,
      { machines: { goods: machines.stock } },
    ],
    [/there is no option 'stateMachine'/, { machines, stateMachine: () => undefined }],
  ];
  for (const [message, wrong] of cases) {
    const options = { ...rest, ...choice, ...wrong } as SimulateClusterOptions;
    await assert.rejects(simulate(options), { code: 'invalid-argument', message });
  }
});

test('[KIT-421] simulate --machine runs the test of a module', async () => {
  const flags = [
    '--machine',
    FILE,
    '--seeds',
    '7',
    '--time',
    '1s',
    '--nodes',
    '3',
    '--clients',
    '2',
  ];
  const { code, stdout, stderr } = await runJepsenLite('simulate', ...flags, '--save', save);
  assert.match(stdout, /^1 run: 1 passed, /, stderr);
  assert.equal(code, 0);
  const rejected = await runJepsenLite('simulate', ...flags, '--workload', 'lock');
  assert.deepEqual([rejected.code, rejected.stdout], [2, '']);
});
