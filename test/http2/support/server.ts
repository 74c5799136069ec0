/** An HTTP/2 server for tests, which echoes each request. */
import { createServer, type AddressInfo, type Socket } from 'node:net';
import { after } from 'node:test';
import { ConnectionTracker, type ConnectionLimits } from '../../../src/connections/index.ts';
import {
  Connections,
  encodeHeaders,
  type ConnectionHandler,
  type Stream,
  type StreamHandler,
} from '../../../src/gateways/http2/index.ts';

export const OK: Uint8Array = encodeHeaders({ ':status': '200' });
export const DONE: Uint8Array = encodeHeaders({ done: 'yes' });
const LIMITS = { maxStreams: 10, maxHeaderBytes: 4096 };

export interface TestServer {
  readonly port: number;
  readonly connections: Connections;
  /** All requests so far. */
  readonly streams: Stream[];
  receivedBytes(): number;
  /** Streams and connections that have ended. */
  readonly ended: { streams: number; connections: number };
}

/** Sends the request's body back, and `done: yes` behind it. */
export function echo(stream: Stream): StreamHandler['data'] {
  stream.respond(OK);
  return (bytes, isLast) => {
    if (bytes.length > 0) {
      stream.send(bytes.slice());
      stream.allow(bytes.length);
    }
    if (isLast) stream.end(DONE);
  };
}

/** Listens until the tests of the file are over. */
export async function serve(
  handle: (stream: Stream) => StreamHandler['data'] = echo,
  {
    limits = LIMITS,
    tracked = {},
  }: { limits?: typeof LIMITS; tracked?: Partial<ConnectionLimits> } = {},
): Promise<TestServer> {
  const connections = new Connections(limits);
  const tracker = new ConnectionTracker(() => undefined, tracked);
  const streams: Stream[] = [];
  const ended = { streams: 0, connections: 0 };
  const handler: ConnectionHandler = {
    stream: (stream) => {
      streams.push(stream);
      return { data: handle(stream), closed: () => void ended.streams++ };
    },
    closed: () => void ended.connections++,
  };
  const sockets: Socket[] = [];
  const server = createServer((socket) => {
    sockets.push(socket);
    tracker.accept(socket);
    connections.serve(socket, (connection) => {
      connection.sendSettings();
      return handler;
    });
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  after(() => {
    for (const socket of sockets) socket.destroy();
    server.close();
  });
  const { port } = server.address() as AddressInfo;
  const receivedBytes = (): number => sockets.reduce((sum, { bytesRead }) => sum + bytesRead, 0);
  return { port, connections, streams, ended, receivedBytes };
}
