/** `Holdfast.serveThread`: runs the node in a Worker, for the program on the other side. */
import { parentPort } from 'node:worker_threads';
import { HoldfastError } from '../../base/index.ts';
import { systemThreadClock } from './environment.ts';
import { receiveHello } from './handshake.ts';
import { NodeHost, type HostOptions, type StartNode } from './node-host.ts';

let isServing = false;

export function serveNode(options: HostOptions, start: StartNode): void {
  const port = parentPort;
  if (port === null || isServing) {
    const rule = 'call it once, in the file of the Worker that Holdfast.start gets as `thread`';
    const found = isServing ? 'this is a second call' : 'this is the main thread';
    throw new HoldfastError('invalid-argument', `Holdfast.serveThread: ${rule}; ${found}`);
  }
  isServing = true;
  receiveHello(port, (hello) => new NodeHost(systemThreadClock, hello, options, start).announce());
}
