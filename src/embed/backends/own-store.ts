/** Opens the storage of a node that has it to itself: a replica, or one with fixed peers. */
import { MemoryLogStore, type LogStore } from '../../log-store/index.ts';
import type { NodeLogger } from '../../node/index.ts';
import { DirectoryStore } from '../../stores/directory-store.ts';
import type { NodeSetup } from '../setup/setup.ts';
import { markUse } from '../setup/start-facts.ts';
import { isInMemory, isInstance, locationLog } from '../setup/storage.ts';

/** Starts a node on the setup's store, after moving the data if necessary, and records that use. */
export async function onOwnStore<Node>(
  setup: NodeSetup,
  log: NodeLogger,
  start: (store: LogStore) => Promise<Node>,
): Promise<Node> {
  const { data, store } = setup.storage;
  if (isInMemory(setup.storage))
    return await start(isInstance(store) ? store : new MemoryLogStore());
  const node = await (data === undefined
    ? start(store as LogStore)
    : new DirectoryStore(data, store, setup.start, locationLog(log)).startOn(start));
  markUse(setup, log);
  return node;
}
