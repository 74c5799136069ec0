/** Speaks the clients' protocol as a node would, with responses that a test chooses. */
import type { Socket } from 'node:net';
import { decodeRequest, encodeResponse, RESPONSE_FRAME } from '../../src/protocol/index.ts';
import type { Request, Response } from '../../src/protocol/index.ts';
import {
  acceptHello,
  encodeClientWelcome,
  encodeFrame,
  readHello,
  receiveFrames,
} from '../../src/wire/index.ts';

/** `name` is the id of the node, and the name and id of its cluster. */
export function serveAsNode(
  socket: Socket,
  name: string,
  respond: (request: Request) => Response,
): void {
  readHello(socket, {}, (result) => {
    if (result.type !== 'hello') return;
    const names = { nodeId: name, clusterName: name, clusterId: name, leaderAddress: '' };
    acceptHello(socket, result.hello, encodeClientWelcome({ ...names }));
    receiveFrames(socket, result.decoder, {
      frame: ({ head }) => {
        socket.write(encodeFrame(RESPONSE_FRAME, encodeResponse(respond(decodeRequest(head)))));
      },
      closed: () => undefined,
    });
  });
}
