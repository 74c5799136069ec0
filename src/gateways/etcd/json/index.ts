/** etcd's API in JSON over HTTP, with the same methods as over gRPC. */
export { JsonGateway } from './gateway.ts';
export { jsonCodec } from './json-codec.ts';
export { isJsonPath } from './paths.ts';
