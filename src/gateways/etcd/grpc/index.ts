/**
 * The gRPC layer: calls with messages, metadata and a status. It is independent of etcd's services.
 */
export type { Call, CallHandler, Peer, ConnectionListener } from './call.ts';
export { GrpcServer, type Availability } from './grpc-server.ts';
export { OK, StatusCode, StatusError, type Status } from './status.ts';
