/** The API in JSON over HTTP/1.1, with the same methods as over gRPC. */
export { JsonGateway } from './gateway.ts';
export { jsonCodec } from './json-codec.ts';
export { isJsonPath } from './paths.ts';
