/** HPACK (RFC 7541): encodes and decodes HTTP/2 headers. */
export { encodeHeaders } from './encode-headers.ts';
export { HeaderDecoder } from './header-decoder.ts';
export type { HeaderField } from './header-field.ts';
