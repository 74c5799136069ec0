/** The code that runs a node or reads its state: half of the library. See `nodeCode`. */
export { JobsMachine } from '../jobs/index.ts';
export { emptyRegistry, readStoredRegistry } from '../server/index.ts';
export { DirectNode } from '../server/lifecycle/direct-node.ts';
export { loadKind } from '../stores/built-in.ts';
export { ServiceStore } from '../stores/service-store.ts';
export { startRegistryNode } from './registry-node.ts';
export { withRemedyForScripts } from './replica/address-search.ts';
export { startReplica } from './replica/replica-node.ts';
export { restore } from './restore.ts';
export { openLocal } from './service/local-host.ts';
export { startStateMachineNode } from './state-machine-node.ts';
export { checkNoneUnsaved, unmarkUnsaved } from './service/unsaved-data.ts';
