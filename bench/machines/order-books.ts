/**
 * Compares an order book over `SortedMap`s with one that has linked lists of its own. Takes some
 * ten seconds: `node dist/bench/machines/order-books.js`.
 */
import assert from 'node:assert/strict';
import type { StateMachine } from '../../src/index.ts';
import { processorMs } from '../registry/processor-time.ts';
import { linkedBook } from './linked-book.ts';
import { OrderFlow } from './order-flow.ts';
import { sortedBook } from './sorted-book.ts';

const OPEN = 120_000;
const SAMPLES = 6;
const COMMANDS = 50_000;
const WARM_UP_SAMPLES = 2;

const books = [
  { name: 'SortedMaps', machine: sortedBook.create(), samples: [] as number[] },
  { name: 'linked lists', machine: linkedBook.create(), samples: [] as number[] },
];
const flow = new OrderFlow();
let index = 0;

/** Returns the results, which do not depend on how a book is stored. */
function applyAll(machine: StateMachine, commands: readonly Uint8Array[]): string {
  const results = commands.map((command, i) => {
    return machine.apply(command, { index: index + i, term: 1, time: 0, version: 1 });
  });
  return Buffer.concat(results).toString();
}

for (let sample = -WARM_UP_SAMPLES; sample < SAMPLES; sample++) {
  const isFirst = index === 0;
  const commands = Array.from({ length: isFirst ? OPEN : COMMANDS }, () => {
    return Buffer.from(`c${JSON.stringify(isFirst ? flow.offer() : flow.next())}`);
  });
  const results = books.map(({ machine, samples }) => {
    const begun = processorMs();
    const result = applyAll(machine, commands);
    if (sample >= 0) samples.push(((processorMs() - begun) * 1000) / commands.length);
    return result;
  });
  assert.equal(results[0], results[1]);
  index += commands.length;
}

for (const { name, samples } of books) {
  const [least, most] = [Math.min(...samples), Math.max(...samples)];
  console.log(`${name}: ${least.toFixed(1)} to ${most.toFixed(1)} us of processor time a command`);
}
