/** gRPC: calls with messages, metadata and a status. Knows nothing of what they are about. */
export type { Call, CallHandler, Peer, Welcome } from './call.ts';
export { GrpcServer, type Availability } from './grpc-server.ts';
export { OK, StatusCode, StatusError, type Status } from './status.ts';
