/** The digest of a command changes with everything that the command does, and with nothing else. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { levelFor, NEWEST_LEVEL } from '../../src/base/index.ts';
import { DefinedHostedMachine } from '../../src/machine/hosted-machine.ts';
import { SortedMap, StateMap, type CommandContext } from '../../src/machine/index.ts';
import { hashOfText } from '../../src/machine-state/digest.ts';
import { MachineDigests } from '../../src/registry/machine-digests.ts';
import { rejected, resultOf, Rig } from '../registry/rig.ts';
import { digestsOf } from './support/calendar.ts';
import { commandOf, notesOf, scriptedRig } from './support/scripted.ts';

const firstState = () => ({
  map: new StateMap<string, unknown>(),
  sorted: new SortedMap<[number, string], unknown>(),
  value: 0 as unknown,
});
type Step = (
  state: ReturnType<typeof firstState>,
  context: CommandContext<unknown, 0, 0 | 1>,
) => unknown;

function digestOf(step: Step, level = levelFor('machineDigests')): number {
  const hosted = new DefinedHostedMachine({
    writes: [''],
    state: firstState,
    apply(state, command: 0 | 1, context) {
      if (command === 1) return step(state, context);
      for (const key of ['x', 'y']) state.map.set(key, 0);
      return state.sorted.set([0, 'x'], 0);
    },
  });
  const rig = new Rig({}, () => new Map([['m', hosted]]));
  rig.raise({ level });
  for (const body of ['c0', 'c1']) {
    resultOf(
      rig.do({ type: 'machine', machine: 'm', needs: 1, body: Buffer.from(body) }),
      'machine',
    );
  }
  return hosted.digest;
}

const VALUES = [0, 1, 0.5, 0.25, 2 ** 40, 'a', 'b', true, false, null, [1, 2], [2, 1], { a: 3 }];
const STEPS: readonly Step[] = [
  () => undefined,
  ...VALUES.flatMap((value): Step[] => [
    () => value,
    ({ map }) => map.set('k', value),
    ({ sorted }) => sorted.set([1, 'k'], value),
    (state) => void (state.value = [value]),
    (_, { effect }) => effect(value),
    (_, { keys }) => keys.put('k', JSON.stringify(value)),
  ]),
  ({ map }) => map.set('other', 0),
  ({ map }) => void map.delete('x'),
  ({ map }) => void map.delete('y'),
  ({ map }) => map.clear(),
  ({ sorted }) => void sorted.delete([0, 'x']),
  (_, { keys }) => keys.put('k', '0', { ttl: 5 }),
  (_, { keys }) => keys.delete('k'),
  (_, { emit }) => emit(0),
  (_, { emit }) => emit(1),
  (_, { emit }) => emit('topic', 0),
  (_, { after }) => void after(5, 0),
  (_, { after }) => void after(6, 0),
  (_, { after, cancel }) => void cancel(after(5, 0)),
  (_, { at }) => void at(2e12, 0),
  (_, { schedule }) => schedule('s', '@daily', 0),
  (_, { schedule }) => schedule('s', '@hourly', 0),
  (_, { random }) => [random(), random.uuid()],
];

test('[SM-210] each kind of change gives another digest, by rules that stay as they are', () => {
  const digests = STEPS.map((step) => digestOf(step));
  assert.equal(new Set(digests).size, STEPS.length);
  // Logs keep digests and random values, so this number changes only with a new level.
  assert.equal(
    digests.reduce((sum, one) => (sum + one) | 0),
    -2081785906,
  );
});

test('[SM-854] each kind of change gives another net digest, by fixed rules', () => {
  const events = [0, 1].map((first): Step => {
    return (_, { emit }) => [emit(first as 0 | 1), emit((1 - first) as 0 | 1)].length;
  });
  const results = [{ b: 3 }, [], {}, [[1], 2], [[1, 2]], ''].map((value) => () => value);
  const steps = [...STEPS, ...events, ...results];
  const digests = steps.map((step) => digestOf(step, NEWEST_LEVEL));
  assert.equal(new Set(digests).size, steps.length);
  assert.equal(
    digests.reduce((sum, one) => (sum + one) | 0),
    1902687534,
  );
});

/** The net digest of writes to one key. An empty value deletes it. */
const ofWrites = (...values: string[]): number =>
  digestOf((_, { keys }) => {
    for (const value of values) {
      if (value === '') keys.delete('k');
      else keys.put('k', value);
    }
  }, NEWEST_LEVEL);

