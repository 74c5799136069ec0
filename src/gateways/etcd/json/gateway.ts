/** etcd's JSON gateway. */
import type { Socket } from 'node:net';
import { messageOf } from '../../../base/index.ts';
import type { BodyPart, HttpBody, HttpExchange } from '../../../connections/index.ts';
import { StatusCode, type CallHandler, type ConnectionListener } from '../grpc/index.ts';
import { errorBody } from './http-status.ts';
import { JsonCall, respond } from './json-call.ts';
import { JsonConnection } from './json-connection.ts';
import { jsonMethodAt, type JsonMethod } from './paths.ts';
import { ObjectSplitter } from './values.ts';

const NO_WEBSOCKETS = 'WebSockets are not supported: send POST, whose body may be a stream of JSON';

/** Converts HTTP requests to gRPC calls. The connections belong to the HTTP server. */
export class JsonGateway {
  readonly #onConnection: ConnectionListener;
  /** The admitted clients, by socket. */
  readonly #connections = new Map<Socket, JsonConnection>();

  /** @param onConnection creates the `Peer` that serves a connection's calls, with JSON messages */
  constructor(onConnection: ConnectionListener) {
    this.#onConnection = onConnection;
  }

  /**
   * Serves one JSON request. If the first part of the body is too long or truncated, the promise
   * rejects and no response was sent.
   */
  async handle(path: string, exchange: HttpExchange): Promise<void> {
    const { request, body, response } = exchange;
    const method = jsonMethodAt(path);
    if (method === undefined || request.method !== 'POST') return reject(method, exchange);
    const first = method.isStream
      ? await body.next(0)
      : { bytes: await body.bytes(), isLast: true };
    if (request.socket.destroyed || response.hasEnded) return;
    const connection = this.#connectionOf(request.socket);
    if (connection.peer.isRejected === true) response.closeConnection();
    const call = new JsonCall(method, exchange);
    const handler = connection.peer.begin(call);
    if (response.hasEnded) return handler.closed();
    response.onClose(connection.add(handler));
    // An empty body is one empty message, also in a stream.
    if (method.isStream && first.bytes.length > 0) await deliver(first, body, call, handler);
    else await handler.message(first.bytes);
    if (!response.hasEnded) handler.halfClosed();
  }

  #connectionOf(socket: Socket): JsonConnection {
    const known = this.#connections.get(socket);
    // Retry the admission of a rejected connection: on a replica, the node that rejected it may
    // have been replaced.
    if (known !== undefined && known.peer.isRejected !== true) return known;
    const connection = new JsonConnection(this.#onConnection(socket));
    if (connection.peer.isRejected === true) return connection;
    this.#connections.set(socket, connection);
    socket.once('close', () => {
      this.#connections.delete(socket);
      connection.closed();
    });
    return connection;
  }
}

/** Passes each message of a streamed request body to the handler as it arrives. */
async function deliver(
  first: BodyPart,
  body: HttpBody,
  call: JsonCall,
  handler: CallHandler,
): Promise<void> {
  const splitter = new ObjectSplitter();
  try {
    for (let part = first; ; part = await body.next(splitter.usedBytes)) {
      for (const message of splitter.objectsIn(part.bytes, part.isLast)) {
        if (call.hasEnded) return;
        await handler.message(message);
      }
      if (part.isLast) return;
    }
  } catch (error) {
    call.end({ code: StatusCode.resourceExhausted, message: messageOf(error) });
  }
}

function reject(method: JsonMethod | undefined, { request, response }: HttpExchange): void {
  const code = StatusCode.unimplemented;
  if (method === undefined) {
    const message = "etcd's API has no such path: its paths look like /v3/kv/range";
    respond(response, 404, errorBody({ code: StatusCode.notFound, message }));
  } else if (request.headers.upgrade?.toLowerCase() === 'websocket') {
    respond(response, 501, errorBody({ code, message: NO_WEBSOCKETS }));
  } else {
    const message = 'this path takes POST, with a body of JSON';
    response.begin(405, { allow: 'POST' });
    response.end(errorBody({ code, message }));
  }
}
