import type { IncomingMessage } from 'node:http';
import { messageOf } from '../base/index.ts';
import type { TrackedConnection } from '../connections/index.ts';
import { parseBoundedJson } from '../protocol/index.ts';
import { HttpError } from './reply.ts';

/** Longest body of a request: a value of the greatest usual length in hexadecimal. */
export const MAX_BODY_BYTES: number = 4 * 1024 * 1024;
/** Each chunk costs a call of JavaScript. Beyond this number, chunks must not be tiny. */
const FREE_CHUNKS = 8192;
const MIN_CHUNK_BYTES = 128;
/** The bodies of the page have a few fields. */
const PAGE_JSON = { maxDepth: 8, maxValues: 256 } as const;
const EMPTY = Buffer.alloc(0);

/** Collects the body of a request from the moment its headers have arrived. */
export class RequestBody {
  readonly #connection: TrackedConnection;
  readonly #whole: Promise<Buffer | HttpError>;
  /** One buffer that grows, since many small ones would take far more memory than their bytes. */
  #buffer: Buffer | undefined = EMPTY;
  #length = 0;
  #chunks = 0;

  constructor(request: IncomingMessage, connection: TrackedConnection) {
    this.#connection = connection;
    this.#whole = new Promise((resolve) => {
      // A loop over the request would close the connection when it ends early, and lose the answer.
      request.on('data', (chunk: Buffer) => {
        if (this.#add(chunk)) return;
        resolve(new HttpError(413, `a body has at most ${MAX_BODY_BYTES} bytes`));
      });
      request.on('end', () => resolve((this.#buffer ?? EMPTY).subarray(0, this.#length)));
      request.on('error', () => resolve(new HttpError(400, 'the body is not complete')));
    });
  }

  /** Rejects with `HttpError` when the body is too long or incomplete. */
  async bytes(): Promise<Buffer> {
    const body = await this.#whole;
    if (body instanceof HttpError) throw body;
    return body;
  }

  /** Rejects with `HttpError` when the body is too long, incomplete, or no JSON of the page. */
  async json(): Promise<unknown> {
    const body = await this.bytes();
    try {
      return await this.#connection.work.run(body.length, () => parseBoundedJson(body, PAGE_JSON));
    } catch (error) {
      throw new HttpError(400, messageOf(error));
    }
  }

  /** Frees the memory. What still arrives is dropped. */
  discard(): void {
    this.#connection.tally.backlogBytes -= this.#buffer?.length ?? 0;
    this.#buffer = undefined;
  }

  /** Returns false if the body is too long. */
  #add(chunk: Buffer): boolean {
    const at = this.#length;
    this.#length += chunk.length;
    if (++this.#chunks > FREE_CHUNKS + this.#length / MIN_CHUNK_BYTES) {
      this.#connection.cut('protocol', `a body of ${this.#length} bytes in ${this.#chunks} chunks`);
    }
    if (this.#length > MAX_BODY_BYTES) this.discard();
    const buffer = this.#buffer;
    if (buffer === undefined) return this.#length <= MAX_BODY_BYTES;
    if (this.#length <= buffer.length) {
      chunk.copy(buffer, at);
      return true;
    }
    const capacity = Math.min(2 * this.#length, MAX_BODY_BYTES);
    this.#buffer = at === 0 ? chunk : Buffer.concat([buffer.subarray(0, at), chunk], capacity);
    this.#connection.tally.backlogBytes += this.#buffer.length - buffer.length;
    this.#connection.account();
    return true;
  }
}
