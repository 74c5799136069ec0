/** A release command. The argument `start` makes it start and stop, and `exit` end abruptly. */
import { setTimeout as sleep } from 'node:timers/promises';
import { Holdfast } from 'holdfast';
import { run } from './readme.mjs';

const node = Holdfast.service('shop');
const starts = process.argv[2] === 'start';
if (starts) await node.start();
console.log('counted', await run(node.registry));
if (starts) await node.stop();
if (process.argv[2] === 'exit') {
  // Its writes are in an ordinary backup by then.
  await sleep(15_000);
  process.exit();
}
