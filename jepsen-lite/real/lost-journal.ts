/** Deletes a store's journal. The store has to detect that acknowledged data is lost. */
import { existsSync } from 'node:fs';
import { cp, rm } from 'node:fs/promises';
import { HoldfastError } from '../../src/base/index.ts';
import type { StoreKind } from '../../src/cli/store-choice.ts';
import { createChosenStore } from './store-module.ts';
import type { RecoveredLog } from '../../src/log-store/index.ts';
import { removeJournal } from './file-damage.ts';

export interface LostJournal {
  /** The names of the removed files; empty if there was no journal. */
  readonly files: readonly string[];
  /**
   * Describes the data that the store lost without reporting an error; undefined if it lost none or
   * reported it.
   */
  readonly unnoticed: string | undefined;
}

/**
 * Deletes the journal of a stopped node, and checks that its store notices. The check opens copies,
 * since opening the real store could change the files before the node sees them.
 */
export async function loseJournal(kind: StoreKind, directory: string): Promise<LostJournal> {
  // A node that was killed soon after its start has no directory yet.
  if (!existsSync(directory)) return { files: [], unnoticed: undefined };
  const before = await inspectCopy(kind, directory);
  const files = removeJournal(directory);
  if (files.length === 0 || before === undefined) return { files, unnoticed: undefined };
  const after = await inspectCopy(kind, directory);
  return { files, unnoticed: after && lackOf(before, after) };
}

function lackOf(before: RecoveredLog, after: RecoveredLog): string | undefined {
  if (after.lastIndex < before.lastIndex) {
    return `its log ends at ${after.lastIndex} instead of ${before.lastIndex}`;
  }
  const [was, is] = [before.metadata?.term ?? 0, after.metadata?.term ?? 0];
  return is < was ? `its vote is of term ${is} instead of ${was}` : undefined;
}

/** Opens a copy as a starting node would; undefined if the store fails to open. */
async function inspectCopy(kind: StoreKind, directory: string): Promise<RecoveredLog | undefined> {
  const copy = `${directory}.look`;
  await cp(directory, copy, { recursive: true });
  try {
    const store = await createChosenStore(kind, copy);
    const recovered = await store.open({ newStoreId: 'nothing was stored' });
    await store.close();
    return recovered;
  } catch (error) {
    if (error instanceof HoldfastError) return undefined;
    throw error;
  } finally {
    await rm(copy, { recursive: true, force: true });
  }
}
