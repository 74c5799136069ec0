/** Serves a node's registry to clients, in process and over the network. */
export { DEFAULT_SERVICE_LIMITS, SERVICE_LIMIT_TABLE, type ServiceLimits } from './limits.ts';
export type { Examine } from './requests/conversation-context.ts';
export { clientOn } from './requests/connected-client.ts';
export { VisitorBacklog } from './connections/visitor-backlog.ts';
export { RegistryService, type RegistryServiceOptions } from './registry-service.ts';
export type { ServerOptions, ServerTls } from './life/server-options.ts';
export { membersOf, reportOf } from './monitoring/status-report.ts';
export { readStoredRegistry, type StoredRegistry } from './life/stored-registry.ts';
export { serveAsSpare } from './connections/spare-client.ts';
export { emptyRegistry } from './life/machine-options.ts';
export { SnapshotImage } from '../registry/index.ts';
export type { ServerHooks } from './life/server-life.ts';
export { startServer, type RunningServer } from './life/start-server.ts';
export { connectionsHeapBytes } from './life/state-budget.ts';
export { trackConnections } from './life/track-connections.ts';
