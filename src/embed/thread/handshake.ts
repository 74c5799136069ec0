/**
 * Hands the `Hello` from the program to the Worker. The first message goes through `parentPort`,
 * where a listener of the Worker's own may consume it before `serveThread` is called. So that
 * message only offers a port, and the Worker asks for another offer if it finds none.
 */
import { MessageChannel, threadId, type MessagePort, type Worker } from 'node:worker_threads';
import { systemTimers } from '../../system/index.ts';
import type { Hello } from './contract.ts';

const OFFER = 'holdfast:thread';
/** How long the Worker waits for an offer before it asks. A queued offer arrives at once. */
const ASK_AFTER_MS = 100;

interface Offer {
  readonly type: typeof OFFER;
  readonly port: MessagePort;
}

/**
 * Opens the channel on which a Worker asks for an offer, so that the program's own listeners on the
 * Worker get no message of ours. Undefined in a runtime without such channels.
 */
function askingChannel(id: number): InstanceType<typeof BroadcastChannel> | undefined {
  return 'BroadcastChannel' in globalThis ? new BroadcastChannel(`${OFFER}:${id}`) : undefined;
}

/**
 * On the program's thread: sends the `Hello`. Call the returned function when the start is over.
 */
export function sendHello(worker: Worker, hello: Hello): () => void {
  const offered: MessagePort[] = [];
  const offer = (): void => {
    const { port1, port2: port } = new MessageChannel();
    offered.push(port1);
    port1.once('message', () => port1.postMessage(hello, [hello.calls, hello.reads]));
    worker.postMessage({ type: OFFER, port } satisfies Offer, [port]);
  };
  const asking = askingChannel(worker.threadId);
  asking?.addEventListener('message', offer);
  offer();
  return () => {
    asking?.close();
    for (const port of offered) port.close();
  };
}

/** In the Worker: calls `received` with the `Hello`. */
export function receiveHello(parent: MessagePort, received: (hello: Hello) => void): void {
  const cancelAsking = systemTimers.setTimer(ASK_AFTER_MS, () => {
    const asking = askingChannel(threadId);
    // oxlint-disable-next-line unicorn/require-post-message-target-origin -- it takes no origin
    asking?.postMessage(OFFER);
    asking?.close();
  });
  const take = (message: Offer | undefined): void => {
    if (message?.type !== OFFER) return;
    cancelAsking();
    // Remove the listener, so that the Worker can exit once the program closes its ports.
    parent.off('message', take);
    message.port.once('message', received);
    message.port.postMessage(OFFER, []);
  };
  parent.on('message', take);
}
