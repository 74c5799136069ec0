// What bundling must not change: one copy of each class, with its name, and the kit's diagnoses.
import assert from 'node:assert/strict';
import * as holdfast from 'holdfast';
import * as client from 'holdfast/client';
import { simulate } from 'holdfast/jepsen-lite';
import test from './counter-test.mjs';

assert.match(import.meta.resolve('holdfast'), /dist\/bundle\//);
const exported = new Map(Object.entries(holdfast));
for (const [name, value] of Object.entries(client)) assert.equal(exported.get(name), value, name);
for (const [name, value] of exported) {
  if (typeof value === 'function') assert.equal(value.name, name);
}
console.log('all entries share their classes');

const counter = holdfast.defineStateMachine({
  name: 'counter',
  state: () => ({ sum: 0, isLate: Date.now() > 0 }),
  apply: (state, by) => (state.sum += by),
});
const { summary } = await simulate({ ...test, machines: { counter }, time: '2s', shrink: 0 });
assert.match(summary, /state calls Date\.now\(\) at bundle\.mjs:\d+/);
console.log('simulate names the line that reads a clock');
