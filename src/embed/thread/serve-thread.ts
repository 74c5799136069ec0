/** `Holdfast.serveThread`: runs the node in a Worker, for the program on the other side. */
import { parentPort } from 'node:worker_threads';
import { HoldfastError } from '../../base/index.ts';
import { nodeCode } from '../node-loader.ts';
import type { Prepare } from './backend-host.ts';
import { systemThreadClock } from './environment.ts';
import { receiveHello } from './handshake.ts';

let isServing = false;

export function serveBackend(prepare: Prepare): void {
  const port = parentPort;
  if (port === null || isServing) {
    const rule = 'call it once, in the file of the Worker that Holdfast.start gets as `thread`';
    const found = isServing ? 'this is a second call' : 'this is the main thread';
    throw new HoldfastError('invalid-argument', `Holdfast.serveThread: ${rule}; ${found}`);
  }
  isServing = true;
  receiveHello(port, (hello) => {
    void nodeCode.load().then((code) => new code.BackendHost(systemThreadClock, hello, prepare));
  });
}
