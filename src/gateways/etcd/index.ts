/** Speaks etcd's v3 API, so that its clients can use a node as they are. */
export { EtcdApiServer } from './server.ts';
export type { EtcdNode, Visit } from './node/index.ts';
