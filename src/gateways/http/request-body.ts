import { messageOf } from '../../base/index.ts';
import type { BodyPart, HttpBody, TrackedConnection } from '../../connections/index.ts';
import { parseBoundedJson } from '../../protocol/index.ts';
import { HttpError } from './reply.ts';

/**
 * The body limit for the page's requests. It fits a value of the usual maximum size in hexadecimal.
 */
export const MAX_BODY_BYTES: number = 4 * 1024 * 1024;
/**
 * The number of chunks that a body may have regardless of its size. It may have one more per
 * `MIN_CHUNK_BYTES`. Beyond that the connection is closed, since each chunk costs a JavaScript
 * call.
 */
const FREE_CHUNKS = 8192;
const MIN_CHUNK_BYTES = 128;
/** Limits for parsing the page's JSON bodies, which have only a few fields. */
const PAGE_JSON = { maxDepth: 8, maxValues: 256 } as const;
const EMPTY: Buffer = Buffer.alloc(0);

/** Collects the body of a request from the moment its headers have arrived. */
export class RequestBody implements HttpBody {
  readonly maxBytes: number;
  readonly #connection: TrackedConnection;
  /**
   * The body's bytes, in one growing buffer: many small buffers would take far more memory than
   * their content.
   */
  #buffer: Buffer = EMPTY;
  #length = 0;
  /**
   * The number of chunks received, dropped ones included. In a stream, it and `#chunkBytes` restart
   * from 0 after each complete message.
   */
  #chunks = 0;
  #chunkBytes = 0;
  /** How many bytes at the start of the buffer `next` has already returned. */
  #returnedBytes = 0;
  #isStream = false;
  #state: 'open' | 'complete' | 'too-long' | 'dropped' = 'open';
  #wake: (() => void) | undefined = undefined;

  constructor(connection: TrackedConnection, maxBytes: number) {
    this.#connection = connection;
    this.maxBytes = maxBytes;
  }

  /** Whether a streamed body is still open, but has no partial message buffered. */
  get isBetweenMessages(): boolean {
    return this.#isStream && this.#state === 'open' && this.#length === 0;
  }

  /** Resolves to the whole body. Like `next` and `json`, rejects with `HttpError`. */
  async bytes(): Promise<Buffer> {
    while (this.#state === 'open') await this.#change();
    return this.#part().bytes;
  }

  async next(usedBytes: number): Promise<BodyPart> {
    if (usedBytes > 0 && this.#length > 0) {
      this.#isStream = true;
      this.#chunks = 0;
      this.#chunkBytes = 0;
      this.#replace(Buffer.from(this.#buffer.subarray(usedBytes, this.#length)));
      this.#length -= usedBytes;
      this.#returnedBytes -= usedBytes;
    }
    while (this.#state === 'open' && this.#length === this.#returnedBytes) await this.#change();
    this.#returnedBytes = this.#length;
    return this.#part();
  }

  async json(): Promise<unknown> {
    const body = await this.bytes();
    try {
      return await this.#connection.work.run(body.length, () => parseBoundedJson(body, PAGE_JSON));
    } catch (error) {
      throw new HttpError(400, messageOf(error));
    }
  }

  /** Appends a chunk, which may be kept without a copy, so the caller must not modify it. */
  add(chunk: Buffer): void {
    this.#chunkBytes += chunk.length;
    if (++this.#chunks > FREE_CHUNKS + this.#chunkBytes / MIN_CHUNK_BYTES) {
      const reason = `a body of ${this.#chunkBytes} bytes in ${this.#chunks} chunks`;
      this.#connection.cut('protocol', `${reason}, which are too small`);
    }
    if (this.#state !== 'open') return;
    const at = this.#length;
    this.#length += chunk.length;
    if (this.#length > this.maxBytes) return this.discard('too-long');
    if (this.#length <= this.#buffer.length) {
      chunk.copy(this.#buffer, at);
    } else {
      const capacity = Math.min(2 * this.#length, this.maxBytes);
      const before = this.#buffer.subarray(0, at);
      this.#replace(at === 0 ? chunk : Buffer.concat([before, chunk], capacity));
      this.#connection.account();
    }
    this.#wake?.();
  }

  end(): void {
    if (this.#state === 'open') this.#state = 'complete';
    this.#wake?.();
  }

  /** Frees the memory. Later chunks are dropped. */
  discard(why: 'too-long' | 'dropped' = 'dropped'): void {
    if (this.#state !== 'too-long') this.#state = why;
    this.#replace(EMPTY);
    this.#length = 0;
    this.#wake?.();
  }

  #replace(buffer: Buffer): void {
    this.#connection.tally.backlogBytes += buffer.length - this.#buffer.length;
    this.#buffer = buffer;
  }

  #change(): Promise<void> {
    return new Promise((resolve) => {
      this.#wake = resolve;
    });
  }

  #part(): BodyPart {
    const state = this.#state;
    if (state === 'too-long')
      throw new HttpError(413, `the request body must not exceed ${this.maxBytes} bytes`);
    if (state === 'dropped')
      throw new HttpError(400, 'the request body is not complete: send the request again');
    return { bytes: this.#buffer.subarray(0, this.#length), isLast: state === 'complete' };
  }
}
