/** Implements etcd's v3 API, so that unmodified etcd clients can use a node. */
export { EtcdApiServer } from './server.ts';
export type { EtcdNode, AdmittedConnection } from './node/index.ts';
