/** How the methods of the API are described. */
export { answering, waiting, type Send } from './single-request.ts';
export {
  stream,
  unary,
  type Service,
  type StreamInlet,
  type StreamMethod,
  type StreamOutlet,
  type UnaryMethod,
} from './method.ts';
export { handlerFor, later, refuse, type AnyCall } from './handlers.ts';
