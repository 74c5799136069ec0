/** Converts results of the registry into outputs for a history. */
import type { RegistryRecord } from '../../src/client/index.ts';
import type { OperationResult } from './workload.ts';

/** The output of a read: the value as text, or null if the key is absent. */
export function readResult(
  record: Pick<RegistryRecord, 'text' | 'modRevision'> | undefined,
): OperationResult {
  if (record === undefined) return { output: null };
  return { output: record.text(), revision: record.modRevision };
}

/** The output of a write. */
export function writeResult({ modRevision }: Pick<RegistryRecord, 'modRevision'>): OperationResult {
  return { output: null, revision: modRevision };
}
