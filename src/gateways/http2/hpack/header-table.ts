import { headerField, type HeaderField } from './header-field.ts';

/** The static table (RFC 7541, appendix A), from index 1 on. */
const FIXED: readonly HeaderField[] = [
  ':authority',
  ':method GET',
  ':method POST',
  ':path /',
  ':path /index.html',
  ':scheme http',
  ':scheme https',
  ':status 200',
  ':status 204',
  ':status 206',
  ':status 304',
  ':status 400',
  ':status 404',
  ':status 500',
  'accept-charset',
  'accept-encoding gzip, deflate',
  'accept-language',
  'accept-ranges',
  'accept',
  'access-control-allow-origin',
  'age',
  'allow',
  'authorization',
  'cache-control',
  'content-disposition',
  'content-encoding',
  'content-language',
  'content-length',
  'content-location',
  'content-range',
  'content-type',
  'cookie',
  'date',
  'etag',
  'expect',
  'expires',
  'from',
  'host',
  'if-match',
  'if-modified-since',
  'if-none-match',
  'if-range',
  'if-unmodified-since',
  'last-modified',
  'link',
  'location',
  'max-forwards',
  'proxy-authenticate',
  'proxy-authorization',
  'range',
  'referer',
  'refresh',
  'retry-after',
  'server',
  'set-cookie',
  'strict-transport-security',
  'transfer-encoding',
  'user-agent',
  'vary',
  'via',
  'www-authenticate',
].map((text) => {
  const [, name = '', value = ''] = /^(\S+) ?(.*)$/.exec(text) ?? [];
  return headerField(name, value);
});

/** The index space of header fields: the static table, then the dynamic table, newest first. */
export class HeaderTable {
  /** The dynamic table, newest field last. */
  readonly #added: HeaderField[] = [];
  #size = 0;
  #maxSize: number;
  /** Incremented on each change of the dynamic table. */
  version = 0;

  /** @param maxSize the limit for the total `size` of the fields in the dynamic table */
  constructor(maxSize: number) {
    this.#maxSize = maxSize;
  }

  /** Returns the field at a 1-based HPACK index; undefined if there is none. */
  at(number: number): HeaderField | undefined {
    if (number <= FIXED.length) return FIXED[number - 1];
    return this.#added[this.#added.length - (number - FIXED.length)];
  }

  /** Evicts the oldest fields to make space. A field that is larger than the table empties it. */
  add(field: HeaderField): void {
    this.version++;
    this.#shrinkTo(this.#maxSize - field.size);
    if (field.size > this.#maxSize) return;
    this.#added.push(field);
    this.#size += field.size;
  }

  resize(maxSize: number): void {
    this.version++;
    this.#maxSize = maxSize;
    this.#shrinkTo(maxSize);
  }

  #shrinkTo(size: number): void {
    while (this.#size > size && this.#added.length > 0) this.#size -= this.#added.shift()!.size;
  }
}
