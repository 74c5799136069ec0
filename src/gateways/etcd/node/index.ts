/** The API's access to its node: each client's calls and identity, and the response headers. */
export { Authors } from './authors.ts';
export { CallScope, inScope } from './call-scope.ts';
export { Callers } from './callers.ts';
export type { Client, SharedByClients } from './client.ts';
export type { EtcdEnvironment } from './environment.ts';
export {
  type ClientConnection,
  type EtcdNode,
  type RangeReader,
  type AdmittedConnection,
} from './etcd-node.ts';
export { BootstrapWait } from './bootstrap-wait.ts';
export { LeaderWatch } from './leader-watch.ts';
export { LeaseNames } from './lease-names.ts';
export {
  NodeCalls,
  type BackupUpdate,
  type NodeWatch,
  type WatchUpdate,
  type WatchReceiver,
} from './node-calls.ts';
export { Readiness } from './readiness.ts';
export { Headers, idOf } from './node-identity.ts';
