import {
  connectionOf,
  type HttpExchange,
  type HttpRequest,
  type HttpResponse,
  type TrackedConnection,
} from '../../../connections/index.ts';
import type { Call, Status } from '../grpc/index.ts';
import { errorBody, httpStatusOf, streamError } from './http-status.ts';
import type { JsonMethod } from './paths.ts';

const HEADERS = { 'content-type': 'application/json' } as const;
const BEFORE_MESSAGE = Buffer.from('{"result":');
const AFTER_MESSAGE = Buffer.from('}\n');

/** Adapts an HTTP request with JSON messages to a gRPC call. */
export class JsonCall implements Call {
  readonly path: string;
  readonly metadata: Readonly<Record<string, string>>;
  /** Always undefined: JSON clients send no timeout, but close the connection when they give up. */
  readonly timeoutMs: undefined;
  readonly #response: HttpResponse;
  readonly #connection: TrackedConnection;
  readonly #isStream: boolean;

  constructor(method: JsonMethod, { request, response }: HttpExchange) {
    this.path = method.path;
    this.metadata = metadataIn(request.headers);
    this.#response = response;
    this.#connection = connectionOf(request.socket);
    this.#isStream = method.isStream;
  }

  get hasEnded(): boolean {
    return this.#response.hasEnded;
  }

  pace<T>(bytes: number, work: () => T | Promise<T>): T | Promise<T> {
    return this.#connection.work.run(bytes, work);
  }

  /** A no-op: the request body tracks whether the client is between two messages. */
  allowSilence(): void {}

  /** A no-op: the request body already counts against the memory budget until the response ends. */
  retain(): void {}

  send(message: Uint8Array | readonly Uint8Array[], sent?: () => void): void {
    if (this.hasEnded) return;
    const chunks = message instanceof Uint8Array ? [message] : message;
    if (!this.#isStream) {
      return respond(
        this.#response,
        200,
        chunks.length === 1 ? chunks[0]! : Buffer.concat(chunks),
        sent,
      );
    }
    if (!this.#response.hasBegun) this.#response.begin(200, HEADERS, true);
    // Send the message as one HTTP chunk, since some clients parse each chunk as a whole message.
    this.sendChunk(Buffer.concat([BEFORE_MESSAGE, ...chunks, AFTER_MESSAGE]), sent);
  }

  beginMessage(): void {
    this.#response.begin(200, HEADERS);
  }

  sendChunk(chunk: Uint8Array, sent?: () => void): void {
    this.#response.write(chunk, sent);
  }

  end(status: Status): void {
    const response = this.#response;
    if (response.hasEnded) return;
    const code = httpStatusOf(status);
    if (!response.hasBegun) {
      if (!this.#isStream) return respond(response, code, errorBody(status));
      response.begin(code, HEADERS);
    }
    if (status.code === 0) response.end();
    else if (this.#isStream) response.end(streamError(status));
    // The body is partly sent and can no longer carry the error, so abort the response.
    else response.abort(status.message);
  }
}

/** Sends a whole response. */
export function respond(
  response: HttpResponse,
  status: number,
  body: Uint8Array,
  sent?: () => void,
): void {
  response.begin(status, { ...HEADERS, 'content-length': String(body.length) });
  response.end(body, sent);
}

/** Headers such as `Grpc-Metadata-hasleader` carry gRPC metadata. */
function metadataIn(headers: HttpRequest['headers']): Readonly<Record<string, string>> {
  const texts: Record<string, string> = {};
  for (const [name, value] of Object.entries(headers)) {
    if (typeof value === 'string') texts[name.replace(/^grpc-metadata-/, '')] = value;
  }
  return texts;
}
