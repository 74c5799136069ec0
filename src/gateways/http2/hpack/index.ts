/** HPACK (RFC 7541): the headers of HTTP/2 as bytes, and back. */
export { encodeHeaders } from './encode-headers.ts';
export { HeaderDecoder } from './header-decoder.ts';
export type { HeaderField } from './header-field.ts';
