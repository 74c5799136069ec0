import type { AutoBackups } from '../../backups/index.ts';
import type { Environment } from '../../node/index.ts';
import { emptyRegistry, replayingInto } from '../../server/index.ts';
import { sourceOfRestore } from '../find-backup.ts';
import type { NodeSetup } from '../setup/setup.ts';
import type { StoreWriter } from './first-state.ts';

/** What a process needs to write to its store while no node runs on it. */
export function storeWriterOf(
  { server, restore }: NodeSetup,
  backups: AutoBackups | undefined,
  environment: Environment,
): StoreWriter {
  const newMachine = () => replayingInto(emptyRegistry(server), environment);
  const emptyState = () => emptyRegistry({ ...server, machines: [] }).snapshot();
  const openRestore = (given: string) => sourceOfRestore(given, environment);
  return { ...server, restore, openRestore, backups, newMachine, emptyState };
}
