/**
 * The service of `shutdown.mjs`. Its argument has options of `Holdfast.start`, and the name of its
 * drain. It prints a line for each thing that happens.
 */
import { createServer } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { Holdfast, MemoryLogStore } from 'holdfast';

const { drain, shutdown, exitCode, ...options } = JSON.parse(process.argv[2]);
const DRAINS = {
  async writes() {
    await node.registry.withLock('draining', {}, () => node.registry.put('drained', 'yes'));
    console.log('drained');
  },
  hangs() {
    console.log('draining');
    return new Promise(() => undefined);
  },
  throws: () => Promise.reject(new Error('the drain has failed')),
};

const node = await Holdfast.start({
  ...options,
  store: new MemoryLogStore(),
  shutdown: typeof shutdown === 'object' ? { ...shutdown, drain: DRAINS[drain] } : shutdown,
});
if (shutdown === true) {
  const server = createServer((_request, response) => response.end()).listen(0, '127.0.0.1');
  node.onShutdown(() => server.close(() => console.log('closed')));
  node.onShutdown(DRAINS[drain]);
  node.afterShutdown(() => console.log('cleaned up'));
}
node.jobs.queue('slow').work(async () => {
  console.log('working');
  await new Promise((resolve) => process.once('SIGTERM', resolve));
  await sleep(300);
  console.log('worked');
});
process.exitCode = exitCode;
// A shutdown ends the process although this is open. Otherwise it ends with its parent.
process.stdin.on('end', () => process.exit(99)).resume();
console.log('ready');
