// Three replicas with memory stores, in processes of 256 MB, run jobs of 100 KB. Their memory must
// stay within that size, and level off. Usage, after a build: node test/memory/main.mjs [MINUTES]
import assert from 'node:assert/strict';
import { fork } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { runInit } from '../../dist/test/support/init.js';
import { freeAddresses } from '../../dist/test/support/ports.js';

const LOAD = { jobsPerSecond: 3, jobBytes: 100_000, processBytes: 256e6 };
/** The heap sizes that Node.js is usually given in such a container. */
const HEAP = ['--max-old-space-size=128', '--max-semi-space-size=4'];
const PERIODS = 6;
/** The most by which the last period may exceed the one that ends at half time. */
const MAX_GROWTH = 1.1;

const seconds = 60 * Number(process.argv[2] ?? 30);
const mb = (bytes) => Math.round(bytes / 1e6);
const discover = await freeAddresses(3);
const replicas = discover.map((listen) => {
  const spec = JSON.stringify({ ...LOAD, discover, listen });
  const child = fork(new URL('replica.mjs', import.meta.url), [spec], { execArgv: HEAP });
  const replica = { samples: [], means: [], last: undefined };
  child.on('exit', (code, signal) => assert.fail(`${listen} has ended with ${signal ?? code}`));
  child.on('message', (sample) => {
    assert.ok(sample.peak <= LOAD.processBytes, `${listen} takes ${mb(sample.peak)} MB`);
    replica.samples.push(sample.rss);
    replica.last = sample;
  });
  return replica;
});
await runInit({ discover });

const done = () => replicas.reduce((sum, { last }) => sum + last.done, 0);
for (let period = 1; period <= PERIODS; period++) {
  await sleep((1000 * seconds) / PERIODS);
  for (const { samples, means } of replicas) {
    means.push(samples.reduce((sum, rss) => sum + rss) / samples.length);
    samples.length = 0;
  }
  const sizes = replicas.map(({ means, last }) => `${mb(means.at(-1))} (peak ${mb(last.peak)})`);
  console.log(`${(period * seconds) / PERIODS} s: ${done()} jobs, MB: ${sizes.join(', ')}`);
}
assert.ok(done() > 0.8 * replicas.length * LOAD.jobsPerSecond * seconds, 'too few jobs have run');
for (const { means } of replicas)
  assert.ok(means.at(-1) <= MAX_GROWTH * means[PERIODS / 2 - 1], 'the memory keeps growing');
console.log('ok: the memory has levelled off');
process.exit();
