/** Differences between replicas, and what made them. */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { RunRecord } from '../../jepsen-lite/index.ts';
import { causeText } from '../../jepsen-lite/explain/cause-text.ts';
import { stateIn } from '../../jepsen-lite/explain/contents.ts';
import { differencesOf, differenceText } from '../../jepsen-lite/explain/differences.ts';
import { effectsTwice } from '../../jepsen-lite/explain/effects-twice.ts';
import { explainRun } from '../../jepsen-lite/explain/explain-run.ts';
import { inOwnThreads, inThisThread } from '../../jepsen-lite/explain/replica-runner.ts';
import { findCause } from '../../jepsen-lite/explain/replica-pairs.ts';
import { simulate } from '../../jepsen-lite/index.ts';
import { loadMachineTest, type MachineTest } from '../../jepsen-lite/user/machine-test.ts';
import { defineStateMachine, ofType } from '../../src/index.ts';
import type { AppliedCommand } from '../../src/node/index.ts';
import { testInThirds } from '../support/thirds.ts';
import { sampleRecord } from './support/sample-record.ts';

const test = testInThirds();
const fileOf = (name: string): string =>
  fileURLToPath(new URL(`./support/planted/${name}.js`, import.meta.url));

/** Machines that take the bytes of plain JSON. */
const RAW = ['beside-state', 'map-order', 'tie'];

/** The same commands each time. */
function commandsFor(isDefined: boolean): readonly AppliedCommand[] {
  let seed = 5;
  const draw = (most: number): number => {
    seed = (seed * 48_271) % 2_147_483_647;
    return Math.floor((most * seed) / 2_147_483_647);
  };
  return Array.from({ length: 40 }, (_, i) => {
    const json = JSON.stringify({ id: `j${draw(6)}`, by: 1 + draw(9) });
    const context = { index: 10 + i, term: 1, time: 100 * i, version: 1 };
    return { command: Buffer.from(isDefined ? `c${json}` : json), context };
  });
}

async function causeOf(name: string, hasOwnModules = false): Promise<string | undefined> {
  const file = fileOf(name);
  const planted = (await loadMachineTest(file)) as MachineTest;
  const cause = await findCause({
    run: hasOwnModules ? inOwnThreads(file) : inThisThread(planted),
    commands: commandsFor(!RAW.includes(name)),
    earlierVersion: planted.earlier && 1,
    restoredAt: [25],
  });
  if (cause === undefined) return undefined;
  const { text, details } = causeText(cause, hasOwnModules);
  return [text, ...details].join('\n');
}

const CAUSES: readonly (readonly [name: string, ...lines: readonly RegExp[]])[] = [
  [
    'clock',
    /^Cause: entry \d+, \{"id":"j\d","by":[89]\}, depends on the clock of the node's machine\.$/m,
    /^state\.jobs\.get\("j\d"\).*: .* with one time, .* with another$/m,
    /^apply calls Date\.now\(\) at .*clock\.[jt]s:\d+:\d+$/m,
    /^an example, found by repeating the commands .*: other entries can differ for the same /m,
    /^use context\.time/m,
  ],
  ['chance', /depends on random numbers/, /^apply calls randomUUID\(\) at .*chance\.[jt]s:/m],
  ['float', / has another effect on a node that was restored/, /^state\.sum: [\d.]+ on a /m],
  ['map-order', /restored from a snapshot\.$/m, /^result: "j\d" on a node that applied all/m],
  [
    'version',
    /"by":[12]\}, has another effect in the newer code, though version 1 is active\.$/m,
    /^result: "too little" by the newer code, "added" by the earlier$/m,
    /context\.version >= 2/,
  ],
];

for (const [name, ...lines] of CAUSES) {
  test(`[KIT-302] the cause is named: ${name}`, async () => {
    const cause = await causeOf(name);
    for (const line of lines) assert.match(cause ?? 'none', line);
  });
}

test('[KIT-302] a variable beside the state is found, also in modules of their own', async () => {
  const shared = await causeOf('beside-state');
  assert.match(shared!, /has different effects on two replicas .*\n(.*\n)+.*outside of the state/);
  const own = await causeOf('beside-state', true);
  assert.match(own!, /has another effect on a node that was restored from a snapshot\.\nresult: /);
});

