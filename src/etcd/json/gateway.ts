/** etcd's gateway for clients that speak JSON over HTTP/1.1. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { setImmediate } from '../../system/index.ts';
import { StatusCode, type Peer, type Welcome } from '../grpc/index.ts';
import { errorBody } from './http-status.ts';
import { JsonCall } from './json-call.ts';
import { JsonConnection } from './json-connection.ts';
import { isJsonPath, jsonMethodAt, type JsonMethod } from './paths.ts';
import { objectsIn } from './values.ts';

const MESSAGES_A_TURN = 100;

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
    const call = new JsonCall(method, { request, response, connection });
    const handler = connection.peer.begin(call);
    response.once('close', connection.add(handler));
    const messages = method.isStream && body.length > 0 ? objectsIn(body) : [body];
    void deliver(messages, call, handler);
  }

  #connectionOf(socket: Socket): JsonConnection {
    const known = this.#connections.get(socket);
    if (known !== undefined) return known;
    const connection = new JsonConnection(this.#welcome(socket), socket);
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
  let delivered = 0;
  for (const message of messages) {
    if (call.hasEnded) return;
    await handler.message(message);
    // One body can hold very many, and promises let nothing else come between.
    if (++delivered % MESSAGES_A_TURN === 0) await new Promise((resolve) => setImmediate(resolve));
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
