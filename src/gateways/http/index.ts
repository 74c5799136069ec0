/** Serves a node over HTTP: probes, metrics, and the live page. */
export { rejectRequests } from '../http2/index.ts';
export { HttpApiServer, type HttpApiOptions } from './server.ts';
export type { MountedApi } from './mounted-api.ts';
export type { Check, HttpNode, MemberReport, PageRegistry, PageUser } from './http-node.ts';
export { openPageProxy } from './page-proxy.ts';
export { openPort, type OwnPort } from './own-port.ts';
export { serveAdvice, serveProbes } from './probe-port.ts';
