/** Like `port-channel.ts`, for a channel that must first connect, and may be rejected. */
import { MessageChannel, type MessagePort } from 'node:worker_threads';
import type { EndpointEvents, RejectionCode } from '../../client/link/link.ts';
import { decodeRequest, decodeResponse, encodeRequest } from '../../protocol/index.ts';
import { encodeResponse, type Channel } from '../../protocol/index.ts';

/** A response travels as its bytes. */
type Message =
  | Uint8Array
  | { readonly type: 'reached' }
  | { readonly type: 'opened'; readonly node: Parameters<EndpointEvents['opened']> }
  | { readonly type: 'closed'; readonly reason: string; readonly code?: RejectionCode | undefined };

/** Opens the program's end, which keeps no process alive. `send` transfers the other one. */
export function endpointOverPort(
  events: Omit<EndpointEvents, 'opened'> & Partial<EndpointEvents>,
  send: (port: MessagePort) => void,
): Channel {
  const { port1: port, port2 } = new MessageChannel();
  const close = (): void => {
    port.off('message', onMessage);
    port.off('close', onClose);
    port.close();
  };
  const onClose = (): void => events.closed("the node's worker thread has exited");
  const onMessage = (message: Message): void => {
    if (message instanceof Uint8Array) return events.response(decodeResponse(message));
    if (message.type === 'reached') return events.reached?.();
    if (message.type === 'opened') return events.opened?.(...message.node);
    close();
    events.closed(message.reason, message.code);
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
  const channel = open({
    response: (response) => post(encodeResponse(response)),
    reached: () => post({ type: 'reached' }),
    opened: (...node) => post({ type: 'opened', node }),
    closed: (reason, code) => post({ type: 'closed', reason, code }),
  });
  if (channel === undefined) post({ type: 'closed', reason: 'this process runs no node' });
  port.on('message', (bytes: Uint8Array) => channel?.send(decodeRequest(bytes)));
  port.once('close', () => channel?.close());
}
