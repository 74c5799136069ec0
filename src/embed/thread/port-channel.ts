/**
 * Carries a client's channel to the node over a `MessagePort`. Requests and responses are bytes.
 * A string is the reason for which the node closes the channel.
 */
import { MessageChannel, type MessagePort } from 'node:worker_threads';
import { messageOf } from '../../base/index.ts';
import { decodeRequest, decodeResponse, encodeRequest } from '../../protocol/index.ts';
import { encodeResponse, type OpenChannel } from '../../protocol/index.ts';

/** The client's side. `send` moves the port of a new channel to the node's thread. */
export function channelsOverPorts(send: (port: MessagePort) => void): OpenChannel {
  return (events) => {
    const { port1: port, port2 } = new MessageChannel();
    let reason = 'the thread of the node has ended';
    const onMessage = (message: Uint8Array | string): void => {
      if (typeof message === 'string') reason = message;
      else events.response(decodeResponse(message));
    };
    const onClose = (): void => events.closed(reason);
    port.on('message', onMessage);
    port.on('close', onClose);
    send(port2);
    return {
      send: (request) => port.postMessage(encodeRequest(request)),
      close: () => {
        // The ports of Deno lack `removeAllListeners`.
        port.off('message', onMessage);
        port.off('close', onClose);
        port.close();
      },
    };
  };
}

/** The node's side. */
export function serveChannel(port: MessagePort, open: OpenChannel): void {
  const closed = (reason: string): void => {
    port.postMessage(reason);
    port.close();
  };
  const channel = open({ response: (one) => port.postMessage(encodeResponse(one)), closed });
  port.on('message', (bytes: Uint8Array) => {
    try {
      channel.send(decodeRequest(bytes));
    } catch (error) {
      closed(messageOf(error));
    }
  });
  port.once('close', () => channel.close());
}
