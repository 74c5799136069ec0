/** The code that runs a node or reads its state: half of the library. See `nodeCode`. */
export { JobsMachine } from '../jobs/index.ts';
export { emptyRegistry } from '../server/index.ts';
export { DirectNode } from '../server/lifecycle/direct-node.ts';
export { openFixed } from './backends/fixed-peers.ts';
export { openOneMachine } from './backends/one-machine/local-backend.ts';
export { openReplica } from './backends/replica/replica-backend.ts';
export { restore } from './restore.ts';
export { saveStoreBackup } from './save-store-backup.ts';
export { startStateMachineNode } from './state-machine-node.ts';
export { BackendHost } from './thread/backend-host.ts';
