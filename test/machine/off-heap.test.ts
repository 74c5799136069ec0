/** Values that a process keeps outside of its heap. */
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import type { PendingEffect } from '../../src/machine/index.ts';
import { decodeQueryResponse, encodeMessage, QueryKind } from '../../src/machine/messages.ts';
import { heapGauge } from '../../src/machine-state/heap-gauge.ts';
import type { HostedMachine } from '../../src/registry/index.ts';
import { restored, run, stepMachine, type Step } from './support/steps.ts';

const LONG = 'ä"\ud800😀\n'.repeat(100);
const DOCUMENT: unknown = JSON.parse(
  `{"b":[{"text":${JSON.stringify(LONG)}}],"7":1e21,"__proto__":{"toJSON":null}}`,
);

/** Returns a function that calls its argument while the heap counts as full. */
function fullHeap(t: TestContext): <T>(act: () => T) => T {
  let isFull = false;
  t.mock.method(heapGauge, 'isFull', () => isFull);
  return (act) => {
    isFull = true;
    try {
      return act();
    } finally {
      isFull = false;
    }
  };
}

const fill: Step = ({ map, sorted }, { effect }) => {
  for (const [n, value] of [LONG, DOCUMENT, 'short', [DOCUMENT]].entries()) {
    map.set(n, value);
    sorted.set([n], value);
    effect(value);
  }
  map.set(LONG, null);
};

const STEPS: readonly Step[] = [
  fill,
  ({ map, sorted }) => [[...map], [...map.values()], [...sorted], sorted.first(), sorted.last()],
  ({ map, sorted }) => [...sorted.range({ reverse: true }), map.get(0), sorted.get([1])],
  ({ map }) => map.get(1) === [...map.values()][1] && map.get(1) !== map.get(3),
  ({ sorted }) => sorted.get([3]) === sorted.last()![1],
  ({ map }) => void ((map.get(1) as { b: { text: string }[] }).b[0]!.text = 'changed'),
  ({ map, sorted }) => {
    map.set(1, 'replaced');
    map.delete(0);
    sorted.clear();
    throw new Error('rolled back');
  },
  ({ map }) => {
    const withGetter = {
      before: LONG,
      get read() {
        return map.get(1);
      },
    };
    map.set('getter', withGetter);
  },
  ({ map, sorted }) => map.set(0, [LONG, map.delete(1), sorted.delete([0])]),
];

function outcome(hosted: HostedMachine, step: Step): unknown {
  try {
    return run(hosted, step);
  } catch (error) {
    return String(error);
  }
}

function seenOf(hosted: HostedMachine): unknown {
  return {
    sizes: [hosted.bytes, hosted.heapBytes],
    snapshot: Buffer.concat(Array.from(hosted.capture())).toString('hex'),
    entries: Array.from(hosted.entries()),
    pending: decodeQueryResponse(hosted.query(encodeMessage(QueryKind.pending, 10))),
    identical: decodeQueryResponse(hosted.query(encodeMessage(QueryKind.own, undefined))),
  };
}

test('[SM-172] a replica with a full heap shows the same results, sizes and snapshots', (t) => {
  const whileFull = fullHeap(t);
  const [full, other] = [stepMachine(), stepMachine()];
  for (const step of STEPS) {
    assert.deepEqual(
      whileFull(() => outcome(full, step)),
      outcome(other, step),
    );
    assert.deepEqual(seenOf(full), seenOf(other));
  }
  assert.deepEqual(seenOf(whileFull(() => restored(other.capture()))), seenOf(other));
});

test('[SM-172] no value from outside of the heap stays in it after its command', (t) => {
  const whileFull = fullHeap(t);
  const hosted = stepMachine();
  whileFull(() => run(hosted, fill));
  for (const one of [hosted, whileFull(() => restored(hosted.capture()))]) {
    const read: unknown[] = [];
    const step: Step = ({ map, sorted }) => read.push(map.get(1), sorted.get([1]));
    run(one, step);
    run(one, step);
    assert.equal(new Set(read).size, 4);
  }
});

test('[SM-172] handlers get effects from outside of the heap, old and new ones', (t) => {
  const whileFull = fullHeap(t);
  const hosted = stepMachine();
  const make = (): unknown => whileFull(() => run(hosted, (_, { effect }) => effect(DOCUMENT)));
  make();
  const waiting: PendingEffect<unknown>[] = [];
  const open = hosted.stored.follow((made) => waiting.push(...made));
  waiting.push(open.next().value as PendingEffect<unknown>);
  make();
  assert.deepEqual(
    waiting.map((one) => ({ ...one })),
    [1, 2].map((index) => ({ id: `${index}/0`, index, number: 0, effect: DOCUMENT })),
  );
  for (const one of waiting) assert.notEqual(one.effect, one.effect);
});
