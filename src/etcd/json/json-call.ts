import type { IncomingMessage, ServerResponse } from 'node:http';
import { connectionOf, type TrackedConnection } from '../../connections/index.ts';
import type { Call, Status } from '../grpc/index.ts';
import { errorBody, httpStatusOf, streamError } from './http-status.ts';
import type { JsonMethod } from './paths.ts';

const HEADERS = { 'content-type': 'application/json' } as const;
const BEFORE_MESSAGE = Buffer.from('{"result":');
const AFTER_MESSAGE = Buffer.from('}\n');

/** A request of HTTP/1.1 as a call of gRPC. Messages are JSON. */
export class JsonCall implements Call {
  readonly path: string;
  readonly metadata: Readonly<Record<string, string>>;
  /** Clients close the connection when they have waited enough. */
  readonly timeoutMs: undefined;
  readonly #response: ServerResponse;
  readonly #connection: TrackedConnection;
  readonly #isStream: boolean;

  constructor(method: JsonMethod, request: IncomingMessage, response: ServerResponse) {
    this.path = method.path;
    this.metadata = metadataIn(request.headers);
    this.#response = response;
    this.#connection = connectionOf(request.socket);
    this.#isStream = method.isStream;
  }

  get hasEnded(): boolean {
    return this.#response.writableEnded || this.#response.destroyed;
  }

  pace<T>(bytes: number, work: () => T | Promise<T>): T | Promise<T> {
    return this.#connection.work.run(bytes, work);
  }

  /** All messages of the call have arrived with its body. */
  allowSilence(): void {}

  /** The connection counts the body until the response has ended. */
  retain(): void {}

  send(message: Uint8Array | readonly Uint8Array[], sent?: () => void): void {
    if (this.hasEnded) return;
    const pieces = message instanceof Uint8Array ? [message] : message;
    if (!this.#isStream) {
      return this.#answer(200, pieces.length === 1 ? pieces[0]! : Buffer.concat(pieces), sent);
    }
    if (!this.#response.headersSent) this.#response.writeHead(200, HEADERS);
    // In one piece, since some clients take each piece for a message.
    this.sendPiece(Buffer.concat([BEFORE_MESSAGE, ...pieces, AFTER_MESSAGE]), sent);
  }

  beginMessage(): void {
    if (!this.hasEnded) this.#response.writeHead(200, HEADERS);
  }

  sendPiece(piece: Uint8Array, sent?: () => void): void {
    if (this.hasEnded) return;
    this.#response.write(piece, () => this.#left(sent));
    this.#connection.account();
  }

  end(status: Status): void {
    if (this.hasEnded) return;
    const { headersSent } = this.#response;
    if (!this.#isStream && !headersSent)
      return this.#answer(httpStatusOf(status), errorBody(status));
    if (status.code === 0) {
      this.#response.end();
      return;
    }
    // Part of the message was sent, so only a broken connection can show the failure.
    if (!this.#isStream) return this.#connection.cut('memory', status.message);
    if (!headersSent) this.#response.writeHead(httpStatusOf(status), HEADERS);
    this.#response.end(streamError(status));
  }

  #answer(status: number, body: Uint8Array | string, sent?: () => void): void {
    const length = Buffer.byteLength(body);
    this.#response.writeHead(status, { ...HEADERS, 'content-length': length });
    this.#response.end(body, () => this.#left(sent));
    this.#connection.account();
  }

  #left(sent: (() => void) | undefined): void {
    this.#connection.measure();
    sent?.();
  }
}

/** Headers such as `Grpc-Metadata-hasleader` are metadata of gRPC. */
function metadataIn(headers: IncomingMessage['headers']): Readonly<Record<string, string>> {
  const texts: Record<string, string> = {};
  for (const [name, value] of Object.entries(headers)) {
    if (typeof value === 'string') texts[name.replace(/^grpc-metadata-/, '')] = value;
  }
  return texts;
}