test('[SM-854] the order of writes of keys counts, and every option of a schedule', () => {
  assert.notEqual(ofWrites('new', 'paid'), ofWrites('paid', 'new'));
  assert.notEqual(ofWrites('', 'new'), ofWrites('new', ''));
  const digests = ([{}, { missed: 'all' }, { overlap: 'skip' }] as const).map((more) =>
    digestOf((_, { schedule }) => schedule('s', { cron: '@daily', ...more }, 0), NEWEST_LEVEL),
  );
  assert.equal(new Set(digests).size, 3);
});

test("[SM-210] at level 4 the order of changes, reads and a value's length do not matter", () => {
  const long = 'x'.repeat(200_000);
  const one = digestOf(({ map }) => {
    map.set('a', 1);
    map.set('b', long);
  });
  const other = digestOf(({ map }) => {
    map.set('b', long);
    map.get('b');
    map.delete('absent');
    map.set('a', 1);
  });
  assert.equal(one, other);
});

test('[SM-210] one character of a short text counts, and four in a row of 256', () => {
  for (const [length, changed] of [
    [64, 'y'],
    [65, 'yyyy'],
    [256, 'yyyy'],
  ] as const) {
    for (let at = 0; at + changed.length <= length; at++) {
      const text = ('x'.repeat(at) + changed).padEnd(length, 'x');
      assert.notEqual(hashOfText(text), hashOfText('x'.repeat(length)));
    }
  }
});

test('[SM-210] rejected commands have one digest, whatever they changed before they threw', () => {
  const rig = scriptedRig();
  for (const note of ['a', 'b']) {
    for (const fails of [false, true]) rig.do(commandOf({ note, put: [[note, '']], fails }));
  }
  const [applied, first, , second] = digestsOf(rig);
  assert.equal(first, second);
  assert.notEqual(first, applied);
});

test('[SM-210] a replica whose digest differs rejects queries, until that is accepted', () => {
  const rig = scriptedRig();
  rig.do(commandOf({ note: 'a' }));
  const machines = [{ machine: 'm', indexes: [rig.index], digests: [2] }];
  resultOf(rig.do({ type: 'checkMachines', machines }), 'done');
  assert.throws(() => notesOf(rig), /diverged from the leader at log index/);
  assert.deepEqual(notesOf(rig, 'n'), []);
  rejected(rig.do({ type: 'acceptMachine', machine: 'other' }), 'no-such-machine');
  resultOf(rig.do({ type: 'acceptMachine', machine: 'm' }), 'done');
  assert.deepEqual(notesOf(rig), ['1000 a']);
});

test('[SM-859] a skip to the date spares a snapshot in progress, and frees the history', () => {
  const rig = scriptedRig();
  const write = (count: number): void => {
    for (let i = 0; i < count; i++)
      rig.do(commandOf({ note: 'a', put: [[`key${i % 3}`, `${i}`]] }));
  };
  const skip = (): number =>
    resultOf(rig.do({ type: 'acceptMachine', machine: 'm', revision: 'date' }), 'done').revision;
  write(600);
  const before = rig.snapshot();
  const pending = rig.machine.snapshotChunks();
  const first = skip();
  assert.ok(first > 10_000_000);
  write(10);
  assert.ok(skip() > first + 10_000_000);
  write(300);
  const pinned = rig.machine.memory.heapBytes;
  assert.deepEqual(Buffer.concat([...pending]), Buffer.from(before));
  write(20);
  assert.ok(rig.machine.memory.heapBytes < pinned);
  assert.deepEqual(rig.restored(rig.snapshot()).snapshot(), rig.snapshot());
});

test('[SM-853] a snapshot keeps the digests that are still to be compared', () => {
  const rig = scriptedRig();
  rig.do(commandOf({ note: 'a' }));
  const machines = [{ machine: 'm', indexes: [rig.index], digests: [1] }];
  const restored = rig.restored(rig.snapshot());
  resultOf(restored.do({ type: 'checkMachines', machines }), 'done');
  assert.throws(() => notesOf(restored), /this node fetches the leader's state/);
});

test('[SM-855] at level 4 a node has to be emptied to get the state of the leader', () => {
  const digests = new MachineDigests();
  assert.match(digests.describe('m', levelFor('machineDigests')), /node with an empty data dir/);
});
