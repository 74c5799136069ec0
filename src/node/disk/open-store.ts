import type { RecoveredLog } from '../../log-store/index.ts';
import type { NodeOptions } from '../runtime/contract.ts';

export const OPENS_STORE = 'is opening its store and reading its log';

/** If opening the store takes longer than this, the node logs that and starts listening early. */
const LONG_OPENING_MS = 300;

/**
 * Opens the store of a starting node. If that takes long, because the store has to read a large
 * log, health probes are served meanwhile. Clients are not: the node's cluster is still unknown.
 */
export async function openStore(options: NodeOptions): Promise<RecoveredLog> {
  const { id, store, transport, environment } = options;
  const cancelTimer = environment.setTimer(LONG_OPENING_MS, () => {
    environment.log('info', `${id} ${OPENS_STORE}`);
    transport.listenEarly?.();
  });
  try {
    return await store.open({ newStoreId: environment.newId() });
  } finally {
    cancelTimer();
  }
}
