/** The estimate of a machine's heap, against the real heap. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { StateMap } from '../../src/machine/index.ts';
import { DefinedHostedMachine } from '../../src/machine/hosted-machine.ts';
import type { HostedMachine } from '../../src/registry/index.ts';
import { restored, run, stepMachine, type Step } from './support/steps.ts';

setFlagsFromString('--expose-gc');
const collectGarbage = runInNewContext('gc') as () => void;

/** Each state is filled until its estimate has this size. */
const FILLED_BYTES = 4_000_000;
/** Compiled code, and other noise of the measurement. */
const SLACK_BYTES = 300_000;
const LONG_COMMAND = 'p'.repeat(50_000);

function usedBytes(): number {
  collectGarbage();
  return process.memoryUsage().heapUsed;
}

const many = <T>(length: number, make: (i: number) => T): T[] => {
  return Array.from({ length }, (_, i) => make(i));
};
const named = (length: number, name: (i: number) => string): object => {
  return Object.fromEntries(many(length, (i) => [name(i), i + 0.5]));
};

/** What the nth command sets; `padding` is a long text of its own. */
const VALUES: Readonly<Record<string, (n: number, padding: string) => unknown>> = {
  'empty objects': () => many(1000, () => ({})),
  'short arrays': () => many(1000, (i) => (i % 2 === 0 ? [] : [i])),
  fractions: () => many(1000, (i) => i + 0.5),
  'short strings': (n) => many(1000, (i) => `ж${n}.${i}`),
  'wide records': () => many(20, () => named(44, (i) => `wide${i}`)),
  'a name for each object': (n) => many(100, (i) => ({ [`own${n}.${i}`]: 1 })),
  'many names in one object': (n) => named(1000, (i) => `many${n}.${i}`),
  'names in any order': (n) => named(16, (i) => `order${i}.${(n >> i) & 1}`),
  'one shape after many others': (n) =>
    many(200, (i) => named(4, (j) => `l${j}${n < 9 ? `.${n}.${i}` : ''}`)),
  'integers as names': () => many(100, (i) => ({ [i % 2 === 0 ? 1000 : 30]: 1 })),
  'a slice of a long text': (_, padding) => [padding.slice(0, 20), many(300, () => ({}))],
  'a text made of single characters': (_, padding) => {
    return Array.from(padding.slice(0, 30_000)).reduce((text, one) => text + one);
  },
};

function assertCovers(make: () => HostedMachine): HostedMachine {
  const before = usedBytes();
  const hosted = make();
  const [real, { heapBytes }] = [usedBytes() - before, hosted];
  assert.ok(real <= heapBytes + SLACK_BYTES, `${real} bytes, estimated as ${heapBytes}`);
  return hosted;
}

function filled(step: (n: number) => Step, padding = ''): HostedMachine {
  const hosted = stepMachine();
  for (let n = 0; hosted.heapBytes < FILLED_BYTES; n++) run(hosted, step(n), padding);
  return hosted;
}

function assertHonest(step: (n: number) => Step, padding = ''): void {
  const hosted = assertCovers(() => filled(step, padding));
  const snapshot = Array.from(hosted.capture());
  const { heapBytes } = hosted;
  hosted.drop();
  assert.equal(assertCovers(() => restored(snapshot)).heapBytes, heapBytes);
}

for (const [shape, value] of Object.entries(VALUES)) {
  test(`[SM-170] the estimate covers the heap of values with ${shape}`, () => {
    const padding = value.length > 1 ? LONG_COMMAND : '';
    assertHonest(
      (n) =>
        ({ map }, _, text) =>
          map.set(n, value(n, text)),
      padding,
    );
  });
}

const TINY: Readonly<Record<string, (n: number) => Step>> = {
  'entries of a StateMap':
    (n) =>
    ({ map }) =>
      many(100, (i) => map.set(`${n}.${i}`, 0)).length,
  'entries of a SortedMap':
    (n) =>
    ({ sorted }) =>
      many(100, (i) => sorted.set([i, n], 0)).length,
  effects:
    () =>
    (_, { effect }) =>
      many(100, () => effect(0)).length,
};

for (const [kind, step] of Object.entries(TINY)) {
  test(`[SM-170] the estimate covers the heap of tiny ${kind}`, () => assertHonest(step));
}

test('[SM-170] the estimate covers the heap of a property', () => {
  assertHonest(() => (state) => void (state.value = many(70_000, () => ({}))));
});

test('[SM-170] keys and parts of stored values keep no long text alive', () => {
  assertCovers(() => {
    const hosted = stepMachine();
    for (let n = 0; n < 100; n++) {
      const withSlices: Step = ({ map, sorted }, _, text) => {
        const key = `${n}${text}`.slice(0, 20);
        map.set(key, text);
        sorted.set([key], 0);
      };
      run(hosted, withSlices, LONG_COMMAND);
      run(hosted, ({ map }) => {
        const key = `${n}${LONG_COMMAND.slice(0, 20)}`.slice(0, 20);
        map.set(key, (map.get(key) as string).slice(0, 20));
      });
    }
    return hosted;
  });
});

test('[SM-170] records of one shape count at most three times their real heap', () => {
  const before = usedBytes();
  const hosted = filled((n) => ({ map }) => {
    for (let id = 100 * n; id < 100 * (n + 1); id++) map.set(id, { id, price: 99, amount: 5 });
  });
  assert.ok(hosted.heapBytes < 3 * (usedBytes() - before));
});

const valueOf = (n: number): unknown => [named(n % 5, (i) => `${i}n${n % 700}`), `${n}`, n / 2];

test('[SM-171] the estimate follows from the state, however that came about', () => {
  const hosted = stepMachine();
  for (let n = 0; n < 3000; n++) {
    const before = hosted.heapBytes;
    const change: Step = (state, { effect }) => {
      state.map.set((n * 7) % 1500, valueOf(n));
      state.map.delete((n * 11) % 1500);
      state.sorted.set([(n * 13) % 900, 'a'], valueOf(n + 1));
      state.sorted.delete([(n * 17) % 900, 'a']);
      state.value = valueOf(n + 2);
      effect(valueOf(n + 3));
      if (n % 700 === 99) [state.map, state.sorted].forEach((one) => one.clear());
      if (n % 3 === 0) throw new Error('rolled back');
    };
    if (n % 3 !== 0) run(hosted, change);
    else assert.throws(() => run(hosted, change), /rolled back/);
    if (n % 3 === 0) assert.equal(hosted.heapBytes, before);
    if (n % 500 === 499) assert.equal(restored(hosted.capture()).heapBytes, hosted.heapBytes);
  }
});

const newerState = (): object => {
  const more = new StateMap();
  more.set('first', { a: 1 });
  return { value: null, added: [{ b: 2 }], more };
};

test('[SM-171] properties that a newer version adds do not count until they change', () => {
  const hosted = stepMachine();
  run(hosted, ({ map }) => map.set('a', { c: 3 }));
  const newer = new DefinedHostedMachine({ state: newerState, apply: () => undefined });
  assert.ok(hosted.heapBytes > 0);
  assert.equal(restored(hosted.capture(), newer).heapBytes, hosted.heapBytes);
});
