/** Defines the unary and streaming methods of etcd's services, and runs their calls. */
export { serverStreaming, waiting, type Send } from './single-request.ts';
export {
  stream,
  unary,
  type Service,
  type StreamReceiver,
  type StreamMethod,
  type StreamSink,
  type UnaryMethod,
} from './method.ts';
export { handlerFor, later, reject, type AnyCall } from './handlers.ts';
