// One replica of the soak test: adds and runs jobs at a steady pace, and reports its memory.
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';

const { discover, listen, jobsPerSecond, jobBytes, processBytes } = JSON.parse(process.argv[2]);
process.on('disconnect', () => process.exit());
// What a container with that limit reports. The parent checks that the process stays within it.
process.constrainedMemory = () => processBytes;

const { Holdfast, MemoryLogStore } = await import('../../dist/src/index.js');
const store = new MemoryLogStore();
const registry = { requestTimeout: '1m', sessionTtl: '1m' };
const options = { discover, listen, store, registry, logLevel: 'error' };
const queue = (await Holdfast.start(options)).jobs.queue('reports');
let done = 0;
queue.work(() => void done++, { concurrency: 4 });
setInterval(() => {
  const peak = process.resourceUsage().maxRSS * 1024;
  process.send({ done, peak, rss: process.memoryUsage.rss() });
}, 1000);
for (;;) {
  const html = randomBytes(jobBytes / 2).toString('hex');
  await Promise.all([queue.add({ html }), sleep(1000 / jobsPerSecond)]);
}