/** With modules of their own, replicas that restore a snapshot lack the variables of a process. */
const REMEDIES: readonly (readonly [name: string, hasOwnModules: boolean, remedy: RegExp])[] = [
  ['float', false, /^fractions were added up in another order .*: count in whole numbers/m],
  ['map-order', false, /^apply took another entry, .*: keep their order .*, or sort before use$/m],
  ['tie', false, /^apply took another entry, .*: keep their order .*, or sort before use$/m],
  ['beside-state', true, /^apply uses a variable .* a restarted process does not have: move it/m],
];

for (const [name, hasOwnModules, remedy] of REMEDIES) {
  test(`[KIT-306] the remedy fits the cause: ${name}`, async () => {
    assert.match((await causeOf(name, hasOwnModules)) ?? 'none', remedy);
  });
}

test('[KIT-302] a sound machine gets no cause', async () => {
  assert.equal(await causeOf('sound'), undefined);
});

test('[KIT-302] a failing run reports what differs, and why, in all that it leaves', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-explain-'));
  t.after(() => rmSync(folder, { recursive: true, force: true }));
  const planted = (await loadMachineTest(fileOf('clock'))) as MachineTest;
  const report = join(folder, 'run.html');
  const choice = { seeds: '1..5', time: '2s', nodes: 3, shrink: '1s', save: folder, report };
  const { summary, failure } = await simulate({ ...planted, ...choice });
  const [seen, cause] = failure?.violation.explanations ?? [];
  assert.match(seen?.details[0] ?? summary, /^state\.jobs\.get\("j\d"\).*: .* at n\d, .* at n\d$/);
  assert.match(cause?.text ?? summary, /depends on the clock/);
  const texts = [summary, readFileSync(report, 'utf8'), readFileSync(failure!.path, 'utf8')];
  for (const text of texts) assert.ok(text.includes('depends on the clock'), text);
  const again = await simulate({ ...planted, replay: failure!.path, save: folder });
  assert.match(again.summary, /depends on the clock/);
});

test('[KIT-302] without a cause, the nodes that differ show what happened to them', async () => {
  const { stateMachine } = (await loadMachineTest(fileOf('sound'))) as MachineTest;
  const sample = sampleRecord({ operations: 10 });
  const crash = { type: 'crash', node: 'n2', whilePending: false, power: true } as const;
  const fault = { fault: { ...crash, atMs: 0, forMs: 1 }, fromMs: 900, toMs: 901 };
  const violation = { check: 'state-equal', message: '', atMs: 1_000, operations: [] };
  const found = await explainRun(
    {
      ...sample,
      violation: { ...violation, nodes: ['n2'] },
      faults: [
        { ...fault, targets: ['n2'] },
        { ...fault, targets: ['n1'] },
      ],
    },
    {
      run: inThisThread({ stateMachine }),
      haveOwnModules: false,
      commands: commandsFor(true),
      restores: [{ node: 'n2', index: 30, atMs: 950 }],
      versions: new Map([['n2', 2]]),
      states: { nodes: ['n2', 'n1'], bytes: [Buffer.from('{"a":1}'), Buffer.from('{"a":2}')] },
    },
  );
  const [seen, none, before] = found;
  assert.deepEqual(seen?.details, ['state.a: 1 at n2, 2 at n1']);
  assert.match(none!.text, /^No cause was found: 40 commands, .* a restart from a snapshot\.$/);
  assert.equal(before?.text, 'Before that, at n2:');
  assert.deepEqual(before.details, [
    'n2 restored the snapshot of entry 30 at 0.950 s',
    'n2 ran version 2 of the code',
    'fault at 0.900 s: power lost',
  ]);
});

async function read(text: string): Promise<{ bytes: Uint8Array; value: unknown }> {
  const bytes = Buffer.from(text);
  return { bytes, value: await stateIn(bytes) };
}

async function reported(one: string, other: string): Promise<readonly string[]> {
  const found = [...differencesOf('state', await read(one), await read(other))];
  return found.map((difference) => differenceText(difference, ['at a', 'at b']));
}

