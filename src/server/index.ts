/** Serves a node's registry to clients, in process and over the network. */
export { DEFAULT_SERVICE_LIMITS, SERVICE_LIMIT_TABLE, type ServiceLimits } from './limits.ts';
export type { Diagnose } from './requests/handler-context.ts';
export { commandBytesFor } from './requests/command-size.ts';
export { clientOn } from './requests/connected-client.ts';
export { GatewayBackpressure } from './connections/gateway-backpressure.ts';
export { RegistryService } from './registry-service.ts';
export type { ServerOptions, ServerTls } from './lifecycle/server-options.ts';
export { membersOf } from './monitoring/member-report.ts';
export { reportOf } from './monitoring/status-report.ts';
export { readStoredMachine, readStoredRegistry } from './lifecycle/stored-state.ts';
export { replayingInto } from './lifecycle/wall-clock.ts';
export { serveAsSpare } from './connections/spare-client.ts';
export { emptyRegistry } from './lifecycle/empty-registry.ts';
export { SnapshotImage, type RegistryLimits } from '../registry/index.ts';
export type { ServerHooks } from './lifecycle/server-instance.ts';
export { startServer, type RunningServer } from './lifecycle/start-server.ts';
export { stateBudget } from './lifecycle/state-budget.ts';
export { trackConnections } from './lifecycle/track-connections.ts';
