/** etcd's gateway for clients that speak JSON over HTTP/1.1. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { StatusCode, type Peer, type Welcome } from '../grpc/index.ts';
import { errorBody } from './http-status.ts';
import { JsonCall } from './json-call.ts';
import { JsonConnection } from './json-connection.ts';
import { isJsonPath, jsonMethodAt, type JsonMethod } from './paths.ts';
import { objectsIn } from './values.ts';

/** Makes calls of gRPC from requests, whose connections belong to another server. */
export class JsonGateway {
  readonly #welcome: Welcome;
  /** The clients that were let in, by their connections. */
  readonly #connections = new Map<Socket, JsonConnection>();

  /** @param welcome the calls of its peers have messages in JSON */
  constructor(welcome: Welcome) {
    this.#welcome = welcome;
  }

  owns(path: string): boolean {
    return isJsonPath(path);
  }

  answer(path: string, body: Buffer, request: IncomingMessage, response: ServerResponse): void {
    if (request.socket.destroyed) return;
    const method = jsonMethodAt(path);
    if (method === undefined || request.method !== 'POST') {
      refuse(method, response);
      return;
    }
    const connection = this.#connectionOf(request.socket);
    if (connection.peer.isRefused === true) response.setHeader('connection', 'close');
    const call = new JsonCall(method, request, response);
    const handler = connection.peer.begin(call);
    response.once('close', connection.add(handler));
    void deliver(method.isStream && body.length > 0 ? objectsIn(body) : [body], call, handler);
  }

  #connectionOf(socket: Socket): JsonConnection {
    const known = this.#connections.get(socket);
    if (known !== undefined) return known;
    const connection = new JsonConnection(this.#welcome(socket));
    if (connection.peer.isRefused === true) return connection;
    this.#connections.set(socket, connection);
    socket.once('close', () => {
      this.#connections.delete(socket);
      connection.closed();
    });
    return connection;
  }
}

async function deliver(
  messages: Iterable<Uint8Array>,
  call: JsonCall,
  handler: ReturnType<Peer['begin']>,
): Promise<void> {
  for (const message of messages) {
    if (call.hasEnded) return;
    await handler.message(message);
  }
  handler.halfClosed();
}

function refuse(method: JsonMethod | undefined, response: ServerResponse): void {
  const code = StatusCode.unimplemented;
  if (method === undefined) {
    const message = 'the API of etcd has no such path';
    response.writeHead(404).end(errorBody({ code: StatusCode.notFound, message }));
  } else {
    const message = 'this path takes POST, with a body of JSON';
    response.writeHead(405, { allow: 'POST' }).end(errorBody({ code, message }));
  }
}
