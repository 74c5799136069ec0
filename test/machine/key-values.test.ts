import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { CommandKeys } from '../../src/machine/command-keys.ts';
import { DefinedHostedMachine } from '../../src/machine/hosted-machine.ts';
import { Rig } from '../registry/rig.ts';
import { commandOf } from './support/scripted.ts';

/** Returns the text that `keys.put` stores, or the message of its error. */
function putAt(level: number, value: object): string {
  return storedAt(level, (keys) => keys.put('k', value));
}

function storedAt(level: number, write: (keys: CommandKeys) => void): string {
  let stored = '';
  const machine = () =>
    new DefinedHostedMachine({
      writes: [''],
      state: () => ({}),
      apply(_state, _command: unknown, { keys }) {
        write(keys);
        stored = keys.get('k')!.text();
      },
    });
  const rig = new Rig({}, () => new Map([['m', machine()]]));
  rig.raise({ level });
  const result = rig.do(commandOf({}));
  return result.type === 'error' ? result.message : stored;
}

test('[API-164] `keys.put` leaves out undefined properties from level 7 on', () => {
  assert.equal(putAt(7, { a: 1, b: undefined }), '{"a":1}');
  assert.match(putAt(7, { a: NaN }), /value is not JSON: 'a' is NaN/);
});

test('[API-164] below level 7 `keys.put` has the rules and texts of 0.6.0', () => {
  assert.equal(putAt(6, { a: [1] }), '{"a":[1]}');
  const cases: readonly (readonly [object, string])[] = [
    [{ b: undefined }, "'b' is undefined"],
    [[undefined], "'0' is undefined"],
    [{ a: NaN }, 'NaN is no JSON number'],
    [{ a: new Map() }, "'a' is no plain object but Map"],
    [[() => 1], "'0' is a function"],
  ];
  for (const [value, why] of cases) {
    const text = `value: a value is a string, a Uint8Array, or something JSON can say (${why})`;
    assert.ok(putAt(6, value).includes(text), putAt(6, value));
  }
});

function updateAt(level: number, change: (record: string) => string): string {
  return storedAt(level, (keys) => {
    keys.put('k', '1');
    keys.put('k', change(keys.get('k') as never));
  });
}

const addOne = (record: string): string => record + '1';
const inTemplate = (record: string): string => `${record}0`;

test('[API-1036] from level 8 on, `apply` does not mistake a record for its value', () => {
  assert.match(updateAt(8, addOne), /the record of 'k' was used as its value/);
  assert.equal(updateAt(8, inTemplate), '10');
  assert.equal(updateAt(7, addOne), '[object Object]1');
});
