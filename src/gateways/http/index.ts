/** Answers HTTP requests about a node: probes, metrics, and the live page. */
export { rejectRequests } from '../http2/index.ts';
export { HttpDoor, type DoorOptions } from './server.ts';
export type { GuestApi } from './mounted-api.ts';
export type { Check, HttpNode, MemberReport, PageRegistry, PageUser } from './http-node.ts';
export { openPort, type OwnPort } from './own-port.ts';
