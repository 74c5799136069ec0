/**
 * Carries a client's channel to the node over a `MessagePort`. Requests and responses travel as
 * byte arrays. A string message gives the reason why the node is closing the channel.
 */
import type { MessageChannel, MessagePort } from 'node:worker_threads';
import { messageOf } from '../../base/index.ts';
import { decodeRequest, decodeResponse, encodeRequest } from '../../protocol/index.ts';
import { encodeResponse, type OpenChannel } from '../../protocol/index.ts';

/**
 * Opens channels on the client's side. `send` transfers each new channel's port to the node's
 * thread.
 */
export function channelsOverPorts(
  openPorts: () => MessageChannel,
  send: (port: MessagePort) => void,
): OpenChannel {
  return (events) => {
    const { port1: port, port2 } = openPorts();
    let reason = "the node's worker thread has exited";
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

/**
 * Serves a channel on the node's thread: passes requests from the port to the node, and responses
 * back.
 */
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
