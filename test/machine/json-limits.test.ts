/** JSON that reaches a machine without the checks of our client. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { z } from 'zod';
import { codecs } from '../../src/client/index.ts';
import { DefinedHostedMachine } from '../../src/machine/hosted-machine.ts';
import { defineStateMachine, type CommandCodec } from '../../src/machine/index.ts';
import { checkJsonLimits, MAX_JSON_PARTS } from '../../src/machine-state/json-limits.ts';
import { decodeQueryResponse } from '../../src/machine/messages.ts';
import type { HostedMachine, MachineCommand } from '../../src/registry/index.ts';
import { responseOf, rejected, resultOf, Rig } from '../registry/rig.ts';
import { run, stepMachine } from './support/steps.ts';

const nested = (depth: number): string => '['.repeat(depth) + ']'.repeat(depth);
/** An array of objects, with `parts` parts in all. */
const wide = (parts: number): string => `[${'{},'.repeat(parts - 2)}{}]`;
const anyJson = codecs.zod(z.json());

function hostedWith(codec?: CommandCodec<unknown>): HostedMachine {
  return new DefinedHostedMachine({
    ...(codec === undefined ? {} : { codec }),
    state: () => ({}),
    apply(_, command: unknown, { keys }) {
      const record = keys.get('key');
      if (command === 'json') structuredClone(record!.json());
      else if (command === 'zod') record!.as(anyJson);
      else if (command === 'text') record!.as(codecs.text);
      else structuredClone(command);
    },
    query: () => 'answered',
  });
}

function rigAt(level: number): Rig {
  const codecsByName = { plain: undefined, zod: anyJson, bytes: codecs.bytes };
  const machines = (): Map<string, HostedMachine> =>
    new Map(Object.entries(codecsByName).map(([name, codec]) => [name, hostedWith(codec)]));
  const rig = new Rig({}, machines);
  rig.machine.levelRaised(level, { index: rig.index, term: 1, time: rig.time });
  rig.do({ type: 'setMachines', versions: rig.machine.machines.known, mayGrow: true });
  return rig;
}

function raw(text: string, machine = 'plain'): MachineCommand {
  return { type: 'machine', machine, needs: 1, body: Buffer.from(text) };
}

function assertRejected(result: Parameters<typeof rejected>[0], why: RegExp): void {
  assert.match(rejected(result, 'invalid-command'), why);
}

const BEYOND: readonly (readonly [MachineCommand, RegExp])[] = [
  [raw(`c${nested(101)}`), /deeper than 100 levels/],
  [raw(`c${nested(257)}`, 'zod'), /deeper than 256 levels/],
  [raw(`c${wide(MAX_JSON_PARTS + 1)}`), /more than 100000 objects/],
  [raw('c[1e999]'), /Infinity/],
  [raw('c'), /undefined/],
  [raw('a"1/0"'), /list of ids/],
  [raw('a[["1/0"]]'), /list of ids/],
];

test('[SM-173] from level 4 on nodes reject commands that our client does not send', () => {
  const rig = rigAt(4);
  for (const [command, why] of BEYOND) assertRejected(rig.do(command), why);
  for (const machine of ['plain', 'zod']) {
    assertRejected(rig.do(raw(`c${nested(500_000)}`, machine)), /deeper/);
  }
});

test('[SM-173] commands at each limit are carried out, and so are bytes of any form', () => {
  const rig = rigAt(4);
  const within = [
    raw(`c${nested(100)}`),
    raw(`c${nested(256)}`, 'zod'),
    raw(`c${wide(MAX_JSON_PARTS)}`),
    raw(`c${nested(1000)}`, 'bytes'),
    raw('a["1/0"]'),
  ];
  for (const command of within) resultOf(rig.do(command), 'machine');
});

test('[SM-173] below level 4 such commands are carried out, as by release 0.3.0', () => {
  const rig = rigAt(3);
  for (const [command] of BEYOND) resultOf(rig.do(command), 'machine');
});

test('[SM-173] the commands of a transaction share the limit of parts', () => {
  const rig = rigAt(4);
  const command = raw(`c${wide(MAX_JSON_PARTS / 2 + 1)}`);
  const success = [command, command];
  assertRejected(rig.do({ type: 'txn', compares: [], success, failure: [] }), /its transaction/);
  resultOf(rig.do(command), 'machine');
});

test('[SM-173] a machine in place of the registry checks commands once it is at level 4', () => {
  const machine = defineStateMachine({ state: () => ({}), apply: () => undefined }).create();
  const context = { index: 1, term: 1, time: 0 };
  const apply = (): unknown => machine.apply(Buffer.from(`c${nested(101)}`), context);
  machine.levelRaised!(3, context);
  apply();
  machine.levelRaised!(4, context);
  assert.throws(apply, /deeper than 100 levels/);
});

const read = (rig: Rig, value: string, how: string): ReturnType<Rig['do']> => {
  rig.put('key', value);
  return rig.do(raw(`c"${how}"`));
};

test('[SM-174] from level 4 on `apply` cannot parse a value that is too deep or too wide', () => {
  const [older, newer] = [rigAt(3), rigAt(4)];
  for (const how of ['json', 'zod']) {
    resultOf(read(older, nested(257), how), 'machine');
    resultOf(read(newer, nested(256), how), 'machine');
    assertRejected(read(newer, nested(257), how), /deeper than 256 levels/);
    assertRejected(read(newer, wide(MAX_JSON_PARTS + 1), how), /more than 100000/);
  }
  resultOf(read(newer, nested(257), 'text'), 'machine');
});

test('[SM-175] queries beyond the limits are rejected at every level', () => {
  const rig = rigAt(3);
  const ask = (text: string): ReturnType<Rig['ask']> =>
    rig.ask({ type: 'machine', machine: 'plain', body: Buffer.from(text) });
  for (const text of ['q', `q${nested(100)}`]) responseOf(ask(text), 'machine');
  for (const json of [nested(101), wide(MAX_JSON_PARTS + 1), '1e999']) {
    for (const kind of ['q', 'p']) rejected(ask(kind + json), 'invalid-argument');
  }
});

test('[SM-175] a list of pending effects is bounded, whatever limit its query names', () => {
  for (const [count, length, listed] of [
    [10_001, 1, 10_000],
    [10, 1024 * 1024, 4],
  ] as const) {
    const hosted = stepMachine();
    run(hosted, (_, { effect }) => {
      for (let i = 0; i < count; i++) effect('e'.repeat(length));
    });
    assert.equal(
      (decodeQueryResponse(hosted.query(Buffer.from('p"all"'))) as unknown[]).length,
      listed,
    );
  }
});

function partsOf(value: unknown): number {
  if (typeof value !== 'object' || value === null) return 0;
  const own = Array.isArray(value) ? 1 : 1 + Object.keys(value).length;
  return Object.values(value).reduce<number>((sum, one) => sum + partsOf(one), own);
}

test('[SM-173] the scan counts no bracket, colon or quote within a string', async () => {
  const text = fc.string({
    unit: fc.constantFrom('"', '\\', '[', '{', ':', ']', 'a', 'x'),
    maxLength: 80,
    size: 'max',
  });
  const values = fc.array(fc.oneof(text, fc.dictionary(text, text, { maxKeys: 2 })));
  await fc.assert(
    fc.property(values, (value) => {
      assert.equal(checkJsonLimits(Buffer.from(JSON.stringify(value)), 'it', 2), partsOf(value));
    }),
  );
});
