/** What operators see of state machines beside the registry. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  defineStateMachine,
  Holdfast,
  MemoryLogStore,
  StateMap,
  type HoldfastNode,
} from '../../src/index.ts';
import { INITIAL_LIMITS } from '../../src/registry/schema/cluster-limits.ts';
import { MachineTasks } from '../../src/registry/leader/machine-tasks.ts';
import { RegistryState } from '../../src/registry/state.ts';
import { MachineActivity } from '../../src/server/monitoring/machine-activity.ts';
import { until } from '../support/until.ts';
import { SETTINGS } from './support/cluster.ts';

type Command = { readonly text: string; readonly afterMs?: number };

/** Rejects an empty text, at once or after a time. */
const notes = defineStateMachine({
  name: 'notes',
  state: () => ({ text: '' }),
  apply(state, { text, afterMs }: Command, { after }) {
    if (afterMs !== undefined) after(afterMs, { text });
    else if (text === '') throw new Error('no text');
    else state.text = text;
  },
});

function valueOf(node: HoldfastNode, name: string): number | undefined {
  const metric = node.metrics().find((one) => one.name === `holdfast_machine_${name}`);
  return metric?.samples.find(({ labels }) => labels?.['machine'] === 'notes')?.value;
}

test('[SM-99] [SM-100] a node shows what its state machines hold and do', async () => {
  const lines: string[] = [];
  await using node = await Holdfast.start({
    id: 'a',
    listen: '127.0.0.1:0',
    store: new MemoryLogStore(),
    settings: SETTINGS,
    machines: { notes },
    http: true,
    // Every request counts as slow.
    serviceLimits: { slowRequestMs: 0.0001 },
    log: (_level, line) => lines.push(line),
  });
  const calls = node.machine(notes);
  assert.equal(valueOf(node, 'commands_total'), 0);
  await calls.propose({ text: 'x'.repeat(1000) });
  await assert.rejects(calls.propose({ text: '' }));
  await calls.propose({ text: 'later', afterMs: 1_000_000 });
  const { revisions } = await node.registry.changes({ limit: 1 });
  assert.deepEqual(
    revisions[0]!.changes.map(({ type, timerOf }) => [type, timerOf]),
    [['put', 'notes']],
  );
  assert.ok(valueOf(node, 'bytes')! >= 1000);
  assert.deepEqual(
    ['commands_total', 'refusals_total', 'timers'].map((name) => valueOf(node, name)),
    [3, 1, 1],
  );
  const view = await (await fetch(`http://${node.address}/ui/cluster`)).json();
  const { machines } = view as { machines: object[] };
  assert.deepEqual(machines, [
    { name: 'notes', version: 1, bytes: valueOf(node, 'bytes'), timers: 1 },
  ]);
  assert.ok(lines.some((line) => line.startsWith("slow request: machine 'notes' by ")));

  await calls.propose({ text: '', afterMs: 1 });
  await until('a failed timer', () => valueOf(node, 'failed_timers_total') === 1);
  assert.equal(valueOf(node, 'timers'), 1);
  const [said] = lines.filter((line) => line.includes('timer'));
  assert.match(
    said!,
    /^state machine notes has a dead letter: timer \w+: "notes" threw: no text\. /,
  );
});

/** A bug, and a deliberate rejection. */
const faulty = defineStateMachine({
  name: 'faulty',
  state: () => ({ notes: new StateMap<string, unknown>() }),
  apply(state, isMistake: boolean) {
    if (!isMistake) throw new Error('refused');
    state.notes.set('at', new Date(0));
  },
});

test('[SM-100] the log says where `apply` threw at a mistake in the code', async () => {
  const lines: string[] = [];
  await using node = await Holdfast.start({
    id: 'a',
    listen: '127.0.0.1:0',
    store: new MemoryLogStore(),
    settings: SETTINGS,
    machines: { faulty },
    log: (_level, line) => lines.push(line),
  });
  for (const isMistake of [false, true]) {
    await assert.rejects(node.machine(faulty).propose(isMistake), { code: 'invalid-command' });
  }
  const said = lines.filter((line) => line.includes('faulty threw'));
  assert.equal(said.length, 1);
  const location = String.raw`at \S*apply \(\S+machine-activity\.test\.[jt]s:\d+:\d+\)$`;
  assert.match(
    said[0]!,
    new RegExp(`^state machine faulty threw: TypeError: .* but Date ${location}`),
  );
});

test('[SM-100] the leader logs such errors once a second, and counts the others', () => {
  const lines: string[] = [];
  let [now, isLeader] = [0, false];
  const environment = { now: () => now, log: (_level: string, line: string) => lines.push(line) };
  const activity = new MachineActivity(environment, ['m'], () => isLeader);
  const fail = (): void => activity.threw('m', new ReferenceError('x is not defined'));
  fail();
  assert.equal(lines.length, 0);
  isLeader = true;
  for (now of [0, 500, 999, 1000]) fail();
  assert.equal(lines.length, 2);
  assert.match(
    lines[1]!,
    /^state machine m threw: ReferenceError: x is .* \(2 more since the last line\)$/,
  );
});

test('[SM-200] the leader warns while the date of machines is far ahead of its clock', () => {
  const lines: string[] = [];
  const environment = { now: () => 0, log: (_level: string, line: string) => lines.push(line) };
  const state = new RegistryState(INITIAL_LIMITS);
  state.machines.observer = new MachineActivity(environment, [], () => true);
  state.dates.note({ from: 0, origin: 2e12 });
  state.machines.lastDate = 2e12 + 1_230_000;
  const tasks = new MachineTasks(() => state);
  for (const time of [0, 1000, 600_000, 1_200_000]) tasks.due(time);
  assert.deepEqual(
    lines.map((line) => /is (\d+) s ahead.*Check the clocks/.exec(line)?.[1]),
    ['1230', '630'],
  );
});
