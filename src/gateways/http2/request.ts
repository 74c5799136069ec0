import { bytesToByteString } from '../../base/index.ts';
import { HeaderDecoder, type HeaderField } from './hpack/index.ts';

/** A request, as the headers of its stream describe it. */
export interface Request {
  readonly method: string;
  readonly path: string;
  /**
   * All headers by lowercase name, including `:authority`, which is not validated. Repeated headers
   * are joined by commas, cookies by semicolons. Values are byte strings.
   */
  readonly headers: Readonly<Record<string, string>>;
  /** The length of the body; undefined without `content-length`. */
  readonly length: number | undefined;
  /** The size of the headers, counted as in RFC 9113, 6.5.2. */
  readonly headerBytes: number;
}

/** Why a stream is not served. */
export type Rejection = 'malformed' | 'too-large';

const PSEUDO: ReadonlySet<string> = new Set([':method', ':scheme', ':path', ':authority']);
const COLON = 0x3a;
const MAX_KNOWN = 32;
const MAX_KNOWN_BYTES = 512;

/** Decodes and caches the requests of one connection. Clients repeat a few header blocks often. */
export class RequestReader {
  readonly #decoder: HeaderDecoder;
  /** The cache, by header block. It is valid until the decoder's table changes. */
  readonly #known = new Map<string, Request>();
  #version = 0;
  /** The decoded size of the headers in `#known`, which can far exceed the size of their blocks. */
  knownBytes = 0;

  constructor(maxListBytes: number) {
    this.#decoder = new HeaderDecoder(maxListBytes);
  }

  /** @throws ConnectionError */
  read(bytes: Uint8Array, start: number, end: number): Request | Rejection {
    const key = end - start > MAX_KNOWN_BYTES ? '' : bytesToByteString(bytes, start, end);
    const known = this.#known.get(key);
    if (known !== undefined) return known;
    const fields = this.#decoder.decode(bytes, start, end);
    const request = fields === undefined ? 'too-large' : requestOf(fields);
    const { version } = this.#decoder;
    if (version !== this.#version) {
      this.#version = version;
      this.#forget();
    } else if (typeof request === 'object' && key !== '') {
      if (this.#known.size >= MAX_KNOWN) this.#forget();
      this.knownBytes += request.headerBytes;
      this.#known.set(key, request);
    }
    return request;
  }

  #forget(): void {
    this.#known.clear();
    this.knownBytes = 0;
  }
}

/** Parses `content-length`. A malformed value gives -1, so that no body matches it. */
function lengthIn({ 'content-length': length }: Request['headers']): number | undefined {
  if (length === undefined) return undefined;
  return /^\d{1,15}$/.test(length) ? Number(length) : -1;
}

/** Builds a request from header fields, and validates them by RFC 9113, 8.1.1. */
function requestOf(fields: readonly HeaderField[]): Request | 'malformed' {
  const headers: Record<string, string> = {};
  let hasCommon = false;
  let headerBytes = 0;
  for (const { name, value, isLegal, size } of fields) {
    headerBytes += size;
    const isPseudo = name.charCodeAt(0) === COLON;
    const before = Object.hasOwn(headers, name) ? headers[name] : undefined;
    if (!isLegal || (isPseudo && (hasCommon || before !== undefined || !PSEUDO.has(name)))) {
      return 'malformed';
    }
    hasCommon ||= !isPseudo;
    const separator = name === 'cookie' ? '; ' : ',';
    headers[name] = before === undefined ? value : `${before}${separator}${value}`;
  }
  const { ':method': method, ':path': path, ':scheme': scheme } = headers;
  return method === undefined || scheme === undefined || path === undefined || path === ''
    ? 'malformed'
    : { method, path, headers, length: lengthIn(headers), headerBytes };
}
