/** Server-side HTTP/2 (RFC 9113), independent of the APIs that use it. */
export type { Connection, ConnectionHandler, RequestsOf } from './connection.ts';
export { Connections } from './connections.ts';
export { encodeHeaders } from './hpack/index.ts';
export type { Request } from './request.ts';
export { rejectRequests } from './rejection.ts';
export { IGNORED, type Stream, type StreamHandler } from './stream.ts';
