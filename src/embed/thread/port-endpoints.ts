/** Carries a client's channel to a node over a `MessagePort`. */
import type { MessageChannel, MessagePort } from 'node:worker_threads';
import type { EndpointEvents } from '../../client/link/link.ts';
import { decodeResponse, encodeRequest, readRequest } from '../../protocol/index.ts';
import { encodeResponse, type Channel, type Response } from '../../protocol/index.ts';

/** A response travels as its bytes. */
type Message =
  | Uint8Array
  | { readonly type: 'reached' }
  | { readonly type: 'opened'; readonly node: Parameters<EndpointEvents['opened']> }
  | { readonly type: 'closed'; readonly why: Parameters<EndpointEvents['closed']> };

/** Opens the program's end, which keeps no process alive. `send` transfers the other one. */
export function endpointOverPort(
  { port1: port, port2 }: MessageChannel,
  events: Omit<EndpointEvents, 'opened'> & Partial<EndpointEvents>,
  send: (port: MessagePort) => void,
): Channel {
  const close = (): void => {
    // The ports of Deno lack `removeAllListeners`.
    port.off('message', onMessage);
    port.off('close', onClose);
    port.close();
  };
  const onClose = (): void =>
    events.closed("the node's worker thread has exited: start the node again");
  const onMessage = (message: Message): void => {
    if (message instanceof Uint8Array) return events.response(decodeResponse(message));
    if (message.type === 'reached') return events.reached?.();
    if (message.type === 'opened') return events.opened?.(...message.node);
    close();
    events.closed(...message.why);
  };
  port.on('message', onMessage).on('close', onClose).unref();
  send(port2);
  return { send: (request) => port.postMessage(encodeRequest(request)), close };
}

/** Serves the Worker's end. */
export function serveEndpoint(
  port: MessagePort,
  open: (events: EndpointEvents) => Channel | undefined,
): void {
  const post = (message: Message): void => port.postMessage(message);
  const respond = (response: Response): void => post(encodeResponse(response));
  const channel = open({
    response: respond,
    reached: () => post({ type: 'reached' }),
    opened: (...node) => post({ type: 'opened', node }),
    closed: (...why) => post({ type: 'closed', why }),
  });
  if (channel === undefined) post({ type: 'closed', why: ['this process runs no node'] });
  port.on('message', (bytes: Uint8Array) => {
    const request = readRequest(bytes, respond);
    if (request !== undefined) channel?.send(request);
  });
  port.once('close', () => channel?.close());
}
