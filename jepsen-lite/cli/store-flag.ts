/** The option `--store`: a built-in store, or the module of a user's own. */
import { messageOf } from '../../src/base/index.ts';
import { usageError } from '../../src/cli/exit.ts';
import type { DurableKind } from '../../src/cli/store-choice.ts';
import { checkStore, isStoreModule, type StoreModule } from '../real/store-module.ts';
import { oneOf } from './options.ts';

const STORES = { sqlite: 'sqlite', level: 'level', file: 'file' } as const;

export const STORE_MODULE_HELP = `\
--store also takes a module with your own store, such as my-store.js. It exports
\`createStore(directory)\`, as for holdfast/conformance; my-store.js#name chooses another export.
The store must keep its data in files below that directory.`;

/** @throws ExitError for an unknown kind, or a module whose store cannot be tested */
export async function storeOf(text: string): Promise<DurableKind | StoreModule> {
  if (!isStoreModule(text)) return oneOf('--store', text, STORES);
  try {
    await checkStore(text);
    return text;
  } catch (error) {
    throw usageError(`--store: ${messageOf(error)}`);
  }
}
