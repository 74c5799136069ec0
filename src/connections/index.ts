/** Counts the connections that a node accepts, and bounds their time, memory and work. */
export { descriptorLimit } from './descriptors.ts';
export type { Activity, DisconnectCause, ProtocolHandler } from './handler.ts';
export type { ConnectionLimits } from './limits.ts';
export { GROUP_SIZE } from './paced-requests.ts';
export { SMALL_MESSAGE_BYTES, type PacedWork } from './paced-work.ts';
export { Port, type PortTls } from './port.ts';
export { connectionOf, type TrackedConnection } from './tracked-connection.ts';
export { ConnectionTracker } from './tracker.ts';
export type {
  BodyPart,
  HttpBody,
  HttpExchange,
  HttpRequest,
  HttpResponse,
} from './http-exchange.ts';
export type { OpenPort } from './tracker.ts';