test('[KIT-303] the smallest parts that differ are named as code would name them', async () => {
  assert.deepEqual(await reported('{"a":{"b c":[1,2]},"d":1}', '{"a":{"b c":[1,3]}}'), [
    'state.a["b c"][1]: 2 at a, 3 at b',
    'state.d: 1 at a, nothing at b',
  ]);
  assert.deepEqual(await reported('[["x",1],["y",2]]', '[["y",2],["x",1]]'), [
    'state, the same entries in another order: first "x" at a, "y" at b',
  ]);
  assert.deepEqual(await reported('one', 'only'), ['state from byte 2 on: "e" at a, "ly" at b']);
  assert.deepEqual(await reported('[1]', '[1] '), ['state from byte 3 on: nothing at a, " " at b']);
  const long = 'a'.repeat(100);
  const [text] = await reported(`"${long}b"`, `"${long}c"`);
  assert.equal(text, `state: ...${'a'.repeat(20)}b" at a, ...${'a'.repeat(20)}c" at b`);
});

test('[KIT-304] an effect with two successes is shown with what lay between them', async () => {
  const call = { id: '12/0', effect: { charge: 'order 7' }, isDone: true };
  const pause = { type: 'pause', node: 'n1', atMs: 0, forMs: 900 } as const;
  const timeline = { life: [], disk: [], term: [], commit: [], applied: [] };
  const record: RunRecord = {
    ...sampleRecord({ operations: 10 }),
    faults: [{ fault: pause, targets: ['n1'], fromMs: 1_200, toMs: 2_100 }],
    nodes: [{ ...timeline, node: 'n2', role: [[1_900, 'leader']] }],
  };
  const calls = [
    { ...call, node: 'n1', fromMs: 1_000, toMs: 1_100 },
    { ...call, node: 'n2', fromMs: 2_000, toMs: 2_050 },
    { ...call, id: '13/0', node: 'n2', fromMs: 2_000, toMs: 2_050 },
    { ...call, id: '13/0', node: 'n2', fromMs: 1_000, toMs: 1_050, isDone: false },
  ];
  const [count, effect, ...others] = await effectsTwice(record, calls, assert.fail);
  assert.match(count!.text, /^1 effect was handled more than once, 1 of them with two successes/);
  assert.equal(effect!.text, 'Effect 12/0, {"charge":"order 7"}:');
  assert.deepEqual(effect!.details, [
    '1.100 s  its handler succeeded at n1',
    '1.200 s  fault: pause (n1)',
    '1.900 s  n2 leads',
    '2.050 s  its handler succeeded at n2',
  ]);
  assert.deepEqual(others, []);
});

test('[KIT-304] effects that clients of a simulation acknowledge twice are shown', async () => {
  const shop = defineStateMachine({
    effect: ofType<{ readonly charge: string }>(),
    state: () => ({ orders: 0 }),
    apply(state, order: string, { effect }) {
      effect({ charge: order });
      state.orders += 1;
    },
  });
  const { failure, summary } = await simulate({
    stateMachine: shop.create,
    async workload(client) {
      const calls = shop.use(client);
      await client.invoke('order', {}, () => calls.propose('order 7'));
      for (; !client.stopped(); await client.pause(10)) {
        const pending = await calls.pendingEffects().catch(() => []);
        const done = pending.map(({ id }) => id);
        // Two workers do the same work.
        if (done.length === 0) continue;
        await Promise.allSettled([calls.acknowledge(done), calls.acknowledge(done)]);
      }
    },
    check: () => 'order 7 was charged twice',
    seeds: '1',
    time: '1s',
    nodes: 1,
    clients: 1,
    shrink: 0,
  });
  const [count, effect] = failure?.violation.explanations ?? [];
  assert.match(count?.text ?? summary, /^1 effect was handled more than once/);
  assert.match(effect!.text, /^Effect \d+\/0, \{"charge":"order 7"\}:$/);
  assert.match(effect!.details.join(), /a client acknowledged it at n1,.* acknowledged it at n1$/);
});
