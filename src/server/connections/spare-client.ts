import { connectionOf } from '../../connections/index.ts';
import {
  decodeRequest,
  frameResponse,
  hasResponse,
  OversizedRequestError,
  REQUEST_FRAME,
  UnknownRequestError,
  type Response,
  type StatusReport,
} from '../../protocol/index.ts';
import type { ClientConnection } from '../../transport/index.ts';
import {
  acceptHello,
  CLIENT_HELLO,
  encodeClientWelcome,
  FrameWriter,
  receiveFrames,
  rejectHello,
} from '../../wire/index.ts';
import { voterAddresses } from '../monitoring/status-report.ts';

/**
 * The most unread output before a client is disconnected. A correct client never reaches it, since
 * it follows the redirect to the leader.
 */
const MAX_UNREAD_BYTES = 4 * 1024 * 1024;

/**
 * Serves a client of a replica that runs no node: returns the status, and redirects to the leader.
 */
export function serveAsSpare(
  client: ClientConnection,
  maxFrameBytes: number,
  status: () => StatusReport,
): void {
  const { socket, decoder } = client;
  const connection = connectionOf(socket);
  const reason = connection.admit();
  if (reason !== undefined)
    return rejectHello(socket, CLIENT_HELLO, { code: 'overloaded', reason });
  const frames = new FrameWriter(socket, { maxFrameBytes });
  let step = 0;
  connection.serve({
    protocol: 'native',
    get inputBytes() {
      return decoder.heldBytes;
    },
    outputBytes: 0,
    heapBytes: 0,
    activity: () => ({ phase: decoder.isInsideFrame ? 'body' : 'idle', step }),
    onForcedClose: () => undefined,
  });
  const { id: nodeId, clusterName, clusterId, leaderAddress, members } = status();
  const welcome = { nodeId, clusterName, clusterId, leaderAddress };
  const addresses = voterAddresses(members);
  acceptHello(socket, CLIENT_HELLO, encodeClientWelcome({ ...welcome, members: addresses }));
  decoder.maxFrameBytes = maxFrameBytes;
  receiveFrames(socket, decoder, {
    frame: ({ kind, head }) => {
      step += 1;
      const response = kind === REQUEST_FRAME ? responseTo(head, status) : undefined;
      if (response !== undefined) frameResponse(frames, response);
      if (frames.queuedBytes > MAX_UNREAD_BYTES)
        connection.cut('memory', 'it does not read its responses');
    },
    partial: () => connection.account(),
    violated: (why) => connection.cut('protocol', why),
    closed: () => undefined,
  });
}

function responseTo(bytes: Uint8Array, report: () => StatusReport): Response | undefined {
  let id: number;
  try {
    const request = decodeRequest(bytes);
    if (!hasResponse(request)) return undefined;
    if (request.type === 'status') return { type: 'status', id: request.id, status: report() };
    id = request.id;
  } catch (error) {
    if (!(error instanceof UnknownRequestError || error instanceof OversizedRequestError))
      throw error;
    id = error.id;
  }
  const { id: own, leaderAddress: leader, unhealthy } = report();
  const what = `${own} is a replica that holds no data${unhealthy && `: ${unhealthy}`}`;
  const message = `${what}; use another replica`;
  return { type: 'error', id, code: 'no-leader', message, outcome: 'not-applied', leader };
}
