/** From level 5 on, digests and `verify` have one definition of equal state. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { levelFor, NEWEST_LEVEL } from '../../src/base/index.ts';
import { DefinedHostedMachine } from '../../src/machine/hosted-machine.ts';
import { SortedMap, StateMap } from '../../src/machine/index.ts';
import { Hasher } from '../../src/registry/hash-tree/tree-hash.ts';
import type { MachineCall, Revision } from '../../src/registry/index.ts';
import { responseOf, resultOf, Rig } from '../registry/rig.ts';
import { IS_FULL } from '../support/forms.ts';

type Target = 'paid' | 'refunded' | 'sorted';
type Change =
  | readonly ['set', Target, string | number, unknown]
  | readonly ['delete', Target, string | number]
  | readonly ['clear', Target]
  | readonly ['assign', 'first' | 'second', unknown];

const firstState = () => ({
  paid: new StateMap<string | number, unknown>(),
  refunded: new StateMap<string | number, unknown>(),
  sorted: new SortedMap<string | number, unknown>(),
  first: 0 as unknown,
  second: 0 as unknown,
});

function machine() {
  return new DefinedHostedMachine({
    state: firstState,
    apply(state, changes: readonly Change[]) {
      for (const change of changes) {
        if (change[0] === 'assign') state[change[1]] = change[2];
        else if (change[0] === 'set') state[change[1]].set(change[2], change[3]);
        else if (change[0] === 'delete') state[change[1]].delete(change[2]);
        else state[change[1]].clear();
      }
    },
  });
}

type Machine = ReturnType<typeof machine>;
const CALL = { index: 1, term: 1, time: 0, level: NEWEST_LEVEL } as MachineCall;

function run(hosted: Machine, changes: readonly Change[]): void {
  hosted.run(Buffer.from(`c${JSON.stringify(changes)}`), CALL);
  hosted.commit();
}

function restored(from: Machine): Machine {
  const hosted = machine();
  const reader = hosted.reader();
  for (const chunk of from.capture()) reader.push(chunk);
  reader.finish()();
  return hosted;
}

/** Few keys and values, so that different sequences often have the same net change. */
function changesOf(targets: readonly Target[], values: readonly unknown[]) {
  const [target, value] = [fc.constantFrom(...targets), fc.constantFrom(...values)];
  const key = fc.constantFrom('', 0, 'a');
  const change: fc.Arbitrary<Change> = fc.oneof(
    { weight: 6, arbitrary: fc.tuple(fc.constant('set' as const), target, key, value) },
    { weight: 4, arbitrary: fc.tuple(fc.constant('delete' as const), target, key) },
    { weight: 1, arbitrary: fc.tuple(fc.constant('clear' as const), target) },
    {
      weight: 1,
      arbitrary: fc.tuple(
        fc.constant('assign' as const),
        fc.constantFrom('first', 'second'),
        value,
      ),
    },
  );
  return fc.array(change, { maxLength: 7 });
}

const VALUES = [0, '', null, false, [], {}, { a: 1 }, { b: 1 }, { a: 1, b: 2 }, { b: 2, a: 1 }];
const SAMPLES = {
  'one StateMap': changesOf(['paid'], [0, 1]),
  'one SortedMap': changesOf(['sorted'], [0, 1]),
  'several maps': changesOf(['paid', 'refunded', 'sorted'], VALUES),
};
/** With 254 earlier entries, the changes cross the end of a page. */
const EARLIER = fc.constantFrom(0, 0, 0, 254);

for (const [name, changes] of Object.entries(SAMPLES)) {
  test(`[SM-854] changes of ${name} have equal digests exactly for equal states`, async () => {
    let equalPairs = 0;
    const sequences = fc.array(changes, { minLength: 20, maxLength: 20 });
    const property = fc.property(EARLIER, changes, sequences, (earlier, before, all) => {
      const outcomes = all.map((sequence, i) => {
        let hosted = machine();
        const filling = Array.from({ length: earlier }, (_, n): Change => [
          'set',
          'paid',
          n + 1,
          0,
        ]);
        run(hosted, [...filling, ...before]);
        // A restored replica has other pages, and must have the same digest.
        if (i % 2 === 1) hosted = restored(hosted);
        run(hosted, sequence);
        return { sequence, digest: hosted.digest, state: JSON.stringify([...hosted.entries()]) };
      });
      for (const [i, one] of outcomes.entries()) {
        for (const other of outcomes.slice(0, i)) {
          const isEqual = one.state === other.state;
          if (isEqual && String(one.sequence) !== String(other.sequence)) equalPairs++;
          if ((one.digest === other.digest) === isEqual) continue;
          assert.fail(JSON.stringify([one.sequence, other.sequence, { isEqual }]));
        }
      }
    });
    await fc.assert(property, { numRuns: IS_FULL ? 1000 : 15 });
    assert.ok(equalPairs > 20, `only ${equalPairs} pairs had equal net changes`);
  });
}

/** The hash with which `verify` compares the dead letter of a timer that throws this text. */
function hashOfLetter(level: number, text: string, seat = '12A'): string {
  const hosted = new DefinedHostedMachine({
    state: () => ({}),
    apply(_state, command: string, { after }) {
      if (command !== 'hold') throw new Error(text);
      after(1, seat);
    },
  });
  const rig = new Rig({}, () => new Map([['m', hosted]]));
  rig.raise({ level });
  const body = Buffer.from('c"hold"');
  resultOf(rig.do({ type: 'machine', machine: 'm', needs: 1, body }), 'machine');
  rig.time += 10;
  rig.tick();
  const range = { start: '\0d', end: '\0e', limit: 0, keysOnly: false, revision: 0 as Revision };
  const hasher = new Hasher();
  hasher.record(responseOf(rig.ask({ type: 'range', ...range }), 'range').views[0]!.record!);
  return `${hasher.low} ${hasher.high}`;
}

test('[SM-854] verify ignores the error text of a dead letter, from level 5 on', () => {
  assert.equal(hashOfLetter(NEWEST_LEVEL, 'no mail'), hashOfLetter(NEWEST_LEVEL, 'no address'));
  assert.notEqual(hashOfLetter(NEWEST_LEVEL, ''), hashOfLetter(NEWEST_LEVEL, '', '12B'));
  const level = levelFor('deadLetters');
  assert.notEqual(hashOfLetter(level, 'no mail'), hashOfLetter(level, 'no address'));
});
