/** The file of a Worker that serves a node: see `nodeWorker`. */
import { setTimeout as sleep } from 'node:timers/promises';
import { parentPort, workerData, type MessagePort } from 'node:worker_threads';
import { defineStateMachine, FileLogStore, Holdfast, MemoryLogStore } from 'holdfast';
import { block, counterOf, type Fault } from './thread-parts.ts';

const counter = counterOf(defineStateMachine);
const { path, listensFirst, sticksAtOpen, ...options } = workerData.options;
if (listensFirst === true) {
  parentPort!.once('message', () => undefined);
  await sleep(200);
}
const store = path === undefined ? new MemoryLogStore() : new FileLogStore({ path });
if (sticksAtOpen === true) {
  store.open = () => {
    parentPort!.postMessage('opening', []);
    return new Promise(() => block(Infinity));
  };
}
Holdfast.serveThread({ store, machines: { counter }, ...options });

const faults: MessagePort = workerData.faults;
faults.on('message', (fault: Fault) => {
  if (fault === 'throw') throw new Error('a planted fault');
  if (fault === 'block') return block(1_500);
  if (fault === 'stick') return block(Infinity);
  for (const kept = []; ;) kept.push(Array.from({ length: 1_000 }, () => ({})));
});
faults.unref();
