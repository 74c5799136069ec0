import type { ServerResponse } from 'node:http';
import type { HttpResponse, TrackedConnection } from '../../connections/index.ts';
import { SAFE_HEADERS } from './reply.ts';

/**
 * An HTTP/1.1 response. Bytes that the client has not read count against the connection's memory.
 */
export class Http1Response implements HttpResponse {
  readonly #response: ServerResponse;
  readonly #connection: TrackedConnection;

  constructor(response: ServerResponse, connection: TrackedConnection) {
    this.#response = response.on('error', () => undefined);
    this.#connection = connection;
  }

  get hasBegun(): boolean {
    return this.#response.headersSent;
  }

  get hasEnded(): boolean {
    return this.#response.writableEnded || this.#response.destroyed;
  }

  begin(status: number, headers: Readonly<Record<string, string>>): void {
    if (!this.hasEnded) this.#response.writeHead(status, { ...SAFE_HEADERS, ...headers });
  }

  write(bytes: Uint8Array, sent?: () => void): void {
    if (this.hasEnded) return;
    this.#response.write(bytes, () => this.#left(sent));
    this.#connection.account();
  }

  end(bytes?: Uint8Array, sent?: () => void): void {
    if (this.hasEnded) return;
    this.#response.end(bytes, () => this.#left(sent));
    this.#connection.account();
  }

  abort(reason: string): void {
    this.#connection.cut('memory', reason);
  }

  closeConnection(): void {
    this.#response.setHeader('connection', 'close');
  }

  onClose(listener: () => void): void {
    this.#response.once('close', listener);
  }

  #left(sent: (() => void) | undefined): void {
    this.#connection.measure();
    sent?.();
  }
}
