/** The file of the Worker that a service with `thread` starts. */
import { parentPort, workerData } from 'node:worker_threads';
import { receiveHello } from '../thread/handshake.ts';
import type { BackendSetup } from './thread-contract.ts';
import { BackendHost } from './thread-host.ts';

const setup = workerData as BackendSetup;
process.argv = setup.argv;
receiveHello(parentPort!, (hello) => void new BackendHost(hello, setup));
